/** Defines every finding. `cli/diagnose/problems/causes.ts` defines the causes of `diagnose`, and the profiles define the log signatures. */
import type { AlertName } from './alert-names.ts';
import type { ProblemDefinition, ProblemRole, ProblemTrait } from './problem.ts';
import type { Severity } from './severity.ts';
import { SERVER_REFUSALS, WRITES_CONTINUE, type WriteEffect } from './write-effects.ts';

type FindingAlerts =
  /** The rules of these alerts select the finding by its code. */
  | readonly [AlertName, ...AlertName[]]
  /** This alert reports the effect of the fault from another metric, so a second alert would be noise. */
  | { readonly coveredBy: AlertName }
  | { readonly noneBecause: string };

const ONLY_A_NOTE = { noneBecause: 'The finding is a note, which a healthy ensemble can have.' };

export interface FindingDefinition extends ProblemDefinition {
  /**
   * How long the symptom must last before the sidecar reports it. The value is 0 if one scan proves the
   * fault, or if the evidence already covers a period, as a timeout or a loss rate does.
   */
  readonly forMs: number;
  /**
   * The detector applies `forMs` itself with `hasSymptomLasted`, because each peer or connection has its
   * own start time, or because only some of the evidence needs to last.
   */
  readonly isTimedByDetector?: true;
  readonly alerts: FindingAlerts;
  /** `by-refusal` means that the finding reports a refusal of the server, whose effect is in `SERVER_REFUSALS`. */
  readonly writes: WriteEffect | 'by-refusal';
}

/**
 * The problems that the report of one member can contain. A report lists those that bear on an outage by their
 * sentences in `finding-sentences.ts`, and then the others in this order.
 */
