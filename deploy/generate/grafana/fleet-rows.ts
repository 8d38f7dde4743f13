import { type Column, chart, figure, list } from './panels.ts';
import type { Panels } from './rows.ts';
import type { Scope } from './scope.ts';

/** The Grafana UID of the dashboard for a single ensemble. */
export const ENSEMBLE_UID = 'quorum-probe';

/** Builds the row that counts unhealthy ensembles and lists all ensembles. */
export function overviewRow(scope: Scope): Panels {
  return [...figures(scope), ...tables(scope)];
}

function figures({ recorded, records, ofTarget, settings }: Scope): Panels {
  const { inQuorumMax, marginMax, votersMax, readyCount, readySum, up, roles } = records;
  const having = (role: string): string =>
    `sum by (${settings.by.join(', ')}) (${recorded(roles, `role=~"${role}"`)})`;
  const counted = (title: string, description: string, expr: string): ReturnType<typeof figure> =>
    figure({ title, description, columns: 4, queries: [{ expr, legend: '' }] }, { upTo: 0 });
  return [
    figure(
      {
        title: 'Ensembles',
        description: 'Ensembles that have at least one probe.',
        columns: 4,
        queries: [{ expr: `count(${recorded(inQuorumMax)})`, legend: '' }],
      },
      { from: 1 },
    ),
    counted(
      'Without a quorum',
      'Ensembles in which no scraped member is in a quorum.',
      `count(${recorded(inQuorumMax)} == 0) or vector(0)`,
    ),
    counted(
      'Without a leader',
      'Ensembles in which no scraped member is the leader. Only systems with a visible leader count.',
      `count(${having('leader')} == 0 and ${having('member|standalone')} == 0) or vector(0)`,
    ),
    counted(
      'No failure tolerance',
      'Ensembles of three or more voters that lose their quorum if one more voter fails.',
      `count(${recorded(marginMax)} == 0 and ${recorded(votersMax)} >= 3) or vector(0)`,
    ),
    counted(
      'Not ready',
      'Pods that the probe reports as not ready.',
      `sum(${recorded(readyCount)}) - sum(${recorded(readySum)})`,
    ),
    counted(
      'Probes down',
      'Probes that Prometheus has discovered but cannot scrape.',
      `count(${ofTarget('up')}) - sum(${recorded(up)})`,
    ),
  ];
}

function tables({ recorded, records, settings }: Scope): Panels {
  const { by, runbookUrl } = settings;
  const each = (metric: string): { expr: string; legend: string } => ({
    expr: `max by (${by.join(', ')}) (${metric})`,
    legend: '',
  });
  const chosen = by.slice(0, -1).map((label) => `${label}=~"$${label}"`);
  const firing = ['alertname=~"Quorum.+"', 'alertstate="firing"', ...chosen].join(',');
  return [
    list(
      {
        title: 'Each ensemble',
        description: 'The current state of each ensemble. Click a name to open its dashboard.',
        columns: 14,
        queries: [
          each(recorded(records.inQuorumSum)),
          each(recorded(records.votersMax)),
          each(recorded(records.marginMax)),
          each(recorded(records.readySum)),
          each(recorded(records.up)),
        ],
      },
      [
        ...by.map((label): Column => named(label, by)),
        { field: 'Value #A', heading: 'In quorum' },
        { field: 'Value #B', heading: 'Voters' },
        { field: 'Value #C', heading: 'Margin' },
        { field: 'Value #D', heading: 'Ready' },
        { field: 'Value #E', heading: 'Probes' },
      ],
    ),
    list(
      {
        title: 'Firing alerts',
        description: 'The quorum-probe alerts that are firing. The runbook has a section for each.',
        columns: 10,
        queries: [{ expr: `ALERTS{${firing}}`, legend: '' }],
      },
      [
        {
          field: 'alertname',
          heading: 'Alert',
          link: { title: 'Open the runbook', url: `${runbookUrl}#alerts` },
        },
        { field: 'severity', heading: 'Severity' },
        ...by.map((label): Column => ({ field: label, heading: headingOf(label) })),
        { field: 'pod', heading: 'Member' },
      ],
    ),
  ];
}

function headingOf(label: string): string {
  return `${label.charAt(0).toUpperCase()}${label.slice(1)}`;
}

/** Builds the table column for a label. The ensemble's name links to its dashboard. */
function named(label: string, by: readonly string[]): Column {
  const heading = headingOf(label);
  if (label !== by.at(-1)) return { field: label, heading };
  const variables = by.map(
    (each) => `var-${each}=\${__data.fields.${headingOf(each)}:percentencode}`,
  );
  const url = `/d/${ENSEMBLE_UID}?${[`\${datasource:queryparam}`, ...variables].join('&')}`;
  return { field: label, heading, link: { title: 'Open the dashboard', url } };
}

/** Builds the row that shows the resource usage of all probes. */
export function fleetProbeRow({ of, ofTarget }: Scope): Panels {
  const spread = (metric: string): { expr: string; legend: string }[] => [
    { expr: `max(${metric})`, legend: 'maximum' },
    { expr: `quantile(0.5, ${metric})`, legend: 'median' },
  ];
  return [
    chart({
      title: 'Memory of the probes',
      description: 'Resident memory of a probe’s process.',
      columns: 8,
      unit: 'bytes',
      queries: spread(ofTarget('process_resident_memory_bytes')),
    }),
    chart({
      title: 'CPU of the probes',
      description: 'Share of one core that a probe uses.',
      columns: 8,
      unit: 'percentunit',
      queries: spread(`rate(${ofTarget('process_cpu_seconds_total')}[$__rate_interval])`),
    }),
    chart({
      title: 'Scan duration',
      description: 'Time that the last scan took; it grows with the node’s sockets.',
      columns: 8,
      unit: 's',
      queries: spread(of('scan_duration_seconds')),
    }),
  ];
}
