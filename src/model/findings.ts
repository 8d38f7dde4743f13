/** Defines every finding and every cause of `diagnose`. The profiles define the log signatures. */
import type { Severity } from './vocabulary.ts';

/** How much a problem says about the origin of a failure. */
type ProblemRole =
  /** The problem names what must be corrected. */
  | 'cause'
  /** The problem is the last step of a failure, whose origin may be in the log. */
  | 'last-step'
  /** The problem says that a member fails, but not why. */
  | 'state'
  /** The problem usually results from another one, and is displayed below it. */
  | 'symptom';

type ProblemTrait =
  /** No other member can reach the affected member. */
  | 'loses-member'
  /** Traffic between members stops, even if their connections are still established. */
  | 'stops-traffic'
  /** Only new connections may fail, so working connections cannot disprove the problem. */
  | 'breaks-new-connections'
  /** The problem also appears if a proxy accepts connections but does not deliver them. */
  | 'follows-mesh-fault'
  /** The problem can explain why members have lost their connections. */
  | 'network-fault'
  /** An overloaded node can cause the problem. */
  | 'slowness'
  /** The running members are not affected, but a restarted member may stay out. */
  | 'rejoin-risk'
  /** A rolling restart can stop too many members at once. */
  | 'rollout-risk'
  /** The remedy moves or edits files on a member's volume. */
  | 'changes-files'
  /** The remedy changes the pod template, and then replaces the failing pods. */
  | 'changes-template'
  /** The problem names a change that preceded the failure, and not the fault itself. */
  | 'names-change'
  /** The note normally needs no action, so `diagnose` prints it without its remedy. */
  | 'needs-no-action';

interface ProblemDefinition {
  /** The stable identifier, which is also the heading of the problem's section in RUNBOOK.md. */
  readonly code: string;
  /** The usual severity. A finder of `diagnose` sets another one if the impact differs. */
  readonly severity: Severity;
  /** The severity while a finding has little impact, for example during a normal election. */
  readonly reducedSeverity?: Severity;
  readonly role: ProblemRole;
  readonly traits?: readonly ProblemTrait[];
  /** For a remedy that restarts a member, the step that `diagnose` advises while the problem is only suspected. */
  readonly confirmation?: string;
}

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

