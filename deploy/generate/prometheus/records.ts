import { type AvailabilityRecords, buildAvailabilityRecords } from './availability-records.ts';
import {
  getGroupingLabels,
  LEGACY_ENSEMBLE_LABEL,
  type RuleSettings,
  supportsLegacyLabel,
} from './settings.ts';
import { buildSidecarUpQuery } from './sidecar-up.ts';

/** A per-ensemble aggregate that Prometheus evaluates once for the alerts and dashboards. */
export interface RecordingRule {
  readonly record: string;
  readonly expr: string;
}

/** The recording rules. Their names follow the `level:metric:operations` convention. */
export interface RecordingRules extends AvailabilityRecords {
  readonly inQuorumMax: RecordingRule;
  readonly inQuorumSum: RecordingRule;
  readonly roles: RecordingRule;
  readonly votersMax: RecordingRule;
  readonly majorityMax: RecordingRule;
  readonly marginMax: RecordingRule;
  readonly readySum: RecordingRule;
  readonly readyCount: RecordingRule;
  readonly up: RecordingRule;
  /** The StatefulSets of each ensemble, in the label `owner_name`. */
  readonly owners: RecordingRule;
  /** The desired replicas of an ensemble that has neither a ready pod nor a scraped sidecar. */
  readonly lostReplicas: RecordingRule;
}

/** Builds the recording rules, aggregated by the configured ensemble labels. */
export function buildRecordingRules(settings: RuleSettings): RecordingRules {
  const level = settings.by.join('_');
  const by = getGroupingLabels(settings);
  const aggregate = (operation: string, metric: string, expr = metric): RecordingRule => ({
    record: `${level}:${metric}:${operation}`,
    expr: `${operation} by (${by.join(', ')}) (${expr})`,
  });
  const aggregates = {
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
      expr: `sum by (${by.join(', ')}) (${buildSidecarUpQuery(settings, `up{job="${settings.job}"}`)})`,
    },
    ...buildOutageRecords(settings),
  };
  return { ...aggregates, ...buildAvailabilityRecords(settings, aggregates) };
}

/**
 * How long an ensemble's StatefulSets are remembered after its last scrape. This time covers the
 * delay of kube-state-metrics and a restart of Prometheus. It does not run during an outage.
 */
const OWNER_RETENTION = '1h';

/**
 * Builds the recording rules that detect an outage which leaves no sidecar to report it. Prometheus
 * has no target for a pod without an address, so only kube-state-metrics can tell such an outage from
 * a removal: a StatefulSet without sidecars has ready pods, and a removed one wants no replicas.
 */
function buildOutageRecords(
  settings: RuleSettings,
): Pick<RecordingRules, 'owners' | 'lostReplicas'> {
  const level = settings.by.join('_');
  const ensemble = getGroupingLabels(settings).join(', ');
  const owner = [...settings.by.slice(0, -1), 'owner_name'].join(', ');
  const owners = `${level}_owner:quorum_probe_in_quorum:count`;
  const lostReplicas = `${level}:lost_replicas:sum`;
  const remembered = `last_over_time(${owners}[${OWNER_RETENTION}])`;
  // A scrape job without `honor_labels` moves the StatefulSet's namespace to `exported_namespace`.
  const selectByOwner = (metric: string): string =>
    `max by (${owner}) (label_replace(label_replace(${metric}, "namespace", "$1", "exported_namespace", "(.+)"), "owner_name", "$1", "statefulset", "(.+)"))`;
  const sumOverOwners = (...alternatives: readonly string[]): string =>
    `sum by (${ensemble}) ((${remembered} > bool 0) * on (${owner}) group_left () (${alternatives.map(selectByOwner).join(' or ')}))`;
  return {
    // The pods' names identify the StatefulSets, because an ensemble can have another name and can
    // span several StatefulSets.
    owners: {
      record: owners,
      expr: [
        `count by (${ensemble}, owner_name) (label_replace(quorum_probe_in_quorum, "owner_name", "$1", "pod", "(.+)-[0-9]+"))`,
        `or (${remembered} and on (${ensemble}) ${lostReplicas})`,
      ].join('\n'),
    },
    lostReplicas: {
      record: lostReplicas,
      expr: [
        // Azure's managed Prometheus keeps only the status metrics by default.
        `${sumOverOwners('kube_statefulset_replicas', 'kube_statefulset_status_replicas')} > 0`,
        `and ${sumOverOwners('kube_statefulset_status_replicas_ready')} == 0`,
        `unless on (${ensemble}) quorum_probe_in_quorum`,
      ].join('\n'),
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
