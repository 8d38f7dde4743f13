/** Turns the journal into the table of a qualification. */
import { type Ended, type Entry, findResult, listInterruptions } from './journal.ts';

/** The table lists the results in this order, so that its end shows what needs attention. */
const STATES = ['passed', 'pending', 'skipped in part', 'could not run', 'failed'] as const;
type State = (typeof STATES)[number];

interface Row {
  readonly check: string;
  readonly state: State;
  readonly ended: Ended | null;
}

function listRows(journal: readonly Entry[], checks: readonly string[]): Row[] {
  return checks.map((check) => {
    const ended = findResult(journal, check);
    return { check, state: ended?.result ?? 'pending', ended };
  });
}

/** Returns 0 if every check has passed, 1 if one has failed, and otherwise 3. */
export function computeExitCode(journal: readonly Entry[], checks: readonly string[]): number {
  const states = listRows(journal, checks).map(({ state }) => state);
  if (states.includes('failed')) return 1;
  return states.every((state) => state === 'passed') ? 0 : 3;
}

export function formatTable(journal: readonly Entry[], checks: readonly string[]): string {
  const rows = listRows(journal, checks);
  const lines = STATES.flatMap((state) => rows.filter((row) => row.state === state)).map((row) => {
    const { check, state, ended } = row;
    const duration = ended === null ? '' : formatDuration(ended.seconds);
    return [check, state, ended?.commit ?? '', duration, listNotes(journal, row).join('; ')];
  });
  const totals = STATES.map(
    (state) => `${rows.filter((row) => row.state === state).length} ${state}`,
  );
  const results = rows.flatMap(({ ended }) => ended ?? []);
  const commits = [...new Set(results.map(({ commit }) => commit))].map(
    (commit) => `${results.filter((each) => each.commit === commit).length} from ${commit}`,
  );
  const seconds = results.reduce((sum, each) => sum + each.seconds, 0);
  return [
    '| Check | Result | Commit | Duration | Notes |',
    '| --- | --- | --- | ---: | --- |',
    ...lines.map((cells) => `| ${cells.map(escapeCell).join(' | ')} |`),
    '',
    `${checks.length} checks: ${totals.join(', ')}.`,
    ...(results.length === 0
      ? []
      : [`The results took ${formatDuration(seconds)}: ${commits.join('; ')}.`]),
  ].join('\n');
}

function listNotes(journal: readonly Entry[], { check, state, ended }: Row): string[] {
  if (ended === null)
    return listInterruptions(journal, check)
      .slice(-1)
      .map(({ log }) => `Started without a result: ${log}`);
  // A second try that passes on the same code must not hide a race.
  const earlierFailures = journal
    .filter((entry) => entry.event === 'ended')
    .filter((entry) => entry !== ended && entry.check === check && entry.commit === ended.commit)
    .filter(({ result }) => result === 'failed');
  return [
    ...ended.notes,
    ...(state === 'failed' ? [ended.log] : []),
    ...earlierFailures.map(({ log }) => `Failed earlier on this commit: ${log}`),
  ];
}

function escapeCell(text: string): string {
  return text.replaceAll('|', '\\|').replace(/\s+/g, ' ');
}

/** Formats a duration as `H:MM:SS`. */
export function formatDuration(seconds: number): string {
  const pad = (value: number): string => `${Math.floor(value) % 60}`.padStart(2, '0');
  return `${Math.floor(seconds / 3600)}:${pad(seconds / 60)}:${pad(seconds)}`;
}
