/**
 * The sidecars keep the time and name the reason, and these rules only combine the members. Every join of
 * scraped and recorded series has `on (…)`, because vmalert and Thanos can add labels to their results.
 */
import { listFindingCodes } from '../../../src/common/problems/findings.ts';
import { buildConcurrentWritersRecord } from './concurrent-writers.ts';
import { excludeDeparted, type MemberRecords } from './member-records.ts';
import { formatLabels, matchFindings, maxBy, type RecordingRule } from './promql.ts';
import { type ReplicaRecords, selectWithReadyPeers } from './replica-records.ts';
import type { RuleSettings } from './settings.ts';

export type OutageRecords = Readonly<
  Record<
    | 'inMaintenance'
    | 'quorumLost'
    | 'writesFailing'
    | 'concurrentWriters'
    | 'hasQuorum'
    | 'writable',
    RecordingRule
  >
>;

type Inputs = MemberRecords & ReplicaRecords;

/**
 * The delay of a page must not depend on the ruler's default interval, which is often a minute. Amazon's
 * managed Prometheus accepts no shorter interval than this one.
 */
export const PAGING_INTERVAL = '30s';
/** An election or a failover takes less than this time. The sidecars' own timers use the same limit. */
export const UNBROKEN = '1m';
/** If no sidecar gives evidence any more, the last evidence counts for this long. */
export const EVIDENCE_WINDOW = '10m';
export const QUORUM_LOST = 'quorum_probe_quorum_lost';
/** This state has its own page, because the usual repair of a lost quorum would discard writes. */
export const WRITES_ALONE = `quorum_probe_finding{${matchFindings('QuorumLost')}}`;
export const WRITES_BLOCKED = 'quorum_probe_writes_blocked';
const IN_QUORUM = 'quorum_probe_in_quorum';

/** Builds the rules in the order in which Prometheus must evaluate them. */
export function buildOutageRecords(settings: RuleSettings, inputs: Inputs): OutageRecords {
  const level = settings.by.join('_');
  const ensemble = formatLabels(settings);
  const inMaintenance = buildMaintenanceRecord(settings, inputs);
  const hasQuorum = buildHasQuorumRecord(settings, inputs);
  return {
    inMaintenance,
    quorumLost: {
      comment:
        'Whether the first rule of QuorumLost applies, which explains this expression. The record is absent without evidence, so its last value lets that alert outlast the sidecars.',
      record: `${level}:quorum_probe_quorum_lost:max`,
      expr: `0 * max by ${ensemble} ${selectContradiction(settings, { ...inputs, inMaintenance }, WRITES_ALONE)}\nor ${maxBy(settings, [], `${QUORUM_LOST} == 1`)}`,
    },
    writesFailing: buildWritesFailingRecord(settings),
    concurrentWriters: buildConcurrentWritersRecord(settings),
    hasQuorum,
    writable: {
      comment:
        '1 if the ensemble has a quorum and no member reports blocked writes. The sidecars send no write, so this does not prove that a write would commit. The record is absent if the scraped members are out of the quorum but cannot speak for the ensemble.',
      record: `${level}:writable:max`,
      expr: [
        `0 * ${maxBy(settings, [], `${WRITES_BLOCKED} == 1`)}`,
        `or on ${ensemble} ${hasQuorum.record}`,
        `  unless (${hasQuorum.record} == 0 and ${inMaintenance.record} unless on ${ensemble} quorum_probe_voters == 1)`,
      ].join('\n'),
    },
  };
}

/** Selects the evidence against a member's report of a lost quorum. The result is in parentheses. */
export function selectContradiction(
  settings: RuleSettings,
  { departed, inMaintenance }: Pick<MemberRecords & OutageRecords, 'departed' | 'inMaintenance'>,
  alsoSelected?: string,
): string {
  return [
    '(',
    // One or two samples may all have met the same election, so the sample before them counts too. That delays
    // the page, so it applies only if a member has long been out, or if QuorumTwoLeaders may be about to fire.
    `  (max_over_time(${IN_QUORUM}[125s]) and ${IN_QUORUM} and count_over_time(${IN_QUORUM}[75s]) < 3`,
    `      and on ${formatLabels(settings)} (max_over_time(${IN_QUORUM}[3m]) == 0 or quorum_probe_primary == 1)`,
    // The range bridges an election or a failed scrape, and is empty if scrapes are further apart.
    `    or max_over_time(${IN_QUORUM}[75s]) or ${IN_QUORUM}) == 1`,
    `  unless ${QUORUM_LOST} == 1`,
    `  ${excludeDeparted(settings, departed)}`,
    `  or ${inMaintenance.record}`,
    // vmalert needs three evaluations to compute the maintenance record for a new ensemble. The first
    // sidecar can report a lost quorum sooner, so the next lines read the ready replicas directly.
    `  or ${selectWithReadyPeers(settings, `${QUORUM_LOST} == 1`)}`,
    `    ${requireSingleSidecar(settings)}`,
    ...(alsoSelected === undefined ? [] : [`  or ${alsoSelected} == 1`]),
    ')',
  ].join('\n');
}

