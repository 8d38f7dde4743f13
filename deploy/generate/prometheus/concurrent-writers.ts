/**
 * Counts the members whose samples prove that they accepted the same writes at the same time. Each member
 * must cover one fixed period in the past with a sample before it and a sample after it. The proof therefore
 * needs no staleness markers, and neither a failed scrape nor a third, departed writer disturbs it.
 */
import { countMembers, formatLabels, type RecordingRule } from './promql.ts';
import type { RuleSettings } from './settings.ts';

/** The period starts and ends this long before the evaluation. Both are Prometheus durations. */
interface Period {
  readonly startAgo: string;
  readonly endAgo: string;
}

/**
 * After `SENTINEL FAILOVER`, both servers accept writes for about 15 s, so the period must be longer than
 * that. With scrapes every minute, two members' samples can be 30 s apart, so it must end before that.
 */
export const FREQUENT_SAMPLES: Period = { startAgo: '1m', endAgo: '35s' };
/** Two minutes are the longest scrape interval at which a series survives one missed scrape. */
const SPARSE_SAMPLES: Period = { startAgo: '3m', endAgo: '125s' };

/** Builds a query whose result is the number of concurrent writers, for each ensemble that has several. */
export function countConcurrentWriters(settings: RuleSettings, period: Period): string {
  const ensemble = formatLabels(settings);
  const member = formatLabels(settings, 'pod', 'instance');
  const { startAgo } = period;
  const writers = countMembers(
    settings,
    selectSteady('quorum_probe_primary', period),
    `or ${selectSteady('quorum_probe_member_role{role="leader"}', period)}`,
    `  unless ignoring (role) (last_over_time(quorum_probe_primary[${startAgo}]) or min_over_time(quorum_probe_in_quorum[${startAgo}]) == 0)`,
  );
  return [
    `${writers} > 1`,
    // In a subquery, `count_values by` of Prometheus 2.42 can lose a label after the first step.
    `or max by ${ensemble} (count_values without (pod, instance) ("primary_group", max by ${member} (`,
    `  ${selectSteady('quorum_probe_primary_group', period)}`,
    '))) > 1',
  ].join('\n');
}

/** Selects the series that have had one positive value since before the period, and a sample after it. */
function selectSteady(gauge: string, { startAgo, endAgo }: Period): string {
  return [
    `last_over_time(${gauge}[${startAgo}] offset ${startAgo})`,
    `min_over_time(${gauge}[${startAgo}])`,
    `last_over_time(${gauge}[${endAgo}]) > 0`,
  ].join('\n    == ');
}

export function buildConcurrentWritersRecord(settings: RuleSettings): RecordingRule {
  return {
    comment:
      'The number of concurrent writers, if there are several. QuorumTwoLeaders explains the expression. These longer ranges let that alert fire if most scrapes fail, or if they are up to two minutes apart.',
    record: `${settings.by.join('_')}:concurrent_writers:count`,
    expr: countConcurrentWriters(settings, SPARSE_SAMPLES),
  };
}
