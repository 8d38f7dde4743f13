import type { Severity } from './vocabulary.ts';

/**
 * The closed catalogue: every finding there is, with its severity. Reports list findings in this
 * order, so that the first one names the cause that the others follow from.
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
  { code: 'duplicate-leader', severity: 'critical' },
  { code: 'leader-without-quorum', severity: 'critical' },
  { code: 'no-quorum', severity: 'critical' },
  { code: 'quorum-at-risk', severity: 'warning' },
  { code: 'service-mismatch', severity: 'warning' },
  { code: 'not-a-member', severity: 'warning' },
  { code: 'members-unresolved', severity: 'warning' },
  { code: 'bootstrap-unpublished', severity: 'warning' },
  { code: 'mtu-black-hole', severity: 'warning' },
  { code: 'handshake-fails', severity: 'warning' },
  { code: 'stalled-link', severity: 'warning' },
  { code: 'silent-peer', severity: 'warning' },
  { code: 'peer-connecting', severity: 'warning' },
  { code: 'peer-missing', severity: 'warning' },
  { code: 'port-in-no-service', severity: 'warning' },
  { code: 'proxy-missing-upstream', severity: 'warning' },
  { code: 'lossy-link', severity: 'warning' },
  { code: 'slow-peer', severity: 'warning' },
  { code: 'accept-queue-backlog', severity: 'warning' },
  { code: 'unread-bytes', severity: 'warning' },
  { code: 'srvr-disagrees', severity: 'warning' },
  { code: 'mixed-owners', severity: 'warning' },
  { code: 'members-unmatched', severity: 'warning' },
  { code: 'member-list-mismatch', severity: 'warning' },
  { code: 'stale-peer-address', severity: 'warning' },
  { code: 'certificate-expiring', severity: 'warning' },
  { code: 'slow-elections', severity: 'info' },
  { code: 'connection-churn', severity: 'info' },
  { code: 'idle-election-links', severity: 'info' },
  { code: 'keepalive-off', severity: 'info' },
  { code: 'foreign-sockets', severity: 'info' },
] as const satisfies readonly { readonly code: string; readonly severity: Severity }[];

export type FindingCode = (typeof FINDING_CODES)[number]['code'];

/**
 * Findings that are of a lesser severity where the quorum is not lost with them, and those that every start shows for a while.
 */
export const REDUCED_SEVERITIES: Readonly<Partial<Record<FindingCode, Severity>>> = {
  'partial-partition': 'warning',
  'no-quorum': 'info',
  'leader-without-quorum': 'info',
  'peer-port-closed': 'info',
};

/** Each code with each severity that a finding of it may have. */
export const FINDING_SEVERITIES = FINDING_CODES.flatMap(
  ({ code, severity }): readonly { readonly code: FindingCode; readonly severity: Severity }[] => {
    const lesser = REDUCED_SEVERITIES[code];
    return [{ code, severity }, ...(lesser === undefined ? [] : [{ code, severity: lesser }])];
  },
);

/** What another finding most likely explains, so that it is not the first to be read. */
export const SYMPTOM_CODES: ReadonlySet<string> = new Set<FindingCode>([
  'no-quorum',
  'leader-without-quorum',
  'peer-missing',
  'stalled-link',
  'peer-connecting',
  'accept-queue-backlog',
  'unread-bytes',
  'srvr-disagrees',
  'members-unresolved',
]);

/** What stands before the findings that follow from the first one. */
export const SYMPTOMS_HEADING = 'Also seen, most likely for the same reason';

interface ClassifiedFinding {
  readonly code: FindingCode;
  readonly severity: Severity;
}

/**
 * Findings as they are told, in their order: `first`, which a critical one is before others; what most likely
 * follows from it; `others` with causes of their own; and `notes`, which need no action.
 */
export function groupFindingsByCause<Finding extends ClassifiedFinding>(
  findings: readonly Finding[],
) {
  const grave = findings.filter(({ severity }) => severity !== 'info');
  const first = grave.find(({ severity }) => severity === 'critical') ?? grave[0];
  const isLost = first?.code === 'no-quorum';
  const follows = (one: Finding): boolean =>
    one !== first &&
    first?.severity === 'critical' &&
    // Some servers open their client port only in a quorum.
    (SYMPTOM_CODES.has(one.code) || (isLost && one.code === 'client-port-closed'));
  return {
    first: first ?? null,
    following: grave.filter(follows),
    others: grave.filter((one) => one !== first && !follows(one)),
    notes: findings.filter(({ severity }) => severity === 'info'),
  };
}

/** The finding to read first, with its remedy, in one line; `null` where there is none above `info`. */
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
