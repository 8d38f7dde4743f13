import { SYMPTOMS_HEADING } from '../../common/problems/finding-groups.ts';
import {
  createStep,
  joinStepsWithCommands,
  mergeNotes,
  removeCommands,
} from '../../common/problems/steps.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import {
  applyStyle,
  formatTable,
  type Style,
  sanitizeLine,
  type TerminalFormat,
} from '../../common/util/terminal.ts';
import { wrapTextToWidth, wrapWithIndent } from '../../common/util/text-layout.ts';
import { formatConnectionMatrices } from '../shared/ensemble-table.ts';
import { formatFindingParts, formatSteps } from '../shared/format-finding.ts';
import { isChange } from './analyze/change-ranking.ts';
import { isCauseUnknown } from './analyze/observations.ts';
import { selectPlan } from './analyze/plan.ts';
import type {
  DiagnosedMember,
  DiagnosedProblem,
  EnsembleDiagnosis,
  Health,
} from './analyze/schema.ts';
import { hasTrait } from './problems/causes.ts';

const HEALTH_LABELS: Readonly<Record<Health, readonly [string, Style]>> = {
  healthy: ['HEALTHY', 'green'],
  'not-healthy': ['NOT HEALTHY', 'red'],
  unknown: ['UNKNOWN', 'yellow'],
};

/**
 * The maximum number of evidence lines, such as sockets or log lines, that the text output shows
 * for each problem. The JSON output contains all lines.
 */
const MAX_EVIDENCE_ROWS = 8;
const MAX_SHARED_EVIDENCE_ROWS = 3;

/** Formats the first line of the `diagnose` output, such as `HEALTHY  3 of 3 voters in quorum`. */
export function formatHealthSummaryLine(
  { health, summary }: EnsembleDiagnosis,
  form: Pick<TerminalFormat, 'colour'>,
): string {
  const [label, colour] = HEALTH_LABELS[health];
  return `${applyStyle(label, form, 'bold', colour)}  ${sanitize(summary)}\n`;
}

/**
 * Formats a diagnosis for the terminal: the verdict, the causes with their remedies, and the member
 * tables.
 */
export function formatDiagnosis(diagnosis: EnsembleDiagnosis, form: TerminalFormat): string {
  const { width } = form;
  const { causes, ensemble, gaps, members } = diagnosis;
  const serious = causes.filter(({ severity }) => severity !== 'info');
  const main = serious.filter(({ follows }) => !follows).slice(0, MAX_DETAILED_CAUSES);
  const rest = serious.filter((cause) => !main.includes(cause));
  const summarize = (areSymptoms: boolean): string[] =>
    rest
      .filter(({ follows }) => follows === areSymptoms)
      .map(({ code, summary }) => `${code}: ${summary}`);
  const notes = causes.filter(({ severity }) => severity === 'info');
  const list = (title: string, items: readonly string[]): string[][] => {
    const bullets = items.flatMap((item) => wrapWithIndent('- ', '  ', sanitize(item), width));
    return items.length === 0 ? [] : [[title, ...bullets]];
  };
  const isUnknown = isCauseUnknown(causes);
  const observations = formatObservations(members, isUnknown, form);
  // A change shares the first screen with the cause before it.
  const leadingCount = Math.max(1, main.findLastIndex(isChange) + 1);
  const maxRows = leadingCount > 1 ? MAX_SHARED_EVIDENCE_ROWS : MAX_EVIDENCE_ROWS;
  // The warnings about a healthy ensemble, and the errors in a log file, are independent of each other.
  const plan =
    diagnosis.health === 'healthy' || members.length === 0 ? undefined : selectPlan(causes);
  const applyPlan = (cause: DiagnosedProblem, index: number): DiagnosedProblem => {
    if (plan === undefined) return cause;
    if (index === 0) return plan;
    const deferral = `Resolve ${plan.code} first, and run diagnose again.`;
    // Only the first cause has commands, because the steps for different causes can undo each other.
    const steps = cause.independent
      ? [createStep('note', `${deferral} If this cause remains:`), ...removeCommands(cause.steps)]
      : [createStep('check', deferral)];
    return { ...cause, steps: mergeNotes(steps) };
  };
  const details = main
    .map(applyPlan)
    .map((cause) => formatCause(cause, isChange(cause) ? MAX_EVIDENCE_ROWS : maxRows, form));
  const blocks = [
    // The first line is never wrapped, because scripts read it on its own.
    [formatHealthSummaryLine(diagnosis, form).trimEnd()],
    // The observations must be on the first screen, and lead it if no cause says more than they do.
    ...(isUnknown ? observations : []),
    ...details.slice(0, leadingCount),
    ...(isUnknown ? [] : observations),
    ...details.slice(leadingCount),
    ...list('Further causes (-o json shows their remedies):', summarize(false)),
    ...list(`${SYMPTOMS_HEADING}:`, summarize(true)),
    ...(members.length === 0
      ? []
      : [formatHeader(diagnosis, width), formatMemberTable(diagnosis, form)]),
    ...(ensemble === null
      ? []
      : formatConnectionMatrices(ensemble, form).map((block) => block.split('\n'))),
    ...list(
      'For information:',
      notes.map(({ code, summary, steps }) =>
        plan !== undefined || hasTrait(code, 'needs-no-action')
          ? `${code}: ${summary}`
          : `${code}: ${summary} ${joinStepsWithCommands(steps)}`,
      ),
    ),
    ...list('Data that could not be collected:', mergeMissingDataMessages(gaps, members)),
  ];
  return `${blocks.map((block) => block.join('\n')).join('\n\n')}\n`;
}

