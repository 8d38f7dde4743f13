import { buildSidecarUpQuery } from '../prometheus/promql.ts';
import { buildAvailabilityQuery, buildCoverageQuery } from './availability.ts';
import { buildStat, buildTable, buildTimeline, linkToRunbook } from './panels.ts';
import type { Panels } from './rows.ts';
import type { QueryScope } from './scope.ts';
import { READY, ROLES, WRITABLE } from './states.ts';

/** Builds the row that summarizes an ensemble: vote counts, roles, readiness and findings. */
export function buildSummaryRow(scope: QueryScope): Panels {
  return [
    ...buildStats(scope),
    ...buildAvailabilityPanels(scope),
    ...buildTimelines(scope),
    ...buildTables(scope),
  ];
}

function buildStats({ selectRecorded, records }: QueryScope): Panels {
  const columns = 4;
  const { inQuorumSum, majorityMax, votersMax, marginMax, readySum, up } = records;
  return [
    buildStat(
      {
        title: 'In quorum',
        description: 'Members that are in a quorum according to their own probes.',
        columns,
        queries: [{ expr: selectRecorded(inQuorumSum), legend: 'members' }],
      },
      { from: 1 },
    ),
    buildStat(
      {
        title: 'Majority',
        description: 'Voters needed for a quorum.',
        columns,
        queries: [{ expr: selectRecorded(majorityMax), legend: 'voters' }],
      },
      { from: 0 },
    ),
    buildStat(
      {
        title: 'Voters',
        description: 'The number of voters in the ensemble.',
        columns,
        queries: [{ expr: selectRecorded(votersMax), legend: 'voters' }],
      },
      { from: 0 },
    ),
    buildStat(
      {
        title: 'Margin',
        description: 'How many more voters can fail before the quorum is lost.',
        columns,
        queries: [{ expr: selectRecorded(marginMax), legend: 'voters' }],
      },
      { from: 1 },
    ),
    buildStat(
      {
        title: 'Ready',
        description: 'Pods that the probe reports as ready.',
        columns,
        queries: [{ expr: selectRecorded(readySum), legend: 'pods' }],
      },
      { from: 1 },
    ),
    buildStat(
      {
        title: 'Probes',
        description: 'Probes that Prometheus reaches.',
        columns,
        queries: [{ expr: selectRecorded(up), legend: 'probes' }],
      },
      { from: 1 },
    ),
  ];
}

function buildAvailabilityPanels(scope: QueryScope): Panels {
  const rows = 4;
  return [
    buildStat(
      {
        title: 'Availability',
        description:
          'The share of the observed time in which the ensemble had a quorum and no server reported blocked writes. Time without evidence, such as the time before the installation, does not count.',
        columns: 4,
        unit: 'percentunit',
        queries: [{ expr: buildAvailabilityQuery(scope), legend: '' }],
      },
      { from: 0.999 },
    )
      .decimals(2)
      .height(rows),
    buildStat(
      {
        title: 'Observed',
        description: 'The share of the selected period for which the sidecars gave evidence.',
        columns: 4,
        unit: 'percentunit',
        queries: [{ expr: buildCoverageQuery(scope), legend: '' }],
      },
      { from: 0 },
    ).height(rows),
    buildTimeline(
      {
        title: 'Writes',
        description:
          'Whether the ensemble had a quorum and no server reported blocked writes. The sidecars send no write. A gap is time without evidence.',
        columns: 16,
        queries: [{ expr: scope.selectRecorded(scope.records.writable), legend: 'writes' }],
      },
      WRITABLE,
    ).height(rows),
  ];
}

function buildTimelines({ select }: QueryScope): Panels {
  const role = ROLES.map(
    ({ value, text }) => `sum by (pod) (${select('member_role', `role="${text}"`)}) * ${value}`,
  ).join(' + ');
  return [
    buildTimeline(
      {
        title: 'Role',
        description: 'The role of each member. A learner is a follower or an observer.',
        columns: 12,
        queries: [{ expr: role, legend: '{{pod}}' }],
      },
      ROLES,
    ),
    buildTimeline(
      {
        title: 'Readiness',
        description:
          'A member becomes unready immediately, and becomes ready again once its quorum is stable.',
        columns: 12,
        queries: [{ expr: `max by (pod) (${select('ready')})`, legend: '{{pod}}' }],
      },
      READY,
    ),
  ];
}

function buildTables({ select, selectTarget, settings }: QueryScope): Panels {
  const each = (metric: string): string => `max by (pod, instance) (${metric})`;
  return [
    buildTable(
      {
        title: 'Findings',
        description:
          'Active critical and warning findings. "quorum-probe explain CODE" prints the remedy.',
        columns: 8,
        queries: [{ expr: `${select('finding', 'severity!="info"')} == 1`, legend: '' }],
      },
      [
        { field: 'pod', heading: 'Member' },
        { field: 'severity', heading: 'Severity' },
        {
          field: 'code',
          heading: 'Finding',
          ...linkToRunbook(settings.runbookUrl, `\${__data.fields.Finding}`),
        },
      ],
    ),
    buildTable(
      {
        title: 'Checks that warn or fail',
        description:
          'Checks that currently warn or fail. Checks with an unknown result are omitted.',
        columns: 8,
        queries: [{ expr: `${select('check', 'status=~"warn|fail"')} == 1`, legend: '' }],
      },
      [
        { field: 'pod', heading: 'Member' },
        { field: 'check', heading: 'Check' },
        { field: 'status', heading: 'Status' },
      ],
    ),
    buildTable(
      {
        title: 'Members',
        description: 'The scraped pods. Click a pod to open its status page.',
        columns: 8,
        queries: [
          { expr: each(buildSidecarUpQuery(settings, selectTarget('up'))), legend: '' },
          { expr: each(select('ready')), legend: '' },
        ],
      },
      [
        { field: 'pod', heading: 'Member', link: buildPageLink(settings.pageUrl, settings.by) },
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
function buildPageLink(pageUrl: string, by: readonly string[]): { title: string; url: string } {
  const url = by
    .reduce((all, label) => all.replaceAll(`{${label}}`, `\${${label}}`), pageUrl)
    .replaceAll('{pod}', `\${__data.fields.Member}`)
    .replaceAll('{instance}', `\${__data.fields.Address}`);
  return { title: 'Open the status page', url };
}
