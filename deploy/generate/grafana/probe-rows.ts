import { buildChart, buildTimeline } from './panels.ts';
import type { Panels } from './rows.ts';
import type { QueryScope } from './scope.ts';
import { VERDICTS } from './states.ts';

/** Builds the row that shows leader changes and each member's verdict over time. */
export function buildTransitionRow({ select }: QueryScope): Panels {
  const verdict = VERDICTS.map(
    ({ value, text }) => `sum by (pod) (${select('verdict', `verdict="${text}"`)}) * ${value}`,
  ).join(' + ');
  return [
    buildChart({
      title: 'Changes of leader',
      description:
        'How often each member gained or lost leadership in the last 15 minutes, and how often it left the quorum. Only the second number includes the elections between two scrapes.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (changes(${select('member_role', 'role="leader"')}[15m]))`,
          legend: '{{pod}}',
        },
        {
          expr: `round(max by (pod) (increase(${select('quorum_losses_total')}[15m])))`,
          legend: '{{pod}} left the quorum',
        },
      ],
    }),
    buildTimeline(
      {
        title: 'Verdict',
        description: 'The probe’s summary for each member.',
        columns: 12,
        queries: [{ expr: verdict, legend: '{{pod}}' }],
      },
      VERDICTS,
    ),
  ];
}

/** Builds the row for optional sources. Its panels are empty without `--ask` or `--certificate`. */
export function buildOptionalSourcesRow({ select }: QueryScope): Panels {
  return [
    buildTimeline(
      {
        title: 'Responses from peer probes',
        description: 'Whether each peer’s probe responds to this probe (--ask peers).',
        columns: 12,
        queries: [
          {
            expr: `max by (pod, peer) (${select('peer_probe_up')})`,
            legend: '{{pod}} to {{peer}}',
          },
        ],
      },
      RESPONSE_STATES,
    ),
    buildTimeline(
      {
        title: 'Responses from server and proxy',
        description: 'Whether the server (--ask server) and the mesh proxy (--ask envoy) respond.',
        columns: 12,
        queries: [
          { expr: `max by (pod) (${select('server_answers')})`, legend: '{{pod}} server' },
          { expr: `max by (pod) (${select('proxy_answers')})`, legend: '{{pod}} proxy' },
        ],
      },
      RESPONSE_STATES,
    ),
    buildTimeline(
      {
        title: 'Server status',
        description: 'Whether each server reports that it is serving (--ask server).',
        columns: 12,
        queries: [{ expr: `max by (pod) (${select('server_serving')})`, legend: '{{pod}}' }],
      },
      [
        { value: 0, text: 'not serving', color: 'red' },
        { value: 1, text: 'serving', color: 'green' },
      ],
    ),
    buildTimeline(
      {
        title: 'Commits',
        description:
          'Commits are stalled if requests are waiting while the server commits nothing (--ask server).',
        columns: 12,
        queries: [{ expr: `max by (pod) (${select('commits_stalled')})`, legend: '{{pod}}' }],
      },
      [
        { value: 0, text: 'not stalled', color: 'green' },
        { value: 1, text: 'stalled', color: 'red' },
      ],
    ),
    buildChart({
      title: 'Time until a certificate expires',
      description:
        'The remaining validity of the certificate in --certificate. A negative value means that it has expired.',
      columns: 24,
      unit: 's',
      queries: [
        {
          expr: `max by (pod) (${select('certificate_not_after_timestamp_seconds')}) - time()`,
          legend: '{{pod}}',
        },
      ],
    }),
  ];
}

const RESPONSE_STATES = [
  { value: 0, text: 'no response', color: 'red' },
  { value: 1, text: 'responding', color: 'green' },
];

/** Builds the row that shows the probes' scans, errors and resource usage. */
export function buildProbeRow(scope: QueryScope): Panels {
  return [...buildScanPanels(scope), ...buildResourcePanels(scope)];
}

function buildScanPanels({ select }: QueryScope): Panels {
  return [
    buildChart({
      title: 'Scan duration',
      description:
        'Time to read the socket table. It grows with the number of sockets on the node.',
      columns: 8,
      unit: 's',
      queries: [{ expr: `max by (pod) (${select('scan_duration_seconds')})`, legend: '{{pod}}' }],
    }),
    buildChart({
      title: 'Scans by reason',
      description: 'Per second, over all members.',
      columns: 8,
      queries: [
        {
          expr: `sum by (reason) (rate(${select('scans_total')}[$__rate_interval]))`,
          legend: '{{reason}}',
        },
      ],
    }),
    buildChart({
      title: 'Age of the last scan',
      description:
        'If the last scan is more than a minute old, the probe’s metrics are out of date.',
      columns: 8,
      unit: 's',
      queries: [
        {
          expr: `time() - max by (pod) (${select('last_scan_timestamp_seconds')})`,
          legend: '{{pod}}',
        },
      ],
    }),
  ];
}

function buildResourcePanels({ select, selectTarget }: QueryScope): Panels {
  const errors = select('scan_errors_total');
  return [
    buildChart({
      title: 'Memory of the probes',
      description: 'Resident memory of each probe’s process.',
      columns: 8,
      unit: 'bytes',
      queries: [
        {
          expr: `max by (pod) (${selectTarget('process_resident_memory_bytes')})`,
          legend: '{{pod}}',
        },
      ],
    }),
    buildChart({
      title: 'CPU of the probes',
      description: 'Share of one core that each probe uses for scans and HTTP requests.',
      columns: 8,
      unit: 'percentunit',
      queries: [
        {
          expr: `sum by (pod) (rate(${selectTarget('process_cpu_seconds_total')}[$__rate_interval]))`,
          legend: '{{pod}}',
        },
      ],
    }),
    buildChart({
      title: 'Errors of the probes',
      description:
        'Errors of all probes in the last 10 minutes. names-failed counts failed DNS lookups.',
      columns: 8,
      queries: [
        {
          // A series begins with its first error, which increase() would miss.
          expr: `sum by (reason) ((${errors} unless last_over_time(${errors}[10m] offset 10m)) or increase(${errors}[10m]))`,
          legend: '{{reason}}',
        },
      ],
    }),
  ];
}
