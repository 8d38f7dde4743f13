import type { MemberReport, PeerResponse } from '../../model/evidence.ts';
import type { NameShortener } from '../../model/format.ts';
import { formatDuration } from '../../model/format.ts';
import type { Report } from '../../model/report.ts';
import { EMPTY_MARKUP, type Markup, markup } from './markup.ts';

/** The time that one column stands for: what happened within it is shown by the worst of it. */
export const COLUMN_MS = 6_000;
/** Half an hour. */
export const COLUMNS = 300;
/** Columns without a report are filled from the one before only as long as a report may be believed. */
const CARRIED = 5;
/** Members with a row of their own, this one first. */
const MOST_ROWS = 15;

/** How a member stood, the worst last. `silent`: its probe gave no report. */
export const STAGES = ['ready', 'settling', 'unknown', 'silent', 'out', 'absent'] as const;
export type Stage = (typeof STAGES)[number];

export interface Standing {
  readonly stage: Stage;
  readonly leads: boolean;
}

/** A stretch in which a member stood alike, in columns since 1970; `to` is the first after it. */
export interface Run extends Standing {
  readonly from: number;
  readonly to: number;
}

/** How the members stood over the last half hour, by their names; the oldest stretch first. */
export type Timeline = ReadonlyMap<string, readonly Run[]>;

export const NO_TIMELINE: Timeline = new Map();

/** How the members stand by a report and the answers of the others' probes. */
export function standingsIn(
  report: Report,
  answers: ReadonlyMap<string, PeerResponse> | null,
): ReadonlyMap<string, Standing> {
  const others = (answers === null ? [] : report.peers).map(({ name }) => {
    const answer = answers?.get(name);
    return { name, report: answer?.kind === 'answered' ? answer.report : null };
  });
  return new Map(
    [{ name: report.member.name, report }, ...others].map((member) => [
      member.name,
      standingOf(member, report),
    ]),
  );
}

/** A member with its own report; `null` where its probe gave none. */
interface Told {
  readonly name: string;
  readonly report: Pick<MemberReport, 'role' | 'ready' | 'inQuorum' | 'verdict'> | null;
}

/** How a member stands; `ensemble` is of this member's report. */
export function standingOf(
  { name, report }: Told,
  { ensemble }: Pick<Report, 'ensemble'>,
): Standing {
  if (report !== null) return { stage: stageOf(report), leads: report.role === 'leader' };
  const isAbsent = ensemble.troubles.some(
    ({ kind, members }) => kind === 'absent' && members.includes(name),
  );
  return { stage: isAbsent ? 'absent' : 'silent', leads: false };
}

function stageOf({ role, ready, inQuorum, verdict }: NonNullable<Told['report']>): Stage {
  if (ready === true) return 'ready';
  if (verdict === 'unknown' || inQuorum === null) return 'unknown';
  if (role === 'absent') return 'absent';
  return inQuorum ? 'settling' : 'out';
}

/** The timeline with what was seen at a moment of the wall clock. */
export function rememberStandings(
  before: Timeline,
  standings: ReadonlyMap<string, Standing>,
  atMs: number,
): Timeline {
  const column = Math.floor(atMs / COLUMN_MS);
  return new Map(
    [...standings].slice(0, MOST_ROWS).map(([name, standing]) => {
      const runs = before.get(name) ?? [];
      const kept = runs.filter(({ from, to }) => from <= column && to > column - COLUMNS);
      return [name, goingOn(kept, standing, column)];
    }),
  );
}

function goingOn(runs: readonly Run[], now: Standing, column: number): readonly Run[] {
  const last = runs.at(-1);
  if (last === undefined) return [{ ...now, from: column, to: column + 1 }];
  const { stage, leads } = last.to > column ? worse(last, now) : now;
  const before = { ...last, to: Math.min(column, believedTo(last)) };
  if (last.stage === stage && last.leads === leads && before.to === column) {
    return [...runs.slice(0, -1), { ...last, to: column + 1 }];
  }
  const earlier = before.to > before.from ? [before] : [];
  return [...runs.slice(0, -1), ...earlier, { stage, leads, from: column, to: column + 1 }];
}

function believedTo({ to }: Run): number {
  return to - 1 + CARRIED;
}

