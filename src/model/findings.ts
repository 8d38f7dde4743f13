/** Defines every finding. `causes.ts` defines the causes of `diagnose`, and the profiles define the log signatures. */
import { CAUSE_CODES } from './causes.ts';
import type { ProblemDefinition, ProblemRole, ProblemTrait } from './problem.ts';
import type { Severity } from './vocabulary.ts';

/**
 * The problems that the report of one member can contain. Reports list findings in this order, which
 * puts causes before their symptoms.
 */
export const FINDING_CODES = [
  { code: 'stale-scan', severity: 'critical', role: 'cause' },
  { code: 'ztunnel-down', severity: 'critical', role: 'cause' },
  { code: 'client-port-closed', severity: 'critical', role: 'state' },
  { code: 'peer-port-closed', severity: 'critical', reducedSeverity: 'info', role: 'state' },
  {
    code: 'mesh-loopback-delivery',
    severity: 'critical',
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'mesh-refuses-peers',
    severity: 'critical',
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  { code: 'loopback-only-listener', severity: 'critical', role: 'cause' },
  {
    code: 'listener-address-mismatch',
    severity: 'critical',
    reducedSeverity: 'warning',
    role: 'cause',
  },
  { code: 'exhausted-passthrough-ports', severity: 'critical', role: 'cause' },
  { code: 'isolated', severity: 'critical', role: 'last-step' },
  {
    code: 'partial-partition',
    severity: 'critical',
    reducedSeverity: 'warning',
    role: 'cause',
    traits: ['stops-traffic'],
  },
  { code: 'server-unresponsive', severity: 'critical', role: 'symptom' },
  { code: 'duplicate-leader', severity: 'critical', role: 'cause' },
  { code: 'split-brain-risk', severity: 'critical', role: 'cause' },
  { code: 'leader-without-quorum', severity: 'critical', reducedSeverity: 'info', role: 'symptom' },
  { code: 'no-quorum', severity: 'critical', reducedSeverity: 'info', role: 'symptom' },
  { code: 'commits-stalled', severity: 'critical', role: 'symptom' },
  {
    code: 'server-not-serving',
    severity: 'critical',
    reducedSeverity: 'info',
    role: 'state',
    traits: ['follows-mesh-fault'],
  },
  { code: 'data-diverged', severity: 'critical', role: 'cause', traits: ['changes-files'] },
  {
    code: 'member-syncing',
    severity: 'warning',
    role: 'last-step',
    traits: ['follows-mesh-fault'],
  },
  { code: 'marked-down', severity: 'warning', role: 'cause' },
  { code: 'coordinator-missing', severity: 'warning', role: 'cause' },
  { code: 'server-rejects-work', severity: 'warning', role: 'cause' },
  {
    code: 'quorum-at-risk',
    severity: 'warning',
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'mesh-path-failed',
    severity: 'warning',
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  { code: 'service-mismatch', severity: 'warning', role: 'cause' },
  { code: 'not-a-member', severity: 'warning', role: 'cause' },
  { code: 'members-unresolved', severity: 'warning', role: 'symptom' },
  { code: 'bootstrap-unpublished', severity: 'warning', role: 'cause' },
  { code: 'mtu-black-hole', severity: 'warning', role: 'cause', traits: ['network-fault'] },
  {
    code: 'handshake-fails',
    severity: 'warning',
    role: 'last-step',
    traits: ['follows-mesh-fault'],
  },
  { code: 'cannot-join-leader', severity: 'warning', role: 'symptom' },
  {
    code: 'stalled-link',
    severity: 'warning',
    role: 'symptom',
    traits: ['network-fault', 'slowness'],
  },
  {
    code: 'silent-peer',
    severity: 'warning',
    role: 'cause',
    traits: ['network-fault', 'slowness'],
  },
  { code: 'peer-connecting', severity: 'warning', role: 'symptom', traits: ['network-fault'] },
  { code: 'peer-missing', severity: 'warning', role: 'symptom' },
  { code: 'port-in-no-service', severity: 'warning', role: 'cause' },
  {
    code: 'proxy-missing-upstream',
    severity: 'warning',
    role: 'cause',
    traits: ['follows-mesh-fault'],
  },
  { code: 'lossy-link', severity: 'warning', role: 'cause' },
  { code: 'slow-peer', severity: 'warning', role: 'cause', traits: ['slowness'] },
  { code: 'file-descriptors-exhausted', severity: 'warning', role: 'cause' },
  { code: 'accept-queue-backlog', severity: 'warning', role: 'symptom', traits: ['slowness'] },
  { code: 'unread-bytes', severity: 'warning', role: 'symptom', traits: ['slowness'] },
  { code: 'client-connection-limit', severity: 'warning', role: 'cause' },
  { code: 'server-login-rejected', severity: 'warning', role: 'cause' },
  { code: 'server-status-lost', severity: 'warning', role: 'cause' },
  { code: 'srvr-disagrees', severity: 'warning', role: 'symptom' },
  { code: 'client-port-loopback', severity: 'warning', role: 'cause' },
  { code: 'mixed-owners', severity: 'warning', role: 'cause' },
  { code: 'members-unmatched', severity: 'warning', role: 'cause' },
  { code: 'member-list-mismatch', severity: 'warning', role: 'cause' },
  { code: 'configured-voters-differ', severity: 'warning', role: 'cause' },
  {
    code: 'stale-peer-address',
    severity: 'warning',
    role: 'cause',
    confirmation:
      'Compare the dialed address with kubectl get pod -o wide, and check after a minute that the server still dials it.',
  },
  { code: 'certificate-expiring', severity: 'warning', role: 'cause' },
  { code: 'server-status-unknown', severity: 'info', role: 'cause' },
  { code: 'data-not-compared', severity: 'info', role: 'cause' },
  { code: 'quorum-not-used', severity: 'info', role: 'cause' },
  { code: 'peer-sidecars-unreachable', severity: 'info', role: 'cause' },
  { code: 'mesh-policy-unverified', severity: 'info', role: 'cause' },
  { code: 'slow-elections', severity: 'info', role: 'cause' },
  { code: 'connection-churn', severity: 'info', role: 'cause', traits: ['needs-no-action'] },
  { code: 'idle-election-links', severity: 'info', role: 'cause', traits: ['needs-no-action'] },
  { code: 'keepalive-off', severity: 'info', role: 'cause' },
  { code: 'foreign-sockets', severity: 'info', role: 'cause', traits: ['needs-no-action'] },
] as const satisfies readonly ProblemDefinition[];

export type FindingCode = (typeof FINDING_CODES)[number]['code'];

/** The definitions by the chapter of RUNBOOK.md that contains their sections. */
export const PROBLEMS_BY_RUNBOOK_CHAPTER = { Findings: FINDING_CODES, Causes: CAUSE_CODES };

const PROBLEMS: ReadonlyMap<string, ProblemDefinition> = new Map(
  Object.values(PROBLEMS_BY_RUNBOOK_CHAPTER)
    .flat()
    .map((problem) => [problem.code, problem]),
);

/** A code that is not in the table comes from a log signature or a newer sidecar, and counts as a cause. */
export function getProblemDefinition(code: string): ProblemDefinition {
  return PROBLEMS.get(code) ?? { code, severity: 'critical', role: 'cause' };
}

export function hasRole(code: string, ...roles: readonly ProblemRole[]): boolean {
  return roles.includes(getProblemDefinition(code).role);
}

export function hasTrait(code: string, trait: ProblemTrait): boolean {
  return getProblemDefinition(code).traits?.includes(trait) ?? false;
}

export function listFindingCodes(trait: ProblemTrait): FindingCode[] {
  return FINDING_CODES.map(({ code }) => code).filter((code) => hasTrait(code, trait));
}

export const REDUCED_SEVERITY_BY_FINDING_CODE: Readonly<Partial<Record<FindingCode, Severity>>> =
  Object.fromEntries(
    FINDING_CODES.flatMap((one) =>
      'reducedSeverity' in one ? [[one.code, one.reducedSeverity]] : [],
    ),
  );

/** Every combination of code and severity that a report can contain. */
export const FINDING_SEVERITIES = FINDING_CODES.flatMap(
  ({ code, severity }): readonly { readonly code: FindingCode; readonly severity: Severity }[] => {
    const reduced = REDUCED_SEVERITY_BY_FINDING_CODE[code];
    return [{ code, severity }, ...(reduced === undefined ? [] : [{ code, severity: reduced }])];
  },
);