/** The number of members whose observations are printed. The JSON output contains all of them. */
const MAX_OBSERVED_MEMBERS = 3;

/** Formats the raw facts about the failing members as one block. Members with the same facts share them. */
function formatObservations(
  members: readonly DiagnosedMember[],
  isUnknown: boolean,
  form: TerminalFormat,
): string[][] {
  const observed = members.filter(({ observations }) => observations.length > 0);
  // A member that is down has probably taken the others' quorum with it. Otherwise, the member that
  // differs from the others is the most likely origin.
  const groups = [
    ...Map.groupBy(observed, ({ observations }) =>
      observations.join().replace(/\d+/g, ''),
    ).values(),
  ].sort((a, b) => Number(a.every(isRunning)) - Number(b.every(isRunning)) || a.length - b.length);
  const rows = groups
    .slice(0, MAX_OBSERVED_MEMBERS)
    .flatMap(([first, ...others]) => [
      ...(first?.observations ?? []).map((line) => `  ${first?.name}: ${sanitize(line)}`),
      ...(others.length === 0
        ? []
        : [`  Similar for ${joinWithAnd(others.map(({ name }) => name))}.`]),
    ]);
  const title = `${isUnknown ? 'Cause unknown. ' : ''}Kubernetes and the logs show:`;
  const more = groups.length > MAX_OBSERVED_MEMBERS ? ['  -o json shows the other members.'] : [];
  return rows.length === 0 ? [] : [[applyStyle(title, form, 'bold'), ...rows, ...more]];
}

function isRunning({ report }: DiagnosedMember): boolean {
  return report !== null && report.role !== 'absent';
}

/**
 * Merges the messages about missing data that differ only in the pod name, so that an error that
 * affects every pod is printed once.
 */
function mergeMissingDataMessages(
  gaps: readonly string[],
  members: readonly DiagnosedMember[],
): string[] {
  const findMember = (gap: string): string =>
    members.find(({ name }) => name === gap.split(/[: ]/, 1)[0])?.name ?? '';
  const groups = Map.groupBy(new Set(gaps), (gap) => gap.replaceAll(findMember(gap), ''));
  return [...groups.values()].map(([gap = '', ...others]) =>
    others.length === 0 ? gap : `${gap} (also ${joinWithAnd(others.map(findMember))})`,
  );
}

/**
 * The maximum number of problems that are printed with their remedy and evidence. Further problems
 * are listed with their summary only.
 */
const MAX_DETAILED_CAUSES = 3;