function worse(a: Standing, b: Standing): Standing {
  const { stage } = STAGES.indexOf(a.stage) > STAGES.indexOf(b.stage) ? a : b;
  return { stage, leads: a.leads || b.leads };
}

/** The stretches as they are drawn now: in columns from half an hour ago. */
export function drawnRuns(runs: readonly Run[], nowMs: number): readonly Run[] {
  const first = Math.floor(nowMs / COLUMN_MS) + 1 - COLUMNS;
  return runs
    .map((run) => ({
      ...run,
      from: Math.max(0, run.from - first),
      to: Math.min(COLUMNS, (run === runs.at(-1) ? believedTo(run) : run.to) - first),
    }))
    .filter(({ from, to }) => to > from);
}

/** Of a member's row in the drawing. */
const HEIGHT = 18;

/** Where in its row a stage's line runs, so that stages differ without their colour; widths are in the style. */
const LINE_Y: Readonly<Record<Stage, number>> = {
  ready: 11,
  settling: 13,
  unknown: 11,
  silent: 11,
  out: 15,
  absent: 16,
};

export const STAGE_WORDS: Readonly<Record<Stage, string>> = {
  ready: 'ready',
  settling: 'settling',
  unknown: 'unknown',
  silent: 'probe silent',
  out: 'not ready',
  absent: 'absent',
};

/** Each member's role, readiness and silence over the last half hour; empty before the first scan. */
export function timelineSection(timeline: Timeline, nowMs: number, short: NameShortener): Markup {
  const rows = [...timeline]
    .map(([name, runs]) => ({ name, runs: drawnRuns(runs, nowMs) }))
    .filter(({ runs }) => runs.length > 0)
    .sort((a, b) => short(a.name).localeCompare(short(b.name), 'en', { numeric: true }));
  if (rows.length === 0) return EMPTY_MARKUP;
  const seen = rows.flatMap(({ runs }) => runs);
  const stages = STAGES.filter((stage) => seen.some((run) => run.stage === stage));
  const leader = seen.some(({ leads }) => leads) ? legend('leads', 2, 'leader') : EMPTY_MARKUP;
  return markup`<h2>The last 30 minutes</h2>
<div class="timeline">${rows.map(
    ({ name, runs }) =>
      markup`<p class="name" title="${name}">${short(name)}</p><div class="track"><svg viewBox="0 0 ${COLUMNS} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">${linesOf(runs)}</svg><span class="unseen">${spoken(runs)}</span></div>`,
  )}
<p class="name"></p><p class="scale"><span>30 min ago</span><span>now</span></p></div>
<p class="legend">${stages.map((stage) => legend(stage, LINE_Y[stage], STAGE_WORDS[stage]))}${leader}</p>`;
}

function legend(kind: Stage | 'leads', y: number, words: string): Markup {
  return markup`<span class="stage"><svg class="swatch" viewBox="0 0 20 ${HEIGHT}" aria-hidden="true"><path class="${kind}" d="M0 ${y}h20"/></svg>${words}</span> `;
}

/** One path for each stage that occurs: its size is bounded by the columns, however often it changed. */
function linesOf(runs: readonly Run[]): readonly Markup[] {
  const path = (kind: Stage | 'leads', y: number, some: readonly Run[]): Markup => {
    const lines = some.map(({ from, to }) => markup`M${from} ${y}h${to - from}`);
    return lines.length === 0 ? EMPTY_MARKUP : markup`<path class="${kind}" d="${lines}"/>`;
  };
  const stages = STAGES.map((stage) => {
    const some = runs.filter((run) => run.stage === stage);
    return path(stage, LINE_Y[stage], some);
  });
  const leading = runs.filter(({ leads }) => leads);
  return [...stages, path('leads', 2, leading)];
}

/** How long a member was what, for those who do not see the drawing. */
function spoken(runs: readonly Run[]): string {
  const parts = STAGES.flatMap((stage) => {
    const columns = runs
      .filter((run) => run.stage === stage)
      .reduce((sum, { from, to }) => sum + to - from, 0);
    return columns === 0
      ? []
      : [`${STAGE_WORDS[stage]} for ${formatDuration(columns * COLUMN_MS)}`];
  });
  return `of the last 30 minutes: ${parts.join(', ')}`;
}
