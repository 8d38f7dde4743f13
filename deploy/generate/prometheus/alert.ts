import type { RecordingRules } from './records.ts';
import { getGroupingLabels, type RuleSettings } from './settings.ts';
import type { AnnotationTemplates } from './templates.ts';

/** The names of all alerts. */
export type AlertName =
  | 'QuorumLost'
  | 'QuorumWritesFailing'
  | 'QuorumNoLeader'
  | 'QuorumTwoLeaders'
  | 'QuorumSplitBrainRisk'
  | 'QuorumMarginZero'
  | 'QuorumAtRisk'
  | 'QuorumDataDiverged'
  | 'QuorumMembersMissing'
  | 'QuorumPartialPartition'
  | 'QuorumLeaderFlapping'
  | 'QuorumPodsOutdated'
  | 'QuorumMemberOut'
  | 'QuorumMemberUnknown'
  | 'QuorumMemberNotReady'
  | 'QuorumCriticalFinding'
  | 'QuorumStalledLink'
  | 'QuorumMeshLoopbackDelivery'
  | 'QuorumProcessHung'
  | 'QuorumCommitsStalled'
  | 'QuorumServerRejectsWork'
  | 'QuorumServerLoginRejected'
  | 'QuorumServerDisagrees'
  | 'QuorumBootstrapReady'
  | 'QuorumMembersMisnamed'
  | 'QuorumCertificateExpiring'
  | 'QuorumProbeDown'
  | 'QuorumProbeAbsent'
  | 'QuorumProbeRemoved'
  | 'QuorumProbeStale'
  | 'QuorumProbeScanErrors'
  | 'QuorumProbeLogDropped'
  | 'QuorumProbeUnlabelled';

/** The alerts that page for an outage. Each inhibits the alerts about its symptoms. */
export const OUTAGE_ALERTS: readonly AlertName[] = ['QuorumLost', 'QuorumWritesFailing'];

/**
 * An alerting rule. Only alerts about an ensemble that fails, or is about to fail, are `critical`
 * and page someone.
 */
export interface Alert {
  readonly name: AlertName;
  readonly expr: string;
  /** How long the expression must be true before the alert fires, as a Prometheus duration. */
  readonly for?: string;
  readonly severity: 'critical' | 'warning';
  readonly summary: string;
  readonly description: string;
  /** Alerts that inhibit this alert while they fire for the same ensemble. */
  readonly inhibitedByEnsemble?: readonly AlertName[];
  /** Alerts that inhibit this alert while they fire for the same pod. */
  readonly inhibitedByPod?: readonly AlertName[];
}

/** The inputs from which alerts are built. */
export interface AlertContext {
  readonly settings: RuleSettings;
  readonly templates: AnnotationTemplates;
  readonly records: RecordingRules;
}

/** Wraps `expr` in `max by (…)` over the ensemble's labels and any extra labels. */
export function maxBy(
  settings: RuleSettings,
  extraLabels: readonly string[],
  expr: string,
): string {
  return `max by (${[...getGroupingLabels(settings), ...extraLabels].join(', ')}) (${expr})`;
}

/** Builds a query that is 1 for each ensemble for which one of the alerts fires. */
export function selectFiring(settings: RuleSettings, ...names: readonly AlertName[]): string {
  return maxBy(settings, [], `ALERTS{alertname=~"${names.join('|')}",alertstate="firing"}`);
}
