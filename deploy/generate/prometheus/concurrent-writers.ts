/**
 * Counts the members whose samples prove that they accepted the same writes at the same time. Each member
 * must cover one fixed period in the past with a sample before it and a sample after it. The proof therefore
 * needs no staleness markers, and neither a failed scrape nor a third, departed writer disturbs it.
 * The two samples prove nothing if the member was away between them.
 */
import { countMembers, formatLabels, type RecordingRule } from './promql.ts';
import type { RuleSettings } from './settings.ts';

/** The period starts and ends this long before the evaluation. */
interface Period {
  readonly startAgoSeconds: number;
  readonly endAgoSeconds: number;
}

/**
 * After `SENTINEL FAILOVER`, both servers accept writes for about 15 s, so the period must be longer than
 * that. With scrapes every minute, two members' samples can be 30 s apart, so it must end before that.
 */
export const FREQUENT_SAMPLES: Period = { startAgoSeconds: 60, endAgoSeconds: 35 };
/** Two minutes are the longest scrape interval at which a series survives one missed scrape. */
const SPARSE_SAMPLES: Period = { startAgoSeconds: 180, endAgoSeconds: 125 };

/** Builds a query whose result is the number of concurrent writers, for each ensemble that has several. */
export function countConcurrentWriters(settings: RuleSettings, period: Period): string {
  const ensemble = formatLabels(settings);
  const member = formatLabels(settings, 'pod', 'instance');
  const away = selectAway(settings, period);
  const writers = countMembers(
    settings,
    selectSteady('quorum_probe_primary', period),
    `unless ${away}`,
  );
  return [
    `${writers} > 1`,
    // In a subquery, `count_values by` of Prometheus 2.42 can lose a label after the first step.
    `or max by ${ensemble} (count_values without (pod, instance) ("primary_group", max by ${member} (`,
    `  ${selectSteady('quorum_probe_primary_group', period)}`,
    `  unless ${away}`,
    '))) > 1',
  ].join('\n');
}

/** Selects the series that have had one positive value since before the period, and a sample after it. */
function selectSteady(gauge: string, period: Period): string {
  const startAgo = formatDuration(period.startAgoSeconds);
  const endAgo = formatDuration(period.endAgoSeconds);
  return [
    `last_over_time(${gauge}[${startAgo}] offset ${startAgo})`,
    `min_over_time(${gauge}[${startAgo}])`,
    `last_over_time(${gauge}[${endAgo}]) > 0`,
  ].join('\n    == ');
}

/**
 * Selects the targets that answered no scrape of the period, or whose sidecar has restarted since the sample
 * before it. A Redis master that returns after a reboot is a primary until Sentinel demotes it seconds later,
 * and a fixed target joins those samples to the ones from before the reboot.
 */
function selectAway({ job }: RuleSettings, period: Period): string {
  const startAgo = formatDuration(period.startAgoSeconds);
  const endAgo = formatDuration(period.endAgoSeconds);
  const length = formatDuration(period.startAgoSeconds - period.endAgoSeconds);
  const up = `up{job="${job}"}`;
  const startTime = `process_start_time_seconds{job="${job}"}`;
  return [
    // If the period falls between two scrapes, the earlier one decides.
    `((max_over_time(${up}[${length}] offset ${endAgo}) or ${up} offset ${endAgo}) == 0`,
    // A quick reboot fails no scrape, and a target that leaves service discovery has none.
    `    or last_over_time(${startTime}[${startAgo}] offset ${startAgo}) != last_over_time(${startTime}[${startAgo}]))`,
  ].join('\n');
}

function formatDuration(seconds: number): string {
  return seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`;
}

export function buildConcurrentWritersRecord(settings: RuleSettings): RecordingRule {
  return {
    comment:
      'The number of concurrent writers, if there are several. QuorumTwoLeaders explains the expression. These longer ranges let that alert fire if most scrapes fail, or if they are up to two minutes apart.',
    record: `${settings.by.join('_')}:concurrent_writers:count`,
    expr: countConcurrentWriters(settings, SPARSE_SAMPLES),
  };
}
