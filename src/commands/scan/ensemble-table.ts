import {
  type EnsembleDocument,
  type EnsembleMember,
  type EnsembleView,
  formatEnsembleLine,
  getLinkStatus,
  type LinkStatus,
} from '../../model/ensemble.ts';
import { createNameShortener, type NameShortener } from '../../model/format.ts';
import { formatRole } from '../../model/vocabulary.ts';
import {
  alignColumns,
  applyStyle,
  type Cell,
  type Style,
  sanitizeLine,
  type TerminalFormat,
} from '../../util/terminal.ts';
import { wrap } from '../../util/text-layout.ts';

/** Formats the ensemble's verdict, its members, and a connection matrix for each port role. */
export function ensembleTable(document: EnsembleDocument, form: TerminalFormat): string {
  const called = calling(document);
  const blocks = [
    headline(document, called, form),
    alignColumns(
      [
        [['MEMBER'], ['ROLE'], ['QUORUM'], ['READY'], ['PROBE']],
        ...document.members.map((member) => memberRow(member, called)),
      ],
      form,
    ).join('\n'),
    ...linkMatrices(document, form),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/** Formats a connection matrix for each port role, followed by notes and a legend. */
export function linkMatrices(document: EnsembleDocument, form: TerminalFormat): readonly string[] {
  const called = calling(document);
  return [
    ...document.roles.map((role) => matrix(role, document, called, form)),
    ...noteLines(document, called),
    legend(document, form),
  ];
}

function calling({ members }: EnsembleDocument): NameShortener {
  const short = createNameShortener(members);
  return (name) => sanitizeLine(short(name)).replaceAll(' ', '?').slice(0, 64);
}

const VERDICT_COLOURS: Readonly<Record<EnsembleDocument['verdict'], Style>> = {
  healthy: 'green',
  degraded: 'yellow',
  broken: 'red',
  unknown: 'yellow',
};

function headline(document: EnsembleDocument, called: NameShortener, form: TerminalFormat): string {
  const { verdict, members } = document;
  const answered = members.filter(({ report }) => report !== null).length;
  const word = applyStyle(verdict.toUpperCase(), form, VERDICT_COLOURS[verdict]);
  return [
    `${word}  ${sanitizeLine(formatEnsembleLine(document, Date.parse(document.at)))}`,
    `${leaderWords(document, called)}; ${answered} of ${members.length} members report`,
  ].join('\n');
}

function leaderWords({ leaders }: EnsembleView, called: NameShortener): string {
  const names = leaders.map(called);
  if (names.length === 0) return 'no leader seen';
  return names.length === 1 ? `${names[0]} leads` : `${names.join(' and ')} both lead`;
}

const LEGEND =
  "Each row shows that member's connections to the members in the columns. up: connected. missing: required but absent. troubled: stalled, opening or closing. one-sided: only one end sees it. -: not needed. ?: unknown. *: this member.";

function legend({ roles }: EnsembleView, { width }: TerminalFormat): string {
  return roles.length === 0 ? '*: this member.' : wrap(LEGEND, width).join('\n');
}

function memberRow(
  { name, self, voter, probe, rttMs, report }: EnsembleMember,
  called: NameShortener,
): readonly Cell[] {
  const asked: Cell =
    probe === 'answered' && rttMs !== null
      ? [`${rttMs.toFixed(1)} ms`, 'green']
      : [probe === 'self' ? 'this one' : probe, probe === 'self' ? 'dim' : 'red'];
  const title: Cell = [`${called(name)}${voter ? '' : ' (observer)'}${self ? ' *' : ''}`];
  if (report === null) return [title, ['?', 'dim'], ['?', 'dim'], ['?', 'dim'], asked];
  const quorum: Cell =
    report.inQuorum === null ? ['?', 'dim'] : report.inQuorum ? ['in', 'green'] : ['out', 'red'];
  const ready: Cell =
    report.ready === null ? ['?', 'dim'] : report.ready ? ['yes', 'green'] : ['no', 'red'];
  return [title, [formatRole(report.role)], quorum, ready, asked];
}

const SIGNS: Readonly<Record<LinkStatus, Cell>> = {
  linked: ['up', 'green'],
  'one-sided': ['one-sided', 'red'],
  troubled: ['troubled', 'yellow'],
  missing: ['missing', 'red'],
  'not-needed': ['-', 'dim'],
  unknown: ['?', 'dim'],
};

/** Formats one matrix. Each row shows how that member sees its connections to the others. */
function matrix(
  role: string,
  view: EnsembleView,
  called: NameShortener,
  form: TerminalFormat,
): string {
  const names = view.members.map(({ name }) => name);
  const rows = names.map((from): readonly Cell[] => [
    [called(from)],
    ...names.map(
      (to): Cell => (from === to ? ['.', 'dim'] : SIGNS[getLinkStatus(view, role, from, to)]),
    ),
  ]);
  const head: readonly Cell[] = [
    [role.toUpperCase()],
    ...names.map((name): Cell => [called(name)]),
  ];
  return alignColumns([head, ...rows], form).join('\n');
}

function noteLines(
  { links, mismatches, members }: EnsembleView,
  called: NameShortener,
): readonly string[] {
  const oneSided = links
    .filter((link) => link.oneSided)
    .map(({ role, between, sight }) => {
      const [seen, unseen] = sight[0] === 'up' ? between : [between[1], between[0]];
      return `! ${role}: ${called(seen)} sees a connection to ${called(unseen)} that ${called(unseen)} does not see`;
    });
  const lists = mismatches.map(({ name, more, fewer }) =>
    [
      `! ${called(name)} has a different member list:`,
      ...more.map((member) => `+${called(member)}`),
      ...fewer.map((member) => `-${called(member)}`),
    ].join(' '),
  );
  const releases = members
    .filter(({ report }) => report?.schema === 'other')
    .map(
      ({ name }) =>
        `${called(name)}: its probe runs a different release; unrecognized report fields are treated as unknown`,
    );
  const lines = [...oneSided, ...lists, ...releases];
  return lines.length === 0 ? [] : [lines.join('\n')];
}