function formatHeader(
  { target, namespace, size, profile, mesh, at }: EnsembleDiagnosis,
  width: number,
): readonly string[] {
  const where = namespace === null ? '' : ` in namespace ${namespace}`;
  const members =
    size.members === null
      ? `an unknown number of members (${size.by})`
      : `${size.members} members (${size.by})`;
  const text = `${target}${where}: ${members}, ${profile.name} (${profile.by}), mesh ${mesh}, read at ${at}`;
  return wrapTextToWidth(sanitize(text), width);
}

const MAX_PROOF_ROWS = 3;

/** The proof and the steps precede the general explanation, so that they are on the first screen. */
function formatCause(cause: DiagnosedProblem, maxRows: number, form: TerminalFormat): string[] {
  const texts = { summary: sanitize(cause.summary), cause: sanitize(cause.cause) };
  const steps = cause.steps.map(({ text, commands }) => ({
    text: sanitize(text),
    commands: commands?.map(sanitize),
  }));
  const more = cause.evidence.length - maxRows;
  const rows = [...cause.evidence.slice(0, maxRows), ...(more > 0 ? [`and ${more} more`] : [])].map(
    (row) => applyStyle(`  | ${sanitize(row)}`, form, 'dim'),
  );
  const { heading, explanation } = formatFindingParts({ ...cause, ...texts }, form);
  const proofCount = countProofRows(cause.evidence);
  return [
    ...heading,
    ...rows.slice(0, proofCount),
    ...formatSteps(steps, form),
    ...explanation,
    ...rows.slice(proofCount),
  ];
}

/** Counts the first rows that come from the same pod or object, such as an error and its root exception. */
function countProofRows(evidence: readonly string[]): number {
  const sources = evidence.slice(0, MAX_PROOF_ROWS).map((row) => row.split(': ', 1)[0]);
  const end = sources.findIndex((source) => source !== sources[0]);
  return end < 0 ? sources.length : end;
}

/** Formats a table with each member's Kubernetes pod status, health and server status. */
function formatMemberTable(
  { members, causes }: EnsembleDiagnosis,
  form: TerminalFormat,
): readonly string[] {
  const withoutData = causes.find(({ code }) => code === 'data-server-down')?.members ?? [];
  const head = ['POD', 'ADDRESS', 'PHASE', 'READY', 'RESTARTS', 'READ IN', 'VERDICT', 'SERVER'];
  const rows = members.map((member) => [
    member.name,
    member.addresses[0] ?? '-',
    [member.phase, ...member.troubles].join(', '),
    member.ready === null ? '?' : member.ready ? 'yes' : 'no',
    String(member.restarts),
    member.container ?? (member.seenBy === 'probe' ? '(quorum-probe report)' : '-'),
    ...(withoutData.includes(member.name)
      ? ['broken', 'data server down']
      : [member.report?.verdict ?? member.probe?.verdict ?? '?', formatServer(member)]),
  ]);
  return formatTable(
    head,
    rows.map((row) => row.map(sanitize)),
    form,
  );
}

function formatServer(member: DiagnosedMember): string {
  const status = formatServerStatus(member);
  if (member.dataRole === undefined) return status;
  return status === '-' || status === 'serving' ? member.dataRole : `${status}, ${member.dataRole}`;
}

function formatServerStatus({ report }: DiagnosedMember): string {
  const status = report?.asked.server;
  const server = report?.asked.srvr ?? null;
  if (server === null)
    return (status?.state === 'serving' ? status.role : null) ?? status?.state ?? '-';
  return server.mode ?? (server.detail === '' ? server.state : `${server.state}: ${server.detail}`);
}

/**
 * Removes control characters before a text is printed, because names and log lines from the cluster
 * could contain terminal escape sequences.
 */
function sanitize(text: string): string {
  return sanitizeLine(text, MAX_TEXT_LENGTH);
}

/**
 * The length at which a printed text is truncated. Every built-in explanation is shorter, so the
 * limit affects only text from the cluster.
 */
const MAX_TEXT_LENGTH = 2_000;
