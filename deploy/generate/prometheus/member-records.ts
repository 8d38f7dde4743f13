import type { FindingCode } from '../../../src/common/problems/findings.ts';
import { buildSidecarUpQuery, formatLabels, type RecordingRule } from './promql.ts';
import type { RuleSettings } from './settings.ts';

/** The recording rules that aggregate the members' gauges. */
export type MemberRecords = Readonly<
  Record<
    | 'departed'
    | 'up'
    | 'refusing'
    | 'inQuorumMax'
    | 'inQuorumSum'
    | 'roles'
    | 'votersMax'
    | 'majorityMax'
    | 'marginMax'
    | 'readySum'
    | 'readyCount',
    RecordingRule
  >
>;

const REFUSING_CODES: readonly FindingCode[] = [
  'server-rejects-connections',
  'client-port-loopback',
];

export function buildMemberRecords(settings: RuleSettings): MemberRecords {
  const level = settings.by.join('_');
  const ensemble = formatLabels(settings);
  const up = `up{job="${settings.job}"}`;
  const aggregate = (operation: string, metric: string, expr = metric): RecordingRule => ({
    record: `${level}:${metric}:${operation}`,
    expr: `${operation} by ${ensemble} (${expr})`,
  });
  const selectSilent = (window: string): string =>
    `${up} unless count_over_time(${up}[${window}])\n    and on ${ensemble} count_over_time(${up}[${window}]) > 1`;
  const departed = {
    comment:
      'A target has departed if it has no sample in a period in which another member has two. The periods suit scrapes every 15 and 30 seconds. Its series would otherwise count for five more minutes if the store has no staleness markers, or if the pod left while Prometheus restarted.',
    record: `${level}_instance:departed:count`,
    expr: [
      `count by ${formatLabels(settings, 'pod', 'instance')} (`,
      `  ${selectSilent('35s')}`,
      `  or ${selectSilent('1m')}`,
      ')',
    ].join('\n'),
  };
  const inQuorum = [
    'quorum_probe_in_quorum',
    'unless timestamp(quorum_probe_in_quorum) < timestamp(quorum_probe_ready)',
    excludeDeparted(settings, departed),
  ];
  return {
    departed,
    up: aggregate('sum', 'up', buildSidecarUpQuery(settings, up)),
    refusing: {
      comment: 'The members that take no new client, even if they are in a quorum.',
      record: `${level}_instance:refusing_clients:count`,
      expr: `count by ${formatLabels(settings, 'pod', 'instance')} (quorum_probe_finding{code=~"${REFUSING_CODES.join('|')}",severity!="info"} == 1)`,
    },
    inQuorumMax: {
      comment:
        '1 if any member is in a quorum. The timestamps exclude a value from an earlier scrape, which VictoriaMetrics returns in place of NaN.',
      ...aggregate('max', 'quorum_probe_in_quorum', `\n  ${inQuorum.join('\n  ')}\n`),
    },
    // `== bool 1` keeps a member in an unknown state (NaN) from turning the sum into NaN.
    inQuorumSum: aggregate('sum', 'quorum_probe_in_quorum', 'quorum_probe_in_quorum == bool 1'),
    roles: {
      record: `${level}_role:quorum_probe_member_role:sum`,
      expr: `sum by ${formatLabels(settings, 'role')} (quorum_probe_member_role)`,
    },
    votersMax: aggregate('max', 'quorum_probe_voters'),
    majorityMax: aggregate('max', 'quorum_probe_majority'),
    marginMax: aggregate('max', 'quorum_probe_quorum_margin'),
    readySum: aggregate('sum', 'quorum_probe_ready'),
    readyCount: aggregate('count', 'quorum_probe_ready'),
  };
}

/** Builds the clause that removes the series of departed targets from a query. */
export function excludeDeparted(settings: RuleSettings, { record }: RecordingRule): string {
  return `unless on ${formatLabels(settings, 'pod', 'instance')} ${record}`;
}
