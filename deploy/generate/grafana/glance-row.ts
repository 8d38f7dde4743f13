import { figure, list, timeline } from './panels.ts';
import type { Panels } from './rows.ts';
import type { Scope } from './scope.ts';
import { READY, ROLES } from './states.ts';

/** Builds the row that summarizes an ensemble: vote counts, roles, readiness and findings. */
export function glanceRow(scope: Scope): Panels {
  return [...figures(scope), ...timelines(scope), ...tables(scope)];
}

function figures({ recorded, records }: Scope): Panels {
  const columns = 4;
  const { inQuorumSum, majorityMax, votersMax, marginMax, readySum, up } = records;
  return [
    figure(
      {
        title: 'In quorum',
        description: 'Members that are in a quorum according to their own probes.',
        columns,
        queries: [{ expr: recorded(inQuorumSum), legend: 'members' }],
      },
      { from: 1 },
    ),
    figure(
      {
        title: 'Majority',
        description: 'Voters needed for a quorum.',
        columns,
        queries: [{ expr: recorded(majorityMax), legend: 'voters' }],
      },
      { from: 0 },
    ),
    figure(
      {
        title: 'Voters',
        description: 'The number of voters in the ensemble.',
        columns,
        queries: [{ expr: recorded(votersMax), legend: 'voters' }],
      },
      { from: 0 },
    ),
    figure(
      {
        title: 'Margin',
        description: 'How many more voters can fail before the quorum is lost.',
        columns,
        queries: [{ expr: recorded(marginMax), legend: 'voters' }],
      },
      { from: 1 },
    ),
    figure(
      {
        title: 'Ready',
        description: 'Pods that the probe reports as ready.',
        columns,
        queries: [{ expr: recorded(readySum), legend: 'pods' }],
      },
      { from: 1 },
    ),
    figure(
      {
        title: 'Probes',
        description: 'Probes that Prometheus reaches.',
        columns,
        queries: [{ expr: recorded(up), legend: 'probes' }],
      },
      { from: 1 },
    ),
  ];
}

function timelines({ of }: Scope): Panels {
  const role = ROLES.map(
    ({ value, text }) => `sum by (pod) (${of('member_role', `role="${text}"`)}) * ${value}`,
  ).join(' + ');
  return [
    timeline(
      {
        title: 'Role',
        description: 'The role of each member. A learner is a follower or an observer.',
        columns: 12,
        queries: [{ expr: role, legend: '{{pod}}' }],
      },
      ROLES,
    ),
    timeline(
      {
        title: 'Readiness',
        description: 'A member becomes unready immediately, and becomes ready again once its quorum is stable.',
        columns: 12,
        queries: [{ expr: `max by (pod) (${of('ready')})`, legend: '{{pod}}' }],
      },
      READY,
    ),
  ];
}

function tables({ of, ofTarget, settings }: Scope): Panels {
  const each = (metric: string): string => `max by (pod, instance) (${metric})`;
  return [
    list(
      {
        title: 'Findings',
        description:
          'Active critical and warning findings. Click a finding to open its runbook section.',
        columns: 8,
        queries: [{ expr: `${of('finding', 'severity!="info"')} == 1`, legend: '' }],
      },
      [
        { field: 'pod', heading: 'Member' },
        { field: 'severity', heading: 'Severity' },
        {
          field: 'code',
          heading: 'Finding',
          link: {
            title: 'Open the runbook',
            url: `${settings.runbookUrl}#\${__data.fields.Finding}`,
          },
        },
      ],
    ),
    list(
      {
        title: 'Checks that warn or fail',
        description: 'Checks that currently warn or fail. Checks with an unknown result are omitted.',
        columns: 8,
        queries: [{ expr: `${of('check', 'status=~"warn|fail"')} == 1`, legend: '' }],
      },
      [
        { field: 'pod', heading: 'Member' },
        { field: 'check', heading: 'Check' },
        { field: 'status', heading: 'Status' },
      ],
    ),
    list(
      {
        title: 'Members',
        description: 'The scraped pods. Click a pod to open its status page.',
        columns: 8,
        queries: [
          { expr: each(ofTarget('up')), legend: '' },
          { expr: each(of('ready')), legend: '' },
        ],
      },
      [
        { field: 'pod', heading: 'Member', link: pageLink(settings.pageUrl, settings.by) },
        { field: 'instance', heading: 'Address' },
        { field: 'Value #A', heading: 'Probe', states: PROBE },
        { field: 'Value #B', heading: 'Readiness', states: READY },
      ],
    ),
  ];
}

const PROBE = [
  { value: 0, text: 'down', color: 'red' },
  { value: 1, text: 'scraped', color: 'green' },
];

/**
 * Builds the link to a status page. Grafana fills it in from the table row and the dashboard
 * variables.
 */
function pageLink(pageUrl: string, by: readonly string[]): { title: string; url: string } {
  const url = by
    .reduce((all, label) => all.replaceAll(`{${label}}`, `\${${label}}`), pageUrl)
    .replaceAll('{pod}', `\${__data.fields.Member}`)
    .replaceAll('{instance}', `\${__data.fields.Address}`);
  return { title: 'Open the status page', url };
}
