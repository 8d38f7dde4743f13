import { buildAvailabilityQuery, buildCoverageQuery } from './availability.ts';
import { buildChart, buildStat, buildTable, type Column, linkToRunbook } from './panels.ts';
import type { Panels } from './rows.ts';
import type { QueryScope } from './scope.ts';

/** The Grafana UID of the dashboard for a single ensemble. */
export const ENSEMBLE_DASHBOARD_UID = 'quorum-probe';

/** Builds the row that counts unhealthy ensembles and lists all ensembles. */
export function buildOverviewRow(scope: QueryScope): Panels {
  return [...buildStats(scope), ...buildTables(scope)];
}

function buildStats({ selectRecorded, records, selectTarget, settings }: QueryScope): Panels {
  const { inQuorumMax, marginMax, votersMax, readyCount, readySum, up, roles } = records;
  const countRole = (role: string): string =>
    `sum by (${settings.by.join(', ')}) (${selectRecorded(roles, `role=~"${role}"`)})`;
  // A count is 0 only if some ensemble is scraped. Otherwise it is unknown.
  const zero = `0 * count(${selectRecorded(inQuorumMax)})`;
  const buildCount = (
    title: string,
    description: string,
    expr: string,
  ): ReturnType<typeof buildStat> =>
    buildStat({ title, description, columns: 3, queries: [{ expr, legend: '' }] }, { upTo: 0 });
  return [
    buildStat(
      {
        title: 'Ensembles',
        description: 'Ensembles that have at least one probe.',
        columns: 6,
        queries: [{ expr: `count(${selectRecorded(inQuorumMax)})`, legend: '' }],
      },
      { from: 1 },
    ),
    buildCount(
      'Without a quorum',
      'Ensembles in which no scraped member is in a quorum, or whose pods are all down.',
      `count(${selectRecorded(records.hasQuorum)} == 0) or ${zero}`,
    ),
    buildCount(
      'Writes failing',
      'Ensembles that have no quorum, or in which a server reports blocked writes.',
      `count(${selectRecorded(records.writable)} == 0) or ${zero}`,
    ),
    buildCount(
      'Without a leader',
      'Ensembles in which no scraped member is the leader. Only systems with a visible leader count.',
      `count(${countRole('leader')} == 0 and ${countRole('member|standalone')} == 0) or ${zero}`,
    ),
    buildCount(
      'No failure tolerance',
      'Ensembles of three or more voters that lose their quorum if one more voter fails.',
      `count(${selectRecorded(marginMax)} == 0 and ${selectRecorded(votersMax)} >= 3) or ${zero}`,
    ),
    buildCount(
      'Not ready',
      'Pods that the probe reports as not ready.',
      `sum(${selectRecorded(readyCount)}) - sum(${selectRecorded(readySum)})`,
    ),
    buildCount(
      'Probes down',
      'Probes that Prometheus has discovered but cannot scrape.',
      `count(${selectTarget('up')}) - sum(${selectRecorded(up)})`,
    ),
  ];
}

function buildTables(scope: QueryScope): Panels {
  const { selectRecorded, records, settings } = scope;
  const { by, runbookUrl } = settings;
  const each = (metric: string): { expr: string; legend: string } => ({
    expr: `max by (${by.join(', ')}) (${metric})`,
    legend: '',
  });
  const chosen = by.slice(0, -1).map((label) => `${label}=~"$${label}"`);
  const firing = ['alertname=~"Quorum.+"', 'alertstate="firing"', ...chosen].join(',');
  return [
    buildTable(
      {
        title: 'Each ensemble',
        description:
          'The current state of each ensemble, the share of the observed time in which it had a quorum and no server reported blocked writes, and the share of the selected period that was observed. Click a name to open its dashboard.',
        columns: 14,
        queries: [
          each(
            `${selectRecorded(records.inQuorumSum)} or 0 * ${selectRecorded(records.lostReplicas)}`,
          ),
          each(selectRecorded(records.votersMax)),
          each(selectRecorded(records.marginMax)),
          each(selectRecorded(records.readySum)),
          each(selectRecorded(records.up)),
          each(buildAvailabilityQuery(scope)),
          each(buildCoverageQuery(scope)),
        ],
      },
      [
        ...by.map((label): Column => buildLabelColumn(label, by)),
        { field: 'Value #A', heading: 'In quorum' },
        { field: 'Value #B', heading: 'Voters' },
        { field: 'Value #C', heading: 'Margin' },
        { field: 'Value #D', heading: 'Ready' },
        { field: 'Value #E', heading: 'Probes' },
        { field: 'Value #F', heading: 'Availability', unit: 'percentunit' },
        { field: 'Value #G', heading: 'Observed', unit: 'percentunit' },
      ],
    ),
    buildTable(
      {
        title: 'Firing alerts',
        description:
          'The quorum-probe alerts that are firing. "quorum-probe explain ALERT" prints the remedy.',
        columns: 10,
        queries: [{ expr: `ALERTS{${firing}}`, legend: '' }],
      },
      [
        {
          field: 'alertname',
          heading: 'Alert',
          ...linkToRunbook(runbookUrl, 'alerts'),
        },
        { field: 'severity', heading: 'Severity' },
        { field: 'reason', heading: 'Reason' },
        ...by.map((label): Column => ({ field: label, heading: formatHeading(label) })),
        { field: 'pod', heading: 'Member' },
      ],
    ),
  ];
}

function formatHeading(label: string): string {
  return `${label.charAt(0).toUpperCase()}${label.slice(1)}`;
}

/** Builds the table column for a label. The ensemble's name links to its dashboard. */
function buildLabelColumn(label: string, by: readonly string[]): Column {
  const heading = formatHeading(label);
  if (label !== by.at(-1)) return { field: label, heading };
  const variables = by.map(
    (each) => `var-${each}=\${__data.fields.${formatHeading(each)}:percentencode}`,
  );
  const url = `/d/${ENSEMBLE_DASHBOARD_UID}?${[`\${datasource:queryparam}`, ...variables].join('&')}`;
  return { field: label, heading, link: { title: 'Open the dashboard', url } };
}

/** Builds the row that shows the resource usage of all probes. */
export function buildFleetProbeRow({ select, selectTarget }: QueryScope): Panels {
  const spread = (metric: string): { expr: string; legend: string }[] => [
    { expr: `max(${metric})`, legend: 'maximum' },
    { expr: `quantile(0.5, ${metric})`, legend: 'median' },
  ];
  return [
    buildChart({
      title: 'Memory of the probes',
      description: 'Resident memory of a probe’s process.',
      columns: 8,
      unit: 'bytes',
      queries: spread(selectTarget('process_resident_memory_bytes')),
    }),
    buildChart({
      title: 'CPU of the probes',
      description: 'Share of one core that a probe uses.',
      columns: 8,
      unit: 'percentunit',
      queries: spread(`rate(${selectTarget('process_cpu_seconds_total')}[$__rate_interval])`),
    }),
    buildChart({
      title: 'Scan duration',
      description: 'Time that the last scan took; it grows with the node’s sockets.',
      columns: 8,
      unit: 's',
      queries: spread(select('scan_duration_seconds')),
    }),
  ];
}
