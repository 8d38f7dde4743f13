/**
 * The alert that fires first reports the whole outage, so that one outage is one page:
 * QuorumWritesFailing does not start while QuorumLost fires, and it inhibits a later QuorumLost.
 */
import { type Alert, type AlertContext, type AlertName, selectFiring } from './alert.ts';
import { listCriticalFindings, listPodsOutOfQuorum, listUnlinkedPeers } from './member-lists.ts';
import type { RecordingRule } from './records.ts';
import { buildImpactTemplate } from './systems.ts';
import { LISTED_POD } from './templates.ts';

/** An outage has ended once the ensemble has worked for this long. */
export const RECOVERY_WINDOW = '90s';
/** An alert outlives its last evidence by this time, which covers a restart of kube-state-metrics. */
const EVIDENCE_WINDOW = '5m';
/** An unbroken outage pages after this time, which is longer than an election or a failover. */
const UNBROKEN_MINUTES = 1;
/** Repeated failures page if they add up to more than the two or three elections of a rollout. */
const REPEATED_SECONDS = 90;
const REPEATED_WINDOW = '5m';
/** A fixed subquery step makes the durations independent of the evaluation interval. */
const STEP_SECONDS = 5;

/** The values by which QuorumLost selects its description. A positive value is a number of lost pods. */
const LOST_VALUES = { unconfirmed: -1, unrecovered: -2 } as const;

/** Builds the alerts for an outage. QuorumLost comes first, because the other alert reads its state. */
export function buildOutageAlerts(context: AlertContext): readonly Alert[] {
  return [buildLostAlert(context), buildWritesFailingAlert(context)];
}

/**
 * Selects the ensembles for which the alert fires and `signal` shows no lasting recovery. This replaces
 * `keep_firing_for`, which needs Prometheus 2.42 and cannot tell a recovery from missing evidence.
 */
function selectUnrecovered(
  { settings, records }: AlertContext,
  name: AlertName,
  { record: signal }: RecordingRule,
): string {
  const failedRecently = `min_over_time(${signal}[${RECOVERY_WINDOW}]) == 0`;
  const lacksEvidence = `(count_over_time(${signal}[${EVIDENCE_WINDOW}]) or ${records.up.record} == 0) unless ${signal}`;
  return `(${selectFiring(settings, name)} and (${failedRecently} or (${lacksEvidence})))`;
}

function buildLostAlert(context: AlertContext): Alert {
  const { settings, templates, records } = context;
  const { ensemble } = templates;
  const { unconfirmed, unrecovered } = LOST_VALUES;
  return {
    name: 'QuorumLost',
    // All operands have the same labels, so the alert continues if one takes over from another.
    expr: [
      `${records.inQuorumMax.record} == 0 or ${records.lostReplicas.record}`,
      `or ${unconfirmed} + (${records.hasQuorum.record} == 0)`,
      `or ${unrecovered} * ${selectUnrecovered(context, 'QuorumLost', records.hasQuorum)}`,
    ].join('\n'),
    for: `${UNBROKEN_MINUTES}m`,
    severity: 'critical',
    summary: `${ensemble} has no quorum.`,
    description: [
      `{{ if gt $value 0.0 }}None of the {{ $value }} desired pods of ${ensemble} is ready, and Prometheus reaches none of its sidecars. Check whether the pods can be created, scheduled and started.`,
      `{{ else if eq $value ${unconfirmed.toFixed(1)} }}${ensemble} has lost members, and none of the remaining members can confirm a quorum. Without a working link:${listUnlinkedPeers(context)}.`,
      `{{ else if eq $value ${unrecovered.toFixed(1)} }}${ensemble} lost its quorum. The alert lasts until Prometheus has seen a quorum for ${RECOVERY_WINDOW}. Recent findings:${listRecentFindings(context)}.`,
      `{{ else }}None of the scraped members of ${ensemble} is in a quorum:${listPodsOutOfQuorum(context)}. ${buildImpactTemplate(settings)} Critical findings:${listCriticalFindings(context)}.{{ end }}`,
    ].join(''),
    inhibitedByEnsemble: ['QuorumWritesFailing'],
  };
}

function buildWritesFailingAlert(context: AlertContext): Alert {
  const { settings, templates, records } = context;
  const failing = `${records.writable.record} == 0`;
  // Time that has already paged does not count again, so an election after an outage does not page.
  const unreported = `${failing} unless ${selectFiring(settings, 'QuorumLost', 'QuorumWritesFailing')}`;
  const countSeconds = (expr: string, window: string): string =>
    `${STEP_SECONDS} * count_over_time((${expr})[${window}:${STEP_SECONDS}s])`;
  const blocked = templates.listInEnsemble({
    metric: 'quorum_probe_writes_blocked',
    window: REPEATED_WINDOW,
    where: ' == 1',
    sortBy: 'pod',
    shown: LISTED_POD,
    none: 'none',
  });
  return {
    name: 'QuorumWritesFailing',
    expr: [
      failing,
      `and (${countSeconds(failing, `${UNBROKEN_MINUTES}m`)} >= ${UNBROKEN_MINUTES * 60}`,
      `  or ${countSeconds(unreported, REPEATED_WINDOW)} >= ${REPEATED_SECONDS})`,
      `unless ${selectFiring(settings, 'QuorumLost')}`,
      // After a restart of Prometheus, QuorumLost is pending again although it has already paged.
      `unless max_over_time(${records.hasQuorum.record}[2m]) == 0`,
      `or ${selectUnrecovered(context, 'QuorumWritesFailing', records.writable)}`,
    ].join('\n'),
    severity: 'critical',
    summary: `Writes to ${templates.ensemble} are failing.`,
    description: `${templates.ensemble} has been unable to commit writes, either continuously or repeatedly. Members that reported blocked writes:${blocked}. Recent findings:${listRecentFindings(context)}.`,
  };
}

/** The notification may be sent during a short recovery, when no finding is active. */
function listRecentFindings({ templates }: AlertContext): string {
  return templates.listInEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'severity!="info"',
    window: REPEATED_WINDOW,
    where: ' == 1',
    sortBy: 'pod',
    shown: `${LISTED_POD} {{ .Labels.code }}`,
    none: 'none',
  });
}