/**
 * Selects the ensembles that had the record at each of the last three evaluations, which is when an alert with
 * the delay `UNBROKEN` fires. On vmalert, the newest sample of a recording rule can be one evaluation old.
 * The selector without an offset then returns the same sample as the next one, so the query also counts the samples.
 */
export function selectThreeEvaluations({ record }: RecordingRule): string {
  return [
    `(${record} and ${record} offset ${PAGING_INTERVAL} and ${record} offset ${UNBROKEN}`,
    `  and count_over_time(${record}[100s]) >= 3)`,
  ].join('\n');
}

function requireSingleSidecar(settings: RuleSettings): string {
  const ensemble = formatLabels(settings);
  return `and on ${ensemble} count by ${ensemble} (up{job="${settings.job}"}) == 1`;
}

function buildMaintenanceRecord(
  settings: RuleSettings,
  { desiredReplicas, readyReplicas, up }: Inputs,
): RecordingRule {
  const ensemble = formatLabels(settings);
  return {
    comment: [
      'This record exists if the scraped members cannot speak for the ensemble:',
      '- It is being scaled to zero.',
      '- Only one pod has a sidecar, and other pods are ready.',
      '- Only one pod has had a sidecar for a day, and it reports no lost quorum, as when only its own server is stopped. That does not apply if kube-state-metrics shows no ready pod.',
    ].join('\n'),
    record: `${settings.by.join('_')}:in_maintenance:count`,
    expr: [
      `count by ${ensemble} (`,
      `  ${desiredReplicas.record} == 0`,
      `  or ${readyReplicas.record} > 1 ${requireSingleSidecar(settings)}`,
      `  or max_over_time(${up.record}[1d]) == 1 and on ${ensemble} ${QUORUM_LOST} == 0`,
      `    unless ${readyReplicas.record} == 0`,
      ')',
    ].join('\n'),
  };
}

/** Selects the reasons for which a member reports failing writes, or has just stopped doing so. */
export function selectWritesFailing(settings: RuleSettings): string {
  return maxBy(settings, ['reason'], 'quorum_probe_writes_failing');
}

function buildWritesFailingRecord(settings: RuleSettings): RecordingRule {
  const record = `${settings.by.join('_')}_reason:quorum_probe_writes_failing:max`;
  const lastValue = maxBy(settings, ['reason'], `last_over_time(${record}[${EVIDENCE_WINDOW}])`);
  return {
    comment:
      'The value is 1 for each reason for which a member reports failing writes. The series of a reason disappears if its pod is replaced, so the other lines record its end while any sidecar answers. They wait if the scrapes of that pod have just begun to fail, because those of the others may fail a moment later.',
    record,
    expr: [
      selectWritesFailing(settings),
      `or 0 * (${lastValue} == 1)`,
      `  and on ${formatLabels(settings)} ${WRITES_BLOCKED}`,
      `  unless on ${formatLabels(settings, 'reason')} (last_over_time(quorum_probe_writes_failing[125s]) == 1`,
      `    and on ${formatLabels(settings, 'pod', 'instance')} up{job="${settings.job}"} == 0)`,
    ].join('\n'),
  };
}

function buildHasQuorumRecord(
  settings: RuleSettings,
  { inQuorumMax, lostReplicas }: Inputs,
): RecordingRule {
  const ensemble = formatLabels(settings);
  const codes = ['peer-missing', ...listFindingCodes('network-fault')].join('|');
  return {
    comment:
      'Whether the ensemble has a quorum now. If no member knows its state, the value is 0 if all pods are down, or if the ensemble had a quorum within six hours and has lost members. Otherwise the record is absent.',
    record: `${settings.by.join('_')}:has_quorum:max`,
    expr: [
      // The comparison drops NaN, which is the maximum only if no member knows its state.
      `${inQuorumMax.record} >= 0`,
      `or 0 * ${lostReplicas.record}`,
      // The range also finds series whose labels have changed since, and those must not count as another ensemble.
      `or on ${ensemble} 0 * (${maxBy(settings, [], `max_over_time(${inQuorumMax.record}[6h])`)} == 1) and on ${ensemble}`,
      `  (quorum_probe_peer_linked == 0 or quorum_probe_finding{code=~"${codes}"} == 1)`,
    ].join('\n'),
  };
}