/** The problems that only `diagnose` finds. `cli/inspection/analyze/causes.ts` decides their order. */
const CAUSE_CODES: readonly ProblemDefinition[] = [
  { code: 'split-brain', severity: 'critical', role: 'cause', traits: ['changes-files'] },
  {
    code: 'voter-lists-differ',
    severity: 'critical',
    role: 'cause',
    confirmation:
      'Compare the member lists in the configuration files of the running pods. Do not scale the StatefulSet or roll a list out meanwhile.',
  },
  { code: 'scaled-below-voters', severity: 'warning', role: 'cause' },
  { code: 'peer-ports-changed', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'peer-ports-swapped', severity: 'critical', role: 'cause' },
  { code: 'client-port-changed', severity: 'info', role: 'cause' },
  {
    code: 'partition',
    severity: 'critical',
    role: 'cause',
    traits: ['loses-member', 'stops-traffic'],
  },
  { code: 'one-way-loss', severity: 'critical', role: 'cause', traits: ['stops-traffic'] },
  { code: 'half-open', severity: 'warning', role: 'cause' },
  {
    code: 'hung',
    severity: 'critical',
    role: 'last-step',
    traits: ['loses-member', 'stops-traffic'],
  },
  { code: 'cpu-throttled', severity: 'critical', role: 'cause', traits: ['changes-template'] },
  {
    code: 'member-down',
    severity: 'critical',
    role: 'state',
    traits: ['loses-member', 'stops-traffic'],
  },
  { code: 'ordered-start-deadlock', severity: 'critical', role: 'cause' },
  { code: 'revision-changed', severity: 'critical', role: 'cause', traits: ['names-change'] },
  { code: 'configmap-changed', severity: 'critical', role: 'cause', traits: ['names-change'] },
  { code: 'pod-spec-differs', severity: 'critical', role: 'cause', traits: ['names-change'] },
  { code: 'pod-not-selected', severity: 'warning', role: 'cause' },
  { code: 'shared-volume', severity: 'critical', role: 'cause' },
  { code: 'dns-unavailable', severity: 'critical', role: 'cause' },
  { code: 'start-failed', severity: 'critical', role: 'cause' },
  { code: 'unrecognized-error', severity: 'critical', role: 'last-step' },
  { code: 'earlier-error', severity: 'info', role: 'cause' },
  { code: 'last-log-lines', severity: 'info', role: 'cause' },
  { code: 'oom-killed', severity: 'critical', role: 'cause', traits: ['changes-template'] },
  { code: 'image-pull-failed', severity: 'critical', role: 'cause', traits: ['changes-template'] },
  {
    code: 'container-start-failed',
    severity: 'critical',
    role: 'cause',
    traits: ['changes-template'],
  },
  {
    code: 'init-container-failed',
    severity: 'critical',
    role: 'cause',
    traits: ['changes-template'],
  },
  { code: 'liveness-probe-failed', severity: 'critical', role: 'last-step' },
  { code: 'pod-creation-failed', severity: 'critical', role: 'cause' },
  { code: 'pod-unschedulable', severity: 'critical', role: 'cause' },
  { code: 'scheduler-missing', severity: 'critical', role: 'cause', traits: ['changes-template'] },
  { code: 'storage-class-missing', severity: 'critical', role: 'cause' },
  { code: 'volume-mount-failed', severity: 'critical', role: 'cause' },
  { code: 'pod-sandbox-failed', severity: 'critical', role: 'cause' },
  { code: 'pod-evicted', severity: 'critical', role: 'cause' },
  { code: 'pod-terminating', severity: 'critical', role: 'cause' },
  { code: 'node-not-ready', severity: 'critical', role: 'cause' },
  { code: 'sidecar-failing', severity: 'critical', role: 'cause', traits: ['changes-template'] },
  { code: 'replica-not-synced', severity: 'critical', role: 'last-step' },
  { code: 'slot-migration-open', severity: 'warning', role: 'cause' },
  { code: 'claim-being-deleted', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'policy-outdated', severity: 'critical', role: 'cause' },
  { code: 'pod-not-ready', severity: 'critical', role: 'cause' },
  { code: 'reported-broken', severity: 'critical', role: 'cause' },
  { code: 'service-missing', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'service-hides-unready', severity: 'info', role: 'cause' },
  { code: 'service-without-member', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'client-service-without-endpoints', severity: 'critical', role: 'cause' },
  { code: 'client-service-foreign-endpoints', severity: 'critical', role: 'cause' },
  { code: 'client-service-wrong-port', severity: 'critical', role: 'cause' },
  { code: 'names-of-no-pod', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  {
    code: 'strict-mtls-without-sidecar',
    severity: 'warning',
    role: 'cause',
    traits: ['rejoin-risk'],
  },
  { code: 'policy-blocks-tunnel', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'policy-denies-peers', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'policies-not-checked', severity: 'info', role: 'cause' },
  { code: 'mesh-resources', severity: 'info', role: 'cause' },
  { code: 'pods-outdated', severity: 'info', role: 'cause' },
  { code: 'parallel-gated-set', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'roll-out-takes-several', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'no-disruption-budget', severity: 'info', role: 'cause' },
  { code: 'disruption-budget-too-wide', severity: 'warning', role: 'cause' },
  { code: 'disruption-budget-blocks-evictions', severity: 'warning', role: 'cause' },
  { code: 'disruption-budgets-overlap', severity: 'warning', role: 'cause' },
  { code: 'quorum-on-one-node', severity: 'info', role: 'cause' },
  { code: 'quorum-in-one-zone', severity: 'info', role: 'cause' },
];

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
