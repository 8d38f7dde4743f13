import { FORMER_LABEL, groupingOf, hasFormerLabel, type RuleSettings } from './settings.ts';

/** A figure of a whole ensemble, evaluated once and used by alerts and dashboard. */
export interface RecordingRule {
  readonly record: string;
  readonly expr: string;
}

/** The recording rules by what they record, each name as `level:metric:operations`. */
export interface Records {
  readonly inQuorumMax: RecordingRule;
  readonly inQuorumSum: RecordingRule;
  readonly roles: RecordingRule;
  readonly votersMax: RecordingRule;
  readonly majorityMax: RecordingRule;
  readonly marginMax: RecordingRule;
  readonly readySum: RecordingRule;
  readonly readyCount: RecordingRule;
  readonly up: RecordingRule;
}

/** The recording rules over the labels of these settings. */
export function recordsOf(settings: RuleSettings): Records {
  const level = settings.by.join('_');
  const by = groupingOf(settings);
  const over = (operation: string, metric: string, expr = metric): RecordingRule => ({
    record: `${level}:${metric}:${operation}`,
    expr: `${operation} by (${by.join(', ')}) (${expr})`,
  });
  return {
    inQuorumMax: over('max', 'quorum_probe_in_quorum'),
    // A member that cannot be judged (NaN) must not spoil the sum of the others.
    inQuorumSum: {
      record: `${level}:quorum_probe_in_quorum:sum`,
      expr: `sum by (${by.join(', ')}) (quorum_probe_in_quorum == bool 1)`,
    },
    roles: {
      record: `${level}_role:quorum_probe_member_role:sum`,
      expr: `sum by (${[...by, 'role'].join(', ')}) (quorum_probe_member_role)`,
    },
    // Probes of the first release call it "members".
    votersMax: over('max', 'quorum_probe_voters', 'quorum_probe_voters or quorum_probe_members'),
    majorityMax: over('max', 'quorum_probe_majority'),
    marginMax: over('max', 'quorum_probe_quorum_margin'),
    readySum: over('sum', 'quorum_probe_ready'),
    readyCount: over('count', 'quorum_probe_ready'),
    up: {
      record: `${level}:up:sum`,
      expr: `sum by (${by.join(', ')}) (up{job="${settings.job}"})`,
    },
  };
}

/** What the first release recorded, for the dashboards and alerts that users made of it. */
export function formerRecordsOf(settings: RuleSettings): readonly RecordingRule[] {
  if (!hasFormerLabel(settings)) return [];
  const record = (operation: string, metric: string, matcher = ''): RecordingRule => ({
    record: `${FORMER_LABEL}:${metric}:${operation}`,
    expr: `${operation} by (namespace, ${FORMER_LABEL}) (${metric}{${FORMER_LABEL}!=""${matcher}})`,
  });
  return [
    record('max', 'quorum_probe_in_quorum'),
    {
      ...record('sum', 'quorum_probe_member_role', ',role="leader"'),
      record: `${FORMER_LABEL}:quorum_probe_leaders:sum`,
    },
    record('max', 'quorum_probe_members'),
    record('max', 'quorum_probe_majority'),
    record('max', 'quorum_probe_quorum_margin'),
  ];
}
