/** Defines every finding. `causes.ts` defines the causes of `diagnose`, and the profiles define the log signatures. */
import { CAUSE_CODES } from './causes.ts';
import type { ProblemDefinition, ProblemRole, ProblemTrait } from './problem.ts';
import type { Severity } from './vocabulary.ts';
import { LEAVES_QUORUM, WRITES_CONTINUE, type WriteEffect } from './write-effects.ts';

interface FindingDefinition extends ProblemDefinition {
  /** `by-refusal` means that the finding reports a refusal of the server, whose effect is in `SERVER_REFUSALS`. */
  readonly writes: WriteEffect | 'by-refusal';
}

/**
 * The problems that the report of one member can contain. Reports list findings in this order, which
 * puts causes before their symptoms.
 */
export const FINDING_CODES = [
  { code: 'stale-scan', severity: 'critical', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'members-file-missing', severity: 'critical', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'multiple-writers',
    severity: 'critical',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['changes-files'],
  },
  { code: 'ztunnel-down', severity: 'critical', writes: LEAVES_QUORUM, role: 'cause' },
  { code: 'client-port-closed', severity: 'critical', writes: LEAVES_QUORUM, role: 'state' },
  {
    code: 'peer-port-closed',
    severity: 'critical',
    reducedSeverity: 'info',
    writes: LEAVES_QUORUM,
    role: 'state',
    traits: ['normal-in-election'],
  },
  {
    code: 'mesh-loopback-delivery',
    severity: 'critical',
    writes: LEAVES_QUORUM,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'mesh-refuses-peers',
    severity: 'critical',
    writes: LEAVES_QUORUM,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  { code: 'loopback-only-listener', severity: 'critical', writes: LEAVES_QUORUM, role: 'cause' },
  {
    code: 'listener-address-mismatch',
    severity: 'critical',
    reducedSeverity: 'warning',
    writes: LEAVES_QUORUM,
    role: 'cause',
  },
  {
    code: 'exhausted-passthrough-ports',
    severity: 'critical',
    writes: LEAVES_QUORUM,
    role: 'cause',
  },
  { code: 'isolated', severity: 'critical', writes: LEAVES_QUORUM, role: 'last-step' },
  {
    code: 'partial-partition',
    severity: 'critical',
    reducedSeverity: 'warning',
    writes: LEAVES_QUORUM,
    role: 'cause',
    traits: ['stops-traffic'],
  },
  { code: 'server-unresponsive', severity: 'critical', writes: LEAVES_QUORUM, role: 'symptom' },
  { code: 'duplicate-leader', severity: 'critical', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'split-brain-risk', severity: 'critical', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'primary-lost',
    severity: 'critical',
    reducedSeverity: 'warning',
    writes: { fails: 'on-all-members', reason: 'no-primary' },
    role: 'cause',
  },
  {
    code: 'leader-without-quorum',
    severity: 'critical',
    reducedSeverity: 'info',
    writes: LEAVES_QUORUM,
    role: 'symptom',
    traits: ['normal-in-election'],
  },
  {
    code: 'no-quorum',
    severity: 'critical',
    reducedSeverity: 'info',
    writes: LEAVES_QUORUM,
    role: 'symptom',
    traits: ['normal-in-election'],
  },
  {
    code: 'commits-stalled',
    severity: 'critical',
    writes: { fails: 'on-writer', reason: 'leader-stalled' },
    role: 'symptom',
  },
  {
    code: 'server-not-serving',
    severity: 'critical',
    reducedSeverity: 'info',
    writes: LEAVES_QUORUM,
    role: 'state',
    traits: ['normal-in-election', 'follows-mesh-fault'],
  },
  {
    code: 'shard-without-primary',
    severity: 'critical',
    writes: { fails: 'always', reason: 'shard-unavailable' },
    role: 'symptom',
  },
  {
    code: 'data-diverged',
    severity: 'critical',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['changes-files'],
  },
  {
    code: 'member-syncing',
    severity: 'warning',
    writes: LEAVES_QUORUM,
    role: 'last-step',
    traits: ['follows-mesh-fault'],
  },
  { code: 'marked-down', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'members-down', severity: 'warning', writes: WRITES_CONTINUE, role: 'symptom' },
  { code: 'coordinator-missing', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'server-rejects-work', severity: 'warning', writes: 'by-refusal', role: 'cause' },
  { code: 'server-rejects-connections', severity: 'warning', writes: 'by-refusal', role: 'cause' },
  { code: 'replication-broken', severity: 'warning', writes: WRITES_CONTINUE, role: 'last-step' },
  {
    code: 'quorum-at-risk',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'mesh-path-failed',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'election-port-blocked',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  { code: 'service-mismatch', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'not-a-member', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'members-unresolved', severity: 'warning', writes: WRITES_CONTINUE, role: 'symptom' },
  { code: 'bootstrap-unpublished', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'mtu-black-hole',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['network-fault'],
  },
  {
    code: 'handshake-fails',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'last-step',
    traits: ['follows-mesh-fault'],
  },
  { code: 'cannot-join-leader', severity: 'warning', writes: LEAVES_QUORUM, role: 'symptom' },
  {
    code: 'stalled-link',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['network-fault', 'slowness'],
  },
  {
    code: 'silent-peer',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['network-fault', 'slowness'],
  },
  {
    code: 'peer-connecting',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['network-fault'],
  },
  { code: 'peer-missing', severity: 'warning', writes: WRITES_CONTINUE, role: 'symptom' },
  { code: 'port-in-no-service', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'proxy-missing-upstream',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['follows-mesh-fault'],
  },
  { code: 'lossy-link', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'slow-peer',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['slowness'],
  },
  {
    code: 'file-descriptors-exhausted',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'accept-queue-backlog',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['slowness'],
  },
  {
    code: 'unread-bytes',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['slowness'],
  },
  { code: 'client-connection-limit', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'server-login-rejected',
    severity: 'warning',
    reducedSeverity: 'info',
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'server-status-incomplete',
    severity: 'warning',
    reducedSeverity: 'info',
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  { code: 'server-status-lost', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'srvr-disagrees', severity: 'warning', writes: WRITES_CONTINUE, role: 'symptom' },
  { code: 'client-port-loopback', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'mixed-owners', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'members-unmatched', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'unlisted-followers',
    severity: 'warning',
    reducedSeverity: 'info',
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  { code: 'member-list-mismatch', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'configured-voters-differ', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'stale-peer-address',
    severity: 'warning',
    writes: WRITES_CONTINUE,
    role: 'cause',
    confirmation:
      'Compare the dialed address with kubectl get pod -o wide, and check after a minute that the server still dials it.',
  },
  { code: 'certificate-expiring', severity: 'warning', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'stop-unsafe', severity: 'warning', writes: WRITES_CONTINUE, role: 'symptom' },
  { code: 'server-status-unknown', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'data-not-compared', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'quorum-not-used', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'peer-sidecars-unreachable', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'mesh-policy-unverified', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  { code: 'slow-elections', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'connection-churn',
    severity: 'info',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['needs-no-action'],
  },
  {
    code: 'idle-election-links',
    severity: 'info',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['needs-no-action'],
  },
  { code: 'keepalive-off', severity: 'info', writes: WRITES_CONTINUE, role: 'cause' },
  {
    code: 'foreign-sockets',
    severity: 'info',
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['needs-no-action'],
  },
] as const satisfies readonly FindingDefinition[];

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
