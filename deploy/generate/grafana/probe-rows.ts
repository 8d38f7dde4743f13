import { chart, timeline } from './panels.ts';
import type { Panels } from './rows.ts';
import type { Scope } from './scope.ts';
import { VERDICTS } from './states.ts';

/** Builds the row that shows leader changes and each member's verdict over time. */
export function transitionRow({ of }: Scope): Panels {
  const verdict = VERDICTS.map(
    ({ value, text }) => `sum by (pod) (${of('verdict', `verdict="${text}"`)}) * ${value}`,
  ).join(' + ');
  return [
    chart({
      title: 'Changes of leader',
      description: 'How often each member gained or lost leadership in the last 15 minutes.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (changes(${of('member_role', 'role="leader"')}[15m]))`,
          legend: '{{pod}}',
        },
      ],
    }),
    timeline(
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
export function askedRow({ of }: Scope): Panels {
  return [
    timeline(
      {
        title: 'Responses from peer probes',
        description: 'Whether each peer’s probe responds to this probe (--ask peers).',
        columns: 12,
        queries: [
          { expr: `max by (pod, peer) (${of('peer_probe_up')})`, legend: '{{pod}} to {{peer}}' },
        ],
      },
      ANSWERS,
    ),
    timeline(
      {
        title: 'Responses from server and proxy',
        description: 'Whether the server (--ask server) and the mesh proxy (--ask envoy) respond.',
        columns: 12,
        queries: [
          { expr: `max by (pod) (${of('server_answers')})`, legend: '{{pod}} server' },
          { expr: `max by (pod) (${of('proxy_answers')})`, legend: '{{pod}} proxy' },
        ],
      },
      ANSWERS,
    ),
    chart({
      title: 'Time until a certificate expires',
      description:
        'The remaining validity of the certificate in --certificate. A negative value means that it has expired.',
      columns: 24,
      unit: 's',
      queries: [
        {
          expr: `max by (pod) (${of('certificate_not_after_timestamp_seconds')}) - time()`,
          legend: '{{pod}}',
        },
      ],
    }),
  ];
}

const ANSWERS = [
  { value: 0, text: 'no response', color: 'red' },
  { value: 1, text: 'responding', color: 'green' },
];

/** Builds the row that shows the probes' scans, errors and resource usage. */
export function probeRow(scope: Scope): Panels {
  return [...scans(scope), ...costs(scope)];
}

function scans({ of }: Scope): Panels {
  return [
    chart({
      title: 'Scan duration',
      description: 'Time to read the socket table. It grows with the number of sockets on the node.',
      columns: 8,
      unit: 's',
      queries: [{ expr: `max by (pod) (${of('scan_duration_seconds')})`, legend: '{{pod}}' }],
    }),
    chart({
      title: 'Scans by reason',
      description: 'Per second, over all members.',
      columns: 8,
      queries: [
        {
          expr: `sum by (reason) (rate(${of('scans_total')}[$__rate_interval]))`,
          legend: '{{reason}}',
        },
      ],
    }),
    chart({
      title: 'Age of the last scan',
      description: 'If the last scan is more than a minute old, the probe’s metrics are out of date.',
      columns: 8,
      unit: 's',
      queries: [
        {
          expr: `time() - max by (pod) (${of('last_scan_timestamp_seconds')})`,
          legend: '{{pod}}',
        },
      ],
    }),
  ];
}

function costs({ of, ofTarget }: Scope): Panels {
  return [
    chart({
      title: 'Memory of the probes',
      description: 'Resident memory of each probe’s process.',
      columns: 8,
      unit: 'bytes',
      queries: [
        { expr: `max by (pod) (${ofTarget('process_resident_memory_bytes')})`, legend: '{{pod}}' },
      ],
    }),
    chart({
      title: 'CPU of the probes',
      description: 'Share of one core that each probe uses for scans and HTTP requests.',
      columns: 8,
      unit: 'percentunit',
      queries: [
        {
          expr: `sum by (pod) (rate(${ofTarget('process_cpu_seconds_total')}[$__rate_interval]))`,
          legend: '{{pod}}',
        },
      ],
    }),
    chart({
      title: 'Errors of the probes',
      description: 'Errors of all probes in the last 10 minutes. names-failed counts failed DNS lookups.',
      columns: 8,
      queries: [
        {
          expr: `sum by (reason) (increase(${of('scan_errors_total')}[10m]))`,
          legend: '{{reason}}',
        },
      ],
    }),
  ];
}
