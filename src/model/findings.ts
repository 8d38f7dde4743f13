import type { Severity } from './vocabulary.ts';

/**
 * The code and severity of every problem (finding) that quorum-probe can diagnose. Reports list
 * findings in this order, which puts causes before their symptoms.
 */
export const FINDING_CODES = [
  { code: 'stale-scan', severity: 'critical' },
  { code: 'client-port-closed', severity: 'critical' },
  { code: 'peer-port-closed', severity: 'critical' },
  { code: 'mesh-loopback-delivery', severity: 'critical' },
  { code: 'mesh-refuses-peers', severity: 'critical' },
  { code: 'loopback-only-listener', severity: 'critical' },
  { code: 'exhausted-passthrough-ports', severity: 'critical' },
  { code: 'isolated', severity: 'critical' },
  { code: 'partial-partition', severity: 'critical' },
  { code: 'server-unresponsive', severity: 'critical' },
  { code: 'duplicate-leader', severity: 'critical' },
  { code: 'split-brain-risk', severity: 'critical' },
  { code: 'leader-without-quorum', severity: 'critical' },
  { code: 'no-quorum', severity: 'critical' },
  { code: 'commits-stalled', severity: 'critical' },
  { code: 'server-not-serving', severity: 'critical' },
  { code: 'data-diverged', severity: 'critical' },
  { code: 'member-syncing', severity: 'warning' },
  { code: 'marked-down', severity: 'warning' },
  { code: 'coordinator-missing', severity: 'warning' },
  { code: 'server-rejects-work', severity: 'warning' },
  { code: 'quorum-at-risk', severity: 'warning' },
  { code: 'mesh-path-failed', severity: 'warning' },
  { code: 'service-mismatch', severity: 'warning' },
  { code: 'not-a-member', severity: 'warning' },
  { code: 'members-unresolved', severity: 'warning' },
  { code: 'bootstrap-unpublished', severity: 'warning' },
  { code: 'mtu-black-hole', severity: 'warning' },
  { code: 'handshake-fails', severity: 'warning' },
  { code: 'cannot-join-leader', severity: 'warning' },
  { code: 'stalled-link', severity: 'warning' },
  { code: 'silent-peer', severity: 'warning' },
  { code: 'peer-connecting', severity: 'warning' },
  { code: 'peer-missing', severity: 'warning' },
  { code: 'port-in-no-service', severity: 'warning' },
  { code: 'proxy-missing-upstream', severity: 'warning' },
  { code: 'lossy-link', severity: 'warning' },
  { code: 'slow-peer', severity: 'warning' },
  { code: 'file-descriptors-exhausted', severity: 'warning' },
  { code: 'accept-queue-backlog', severity: 'warning' },
  { code: 'unread-bytes', severity: 'warning' },
  { code: 'client-connection-limit', severity: 'warning' },
  { code: 'server-login-rejected', severity: 'warning' },
  { code: 'server-status-lost', severity: 'warning' },
  { code: 'srvr-disagrees', severity: 'warning' },
  { code: 'client-port-loopback', severity: 'warning' },
  { code: 'mixed-owners', severity: 'warning' },
  { code: 'members-unmatched', severity: 'warning' },
  { code: 'member-list-mismatch', severity: 'warning' },
  { code: 'configured-voters-differ', severity: 'warning' },
  { code: 'stale-peer-address', severity: 'warning' },
  { code: 'certificate-expiring', severity: 'warning' },
  { code: 'server-status-unknown', severity: 'info' },
  { code: 'data-not-compared', severity: 'info' },
  { code: 'quorum-not-used', severity: 'info' },
  { code: 'peer-sidecars-unreachable', severity: 'info' },
  { code: 'mesh-policy-unverified', severity: 'info' },
  { code: 'slow-elections', severity: 'info' },
  { code: 'connection-churn', severity: 'info' },
  { code: 'idle-election-links', severity: 'info' },
  { code: 'keepalive-off', severity: 'info' },
  { code: 'foreign-sockets', severity: 'info' },
] as const satisfies readonly { readonly code: string; readonly severity: Severity }[];

export type FindingCode = (typeof FINDING_CODES)[number]['code'];

/**
 * The reduced severities for problems that currently have little impact. For example, a missing
 * quorum is only `info` during a normal startup or election.
 */
export const REDUCED_SEVERITY_BY_FINDING_CODE: Readonly<Partial<Record<FindingCode, Severity>>> = {
  'partial-partition': 'warning',
  'no-quorum': 'info',
  'leader-without-quorum': 'info',
  'peer-port-closed': 'info',
  'server-not-serving': 'info',
};

/** Every combination of code and severity that a report can contain. */
export const FINDING_SEVERITIES = FINDING_CODES.flatMap(
  ({ code, severity }): readonly { readonly code: FindingCode; readonly severity: Severity }[] => {
    const reduced = REDUCED_SEVERITY_BY_FINDING_CODE[code];
    return [{ code, severity }, ...(reduced === undefined ? [] : [{ code, severity: reduced }])];
  },
);

/**
 * The codes of problems that usually result from another problem. They are displayed below the
 * likely root cause.
 */
export const SYMPTOM_FINDING_CODES: ReadonlySet<string> = new Set<FindingCode>([
  'no-quorum',
  'leader-without-quorum',
  'server-unresponsive',
  'commits-stalled',
  'cannot-join-leader',
  'peer-missing',
  'stalled-link',
  'peer-connecting',
  'accept-queue-backlog',
  'unread-bytes',
  'srvr-disagrees',
  'members-unresolved',
]);

/** The heading of the problems that are probably symptoms of the root cause shown above them. */
export const SYMPTOMS_HEADING = 'Also seen, most likely for the same reason';

interface ClassifiedFinding {
  readonly code: FindingCode;
  readonly severity: Severity;
}

/**
 * Splits findings into the primary finding (`first`), its likely symptoms (`following`), unrelated
 * problems (`others`) and informational findings (`notes`).
 */
export function groupFindingsByCause<Finding extends ClassifiedFinding>(
  findings: readonly Finding[],
) {
  const problems = findings.filter(({ severity }) => severity !== 'info');
  const critical = problems.find(({ severity }) => severity === 'critical');
  // Prefer the first critical problem, unless it is only a symptom. In that case, take the first
  // problem in the list, because causes are sorted before their symptoms.
  const first =
    critical === undefined || SYMPTOM_FINDING_CODES.has(critical.code) ? problems[0] : critical;
  const isLost = critical?.code === 'no-quorum';
  const isSymptom = (finding: Finding): boolean =>
    finding !== first &&
    critical !== undefined &&
    // A closed client port is also a symptom of a lost quorum, because some servers open that port
    // only while they are in a quorum.
    (SYMPTOM_FINDING_CODES.has(finding.code) || (isLost && finding.code === 'client-port-closed'));
  return {
    first: first ?? null,
    following: problems.filter(isSymptom),
    others: problems.filter((finding) => finding !== first && !isSymptom(finding)),
    notes: findings.filter(({ severity }) => severity === 'info'),
  };
}

/**
 * Formats the primary finding and its remedy as one line. Returns `null` if all findings are
 * `info`.
 */
export function formatPrimaryFinding(
  findings: readonly {
    readonly code: FindingCode;
    readonly severity: Severity;
    readonly summary: string;
    readonly remedy: string;
  }[],
): string | null {
  const { first } = groupFindingsByCause(findings);
  return first === null ? null : `${first.code}: ${first.summary} Remedy: ${first.remedy}`;
}