export const FINDING_CODES = [
  {
    code: 'stale-scan',
    severity: 'critical',
    forMs: 0,
    alerts: { coveredBy: 'QuorumProbeStale' },
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'members-file-missing',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'multiple-writers',
    severity: 'critical',
    // After a failover, the old primary can return in its old role, and the voters demote it within 20 s.
    forMs: 30_000,
    isTimedByDetector: true,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['changes-files', 'discards-writes'],
  },
  {
    code: 'accepts-writes-alone',
    severity: 'critical',
    // A primary can lose its peers briefly while they restart. A standalone server is reported at once.
    forMs: 30_000,
    isTimedByDetector: true,
    alerts: ['QuorumCriticalFinding', 'QuorumLost'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['changes-files', 'discards-writes'],
  },
  {
    code: 'ztunnel-down',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'server-keeps-exiting',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'last-step',
  },
  {
    code: 'client-port-closed',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'state',
  },
  {
    code: 'peer-port-closed',
    severity: 'critical',
    reducedSeverity: 'info',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'state',
    traits: ['normal-in-election'],
  },
  {
    code: 'mesh-loopback-delivery',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumMeshLoopbackDelivery'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'mesh-refuses-peers',
    severity: 'critical',
    forMs: 10_000,
    isTimedByDetector: true,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'loopback-only-listener',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'listener-address-mismatch',
    severity: 'critical',
    reducedSeverity: 'warning',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'exhausted-passthrough-ports',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'isolated',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'last-step',
  },
  {
    code: 'partial-partition',
    severity: 'critical',
    reducedSeverity: 'warning',
    forMs: 0,
    alerts: ['QuorumPartialPartition'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['stops-traffic'],
  },
  {
    code: 'server-unresponsive',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'duplicate-leader',
    severity: 'critical',
    forMs: 0,
    alerts: { coveredBy: 'QuorumTwoLeaders' },
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['risks-data'],
  },
  {
    code: 'split-brain-risk',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumSplitBrainRisk'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['risks-data'],
  },
  {
    code: 'primary-lost',
    severity: 'critical',
    reducedSeverity: 'warning',
    forMs: 0,
    alerts: ['QuorumCriticalFinding', 'QuorumWritesFailing'],
    writes: { fails: 'on-all-members', reason: 'no-primary' },
    role: 'cause',
  },
  {
    code: 'leader-without-quorum',
    severity: 'critical',
    reducedSeverity: 'info',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMemberOut' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['normal-in-election'],
  },
  {
    code: 'no-quorum',
    severity: 'critical',
    reducedSeverity: 'info',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMemberOut' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['normal-in-election'],
  },
  {
    code: 'commits-stalled',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCommitsStalled'],
    writes: { fails: 'on-writer', reason: 'leader-stalled' },
    role: 'symptom',
  },
  {
    code: 'server-not-serving',
    severity: 'critical',
    reducedSeverity: 'info',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'state',
    traits: ['normal-in-election', 'follows-mesh-fault'],
  },
  {
    code: 'shard-without-primary',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumCriticalFinding'],
    writes: { fails: 'always', reason: 'shard-unavailable' },
    role: 'symptom',
  },
  {
    code: 'data-diverged',
    severity: 'critical',
    forMs: 0,
    alerts: ['QuorumDataDiverged', 'QuorumCriticalFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['changes-files', 'risks-data'],
  },
  {
    code: 'member-syncing',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMemberOut' },
    writes: WRITES_CONTINUE,
    role: 'last-step',
    traits: ['follows-mesh-fault'],
  },
  {
    code: 'marked-down',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'members-down',
    severity: 'warning',
    forMs: 20_000,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'coordinator-missing',
    severity: 'warning',
    // The duration covers two timeouts of the status request, because one can be a garbage collection.
    forMs: 20_000,
    isTimedByDetector: true,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'server-rejects-work',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumServerRejectsWork'],
    writes: 'by-refusal',
    role: 'cause',
  },
  {
    code: 'server-rejects-connections',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: 'by-refusal',
    role: 'cause',
  },
  {
    code: 'replication-broken',
    severity: 'warning',
    // A restart or a failover explains this state for some seconds.
    forMs: 20_000,
    alerts: ['QuorumWarningFinding', 'QuorumMemberFlapping'],
    writes: WRITES_CONTINUE,
    role: 'last-step',
  },
  {
    code: 'no-failover-candidate',
    severity: 'warning',
    // After a start or a failover, the replicas must sync, and the voters ask for them only every 10 s.
    forMs: 45_000,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'former-voters',
    severity: 'warning',
    // The delay lets a start script make the voters forget a replaced pod.
    forMs: 30_000,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'quorum-at-risk',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumAtRisk'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'mesh-path-failed',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'election-port-blocked',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['breaks-new-connections'],
  },
  {
    code: 'service-mismatch',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumMembersMisnamed'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'not-a-member',
    severity: 'warning',
    forMs: 10_000,
    isTimedByDetector: true,
    alerts: ['QuorumMembersMisnamed'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'members-unresolved',
    severity: 'warning',
    // The member's pod may not have been created yet.
    forMs: 120_000,
    isTimedByDetector: true,
    alerts: ['QuorumMembersMisnamed'],
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'bootstrap-unpublished',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMemberNotReady' },
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'mtu-black-hole',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['network-fault'],
  },
  {
    code: 'handshake-fails',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'last-step',
    traits: ['follows-mesh-fault'],
  },
  {
    code: 'cannot-join-leader',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMemberOut' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'stalled-link',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumStalledLink' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['network-fault', 'slowness'],
  },
  {
    code: 'silent-peer',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMembersMissing' },
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['network-fault', 'slowness'],
  },
  {
    code: 'peer-connecting',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMembersMissing' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['network-fault'],
  },
  {
    code: 'peers-refuse-connections',
    severity: 'warning',
    forMs: 0,
    alerts: { coveredBy: 'QuorumMemberOut' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'peer-missing',
    severity: 'warning',
    forMs: 10_000,
    isTimedByDetector: true,
    alerts: { coveredBy: 'QuorumMembersMissing' },
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'port-in-no-service',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'proxy-missing-upstream',
    severity: 'warning',
    forMs: 10_000,
    isTimedByDetector: true,
    alerts: { coveredBy: 'QuorumMembersMissing' },
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['follows-mesh-fault'],
  },
  {
    code: 'lossy-link',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'slow-peer',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['slowness'],
  },
  {
    code: 'file-descriptors-exhausted',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: { fails: 'on-all-members', reason: 'connections-refused' },
    role: 'cause',
  },
  {
    code: 'accept-queue-backlog',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumProcessHung'],
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['slowness'],
  },
  {
    code: 'unread-bytes',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumProcessHung'],
    writes: WRITES_CONTINUE,
    role: 'symptom',
    traits: ['slowness'],
  },
  {
    code: 'client-connection-limit',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumServerRejectsWork'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'server-login-rejected',
    severity: 'warning',
    reducedSeverity: 'info',
    forMs: 0,
    alerts: ['QuorumServerLoginRejected'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'server-status-incomplete',
    severity: 'warning',
    reducedSeverity: 'info',
    forMs: 20_000,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'server-status-lost',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'srvr-disagrees',
    severity: 'warning',
    // Brief contradictions are normal during an election or a sync.
    forMs: 15_000,
    alerts: ['QuorumServerDisagrees'],
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'client-port-loopback',
    severity: 'warning',
    reducedSeverity: 'info',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: SERVER_REFUSALS['member-refuses-connections'],
    role: 'cause',
  },
  {
    code: 'mixed-owners',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'members-unmatched',
    severity: 'warning',
    forMs: 10_000,
    alerts: { noneBecause: 'A healthy ensemble behind NAT has this finding permanently.' },
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'unlisted-followers',
    severity: 'warning',
    reducedSeverity: 'info',
    // A resize adds a server to the members' lists one pod at a time.
    forMs: 30_000,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'member-list-mismatch',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumMembersMisnamed'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'configured-voters-differ',
    severity: 'warning',
    forMs: 10_000,
    alerts: ['QuorumMembersMisnamed'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'stale-peer-address',
    severity: 'warning',
    // The time covers two DNS refreshes, so the sidecar can learn a replaced pod's new address.
    forMs: 60_000,
    isTimedByDetector: true,
    alerts: ['QuorumWarningFinding'],
    writes: WRITES_CONTINUE,
    role: 'cause',
    confirmation:
      'Compare the dialed address with kubectl get pod -o wide, and check after a minute that the server still dials it.',
  },
  {
    code: 'certificate-expiring',
    severity: 'warning',
    forMs: 0,
    alerts: ['QuorumCertificateExpiring'],
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'stop-unsafe',
    severity: 'warning',
    // The risk also follows each restart of another member, until that member has recovered.
    forMs: 60_000,
    alerts: {
      noneBecause:
        'An ensemble can lack a spare copy on purpose, and a failed member has its own alerts.',
    },
    writes: WRITES_CONTINUE,
    role: 'symptom',
  },
  {
    code: 'server-status-unknown',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'data-not-compared',
    severity: 'info',
    // A comparison stays valid for the same time.
    forMs: 300_000,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'quorum-not-used',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'peer-sidecars-unreachable',
    severity: 'info',
    // During the installation, the first sidecar has nobody to query until the second pod has been replaced.
    forMs: 120_000,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'mesh-policy-unverified',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'slow-elections',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'connection-churn',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['needs-no-action'],
  },
  {
    code: 'idle-election-links',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['needs-no-action'],
  },
  {
    code: 'keepalive-off',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
  },
  {
    code: 'foreign-sockets',
    severity: 'info',
    forMs: 0,
    alerts: ONLY_A_NOTE,
    writes: WRITES_CONTINUE,
    role: 'cause',
    traits: ['needs-no-action'],
  },
] as const satisfies readonly FindingDefinition[];

export type FindingCode = (typeof FINDING_CODES)[number]['code'];

export function hasFindingRole(code: string, role: ProblemRole): boolean {
  return findFindingDefinition(code)?.role === role;
}

export function hasFindingTrait(code: string, trait: ProblemTrait): boolean {
  return findFindingDefinition(code)?.traits?.includes(trait) ?? false;
}

export function listFindingCodes(trait: ProblemTrait): FindingCode[] {
  return FINDING_CODES.map(({ code }) => code).filter((code) => hasFindingTrait(code, trait));
}

const FINDINGS: ReadonlyMap<string, FindingDefinition> = new Map(
  FINDING_CODES.map((finding) => [finding.code, finding]),
);

/** Returns undefined for a code that only a newer sidecar knows. */
export function findFindingDefinition(code: string): FindingDefinition | undefined {
  return FINDINGS.get(code);
}

/** Lists the findings that the rule of this alert selects. */
export function listAlertedFindings(alert: AlertName): FindingCode[] {
  return FINDING_CODES.filter(
    ({ alerts }: FindingDefinition) => 'length' in alerts && alerts.includes(alert),
  ).map(({ code }) => code);
}

/** Every combination of code and severity that a report can contain. */
export const FINDING_SEVERITIES = FINDING_CODES.flatMap(
  (one): readonly { readonly code: FindingCode; readonly severity: Severity }[] => [
    { code: one.code, severity: one.severity },
    ...('reducedSeverity' in one ? [{ code: one.code, severity: one.reducedSeverity }] : []),
  ],
);
