import {
  getGroupingLabels,
  LEGACY_ENSEMBLE_LABEL,
  type RuleSettings,
  supportsLegacyLabel,
} from './settings.ts';

/** A per-ensemble aggregate that Prometheus evaluates once for the alerts and dashboards. */
export interface RecordingRule {
  readonly record: string;
  readonly expr: string;
}

/** The recording rules. Their names follow the `level:metric:operations` convention. */
export interface RecordingRules {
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

/** Builds the recording rules, aggregated by the configured ensemble labels. */
export function buildRecordingRules(settings: RuleSettings): RecordingRules {
  const level = settings.by.join('_');
  const by = getGroupingLabels(settings);
  const aggregate = (operation: string, metric: string, expr = metric): RecordingRule => ({
    record: `${level}:${metric}:${operation}`,
    expr: `${operation} by (${by.join(', ')}) (${expr})`,
  });
  return {
    inQuorumMax: aggregate('max', 'quorum_probe_in_quorum'),
    // `== bool 1` keeps a member in an unknown state (NaN) from turning the sum into NaN.
    inQuorumSum: {
      record: `${level}:quorum_probe_in_quorum:sum`,
      expr: `sum by (${by.join(', ')}) (quorum_probe_in_quorum == bool 1)`,
    },
    roles: {
      record: `${level}_role:quorum_probe_member_role:sum`,
      expr: `sum by (${[...by, 'role'].join(', ')}) (quorum_probe_member_role)`,
    },
    // Probes of the first release export this value as `quorum_probe_members`.
    votersMax: aggregate(
      'max',
      'quorum_probe_voters',
      'quorum_probe_voters or quorum_probe_members',
    ),
    majorityMax: aggregate('max', 'quorum_probe_majority'),
    marginMax: aggregate('max', 'quorum_probe_quorum_margin'),
    readySum: aggregate('sum', 'quorum_probe_ready'),
    readyCount: aggregate('count', 'quorum_probe_ready'),
    up: {
      record: `${level}:up:sum`,
      expr: `sum by (${by.join(', ')}) (up{job="${settings.job}"})`,
    },
  };
}

/**
 * Builds the deprecated recording rules, which users' own dashboards and alerts may still query.
 */
export function buildLegacyRecordingRules(settings: RuleSettings): readonly RecordingRule[] {
  if (!supportsLegacyLabel(settings)) return [];
  const record = (operation: string, metric: string, matcher = ''): RecordingRule => ({
    record: `${LEGACY_ENSEMBLE_LABEL}:${metric}:${operation}`,
    expr: `${operation} by (namespace, ${LEGACY_ENSEMBLE_LABEL}) (${metric}{${LEGACY_ENSEMBLE_LABEL}!=""${matcher}})`,
  });
  return [
    record('max', 'quorum_probe_in_quorum'),
    {
      ...record('sum', 'quorum_probe_member_role', ',role="leader"'),
      record: `${LEGACY_ENSEMBLE_LABEL}:quorum_probe_leaders:sum`,
    },
    record('max', 'quorum_probe_members'),
    record('max', 'quorum_probe_majority'),
    record('max', 'quorum_probe_quorum_margin'),
  ];
}
