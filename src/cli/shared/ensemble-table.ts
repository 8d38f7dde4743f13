import { findLeaders } from '../../agent/quorum/ensemble/leaders.ts';
import {
  type EnsembleMember,
  type EnsembleStatusDocument,
  type EnsembleTopology,
  type EnsembleView,
  formatEnsembleHealthLine,
  getLinkStatus,
  type LinkStatus,
} from '../../common/model/ensemble.ts';
import { createNameShortener, type NameShortener } from '../../common/model/member-names.ts';
import type { QuorumRule } from '../../common/model/profile.ts';
import { formatRole } from '../../common/model/vocabulary.ts';
import {
  alignColumns,
  applyStyle,
  type Cell,
  type Style,
  sanitizeLine,
  type TerminalFormat,
} from '../../common/util/terminal.ts';
import { wrapTextToWidth } from '../../common/util/text-layout.ts';

/**
 * Formats the output of `scan --ensemble`: the overall health, a table of the members, and one
 * member-by-member table of connections for each kind of peer port. `leaders` is null if the
 * headline should say nothing about a leader. `reports` provides the roles of the data servers.
 */
export function formatEnsembleTable(
  document: EnsembleStatusDocument,
  form: TerminalFormat,
  leaders: readonly string[] | null = document.leaders,
  reports: EnsembleView['reports'] = new Map(),
): string {
  const formatName = createNameFormatter(document);
  const blocks = [
    formatHeadline(document, leaders, formatName, form),
    alignColumns(
      [
        [['MEMBER'], ['ROLE'], ['QUORUM'], ['READY'], ['PROBE']],
        ...document.members.map((member) =>
          buildMemberRow(member, formatName, reports.get(member.name)?.dataServer?.role),
        ),
      ],
      form,
    ).join('\n'),
    ...formatConnectionMatrices(document, form),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/**
 * Formats one member-by-member table of connections for each kind of peer port, such as an election
 * port. Notes and a legend follow the tables.
 */
export function formatConnectionMatrices(
  document: EnsembleStatusDocument,
  form: TerminalFormat,
): readonly string[] {
  const formatName = createNameFormatter(document);
  return [
    ...document.roles.map((role) => formatMatrix(role, document, formatName, form)),
    ...formatNotes(document, formatName),
    formatLegend(document, form),
  ];
}

function createNameFormatter({ members }: EnsembleStatusDocument): NameShortener {
  const short = createNameShortener(members);
  return (name) => sanitizeLine(short(name)).replaceAll(' ', '?').slice(0, 64);
}

const VERDICT_COLOURS: Readonly<Record<EnsembleStatusDocument['verdict'], Style>> = {
  healthy: 'green',
  degraded: 'yellow',
  broken: 'red',
  unknown: 'yellow',
};

function formatHeadline(
  document: EnsembleStatusDocument,
  leaders: readonly string[] | null,
  formatName: NameShortener,
  form: TerminalFormat,
): string {
  const { verdict, members } = document;
  const answered = members.filter(({ report }) => report !== null).length;
  const label = applyStyle(verdict.toUpperCase(), form, VERDICT_COLOURS[verdict]);
  const reports = `received reports from ${answered} of ${members.length} members`;
  return [
    `${label}  ${sanitizeLine(formatEnsembleHealthLine(document, Date.parse(document.at)))}`,
    leaders === null ? reports : `${describeLeaders(leaders, formatName)}; ${reports}`,
  ].join('\n');
}

/**
 * Chooses the leaders for the headline. Returns null if no server says that it leads and the system's
 * connections cannot show a leader, because a healthy ensemble then looks the same.
 */
export function chooseHeadlineLeaders(
  view: EnsembleView,
  rule: QuorumRule,
): readonly string[] | null {
  if (rule.kind === 'hub' || rule.kind === 'star') return view.leaders;
  const leaders = findLeaders(view, rule);
  return leaders.length > 0 ? leaders : null;
}

function describeLeaders(leaders: readonly string[], formatName: NameShortener): string {
  const names = leaders.map(formatName);
  if (names.length === 0) return 'no leader found';
  return names.length === 1
    ? `${names[0]} is the leader`
    : `${names.join(' and ')} each claim to be the leader`;
}

const LEGEND =
  "Each row shows that member's connections to the members in the columns. up: connected. missing: required but absent. troubled: stalled, opening or closing. one-sided: only one end sees it. -: not needed. ?: unknown. *: this member.";

function formatLegend({ roles }: EnsembleTopology, { width }: TerminalFormat): string {
  return roles.length === 0 ? '*: this member.' : wrapTextToWidth(LEGEND, width).join('\n');
}

function buildMemberRow(
  { name, self, voter, probe, rttMs, report }: EnsembleMember,
  formatName: NameShortener,
  dataRole = 'unknown',
): readonly Cell[] {
  const probeCell: Cell =
    probe === 'answered' && rttMs !== null
      ? [`${rttMs.toFixed(1)} ms`, 'green']
      : [probe === 'self' ? 'this one' : probe, probe === 'self' ? 'dim' : 'red'];
  const title: Cell = [`${formatName(name)}${voter ? '' : ' (observer)'}${self ? ' *' : ''}`];
  if (report === null) return [title, ['?', 'dim'], ['?', 'dim'], ['?', 'dim'], probeCell];
  const quorum: Cell =
    report.inQuorum === null ? ['?', 'dim'] : report.inQuorum ? ['in', 'green'] : ['out', 'red'];
  const ready: Cell =
    report.ready === null ? ['?', 'dim'] : report.ready ? ['yes', 'green'] : ['no', 'red'];
  const role = `${formatRole(report.role)}${dataRole === 'unknown' ? '' : `, ${dataRole}`}`;
  return [title, [role], quorum, ready, probeCell];
}

const STATUS_CELLS: Readonly<Record<LinkStatus, Cell>> = {
  linked: ['up', 'green'],
  'one-sided': ['one-sided', 'red'],
  troubled: ['troubled', 'yellow'],
  missing: ['missing', 'red'],
  'not-needed': ['-', 'dim'],
  unknown: ['?', 'dim'],
};

/**
 * Formats the table of connections for one kind of peer port (`role`). Each row shows how one
 * member sees its connections to the members in the columns.
 */
function formatMatrix(
  role: string,
  view: EnsembleTopology,
  formatName: NameShortener,
  form: TerminalFormat,
): string {
  const names = view.members.map(({ name }) => name);
  const rows = names.map((from): readonly Cell[] => [
    [formatName(from)],
    ...names.map(
      (to): Cell =>
        from === to ? ['.', 'dim'] : STATUS_CELLS[getLinkStatus(view, role, from, to)],
    ),
  ]);
  const head: readonly Cell[] = [
    [role.toUpperCase()],
    ...names.map((name): Cell => [formatName(name)]),
  ];
  return alignColumns([head, ...rows], form).join('\n');
}

function formatNotes(
  { links, mismatches, members }: EnsembleTopology,
  formatName: NameShortener,
): readonly string[] {
  const oneSided = links
    .filter((link) => link.oneSided)
    .map(({ role, between, sight }) => {
      const [seen, unseen] = sight[0] === 'up' ? between : [between[1], between[0]];
      return `! ${role}: ${formatName(seen)} sees a connection to ${formatName(unseen)} that ${formatName(unseen)} does not see`;
    });
  const lists = mismatches.map(({ name, more, fewer }) =>
    [
      `! ${formatName(name)} has a different member list:`,
      ...more.map((member) => `+${formatName(member)}`),
      ...fewer.map((member) => `-${formatName(member)}`),
    ].join(' '),
  );
  const releases = members
    .filter(({ report }) => report?.schema === 'other')
    .map(
      ({ name }) =>
        `${formatName(name)} runs a different quorum-probe version; unrecognized fields in its report are treated as unknown`,
    );
  const lines = [...oneSided, ...lists, ...releases];
  return lines.length === 0 ? [] : [lines.join('\n')];
}
