import { appendFileSync, existsSync, readFileSync } from 'node:fs';

/**
 * The times that one scenario measured, in seconds after the fault. Null means that the event did
 * not happen.
 */
export interface Outcome {
  readonly network: string;
  readonly scenario: string;
  /** Seconds until `/readyz` returned 503. */
  readonly notReady: number | null;
  /** The expected finding and metric, with the seconds until they appeared. */
  readonly finding: Detection | null;
  readonly metric: Detection | null;
  /** Seconds until the server's own status, such as `srvr`, showed the fault. */
  readonly zookeeper: number | null;
  /** Seconds from the repair until the server served and `/readyz` agreed again. */
  readonly servingAgain: number | null;
  readonly readyAgain: number | null;
}

export interface Detection {
  readonly name: string;
  readonly seconds: number | null;
}

const COLUMNS: readonly (readonly [string, (outcome: Outcome) => string])[] = [
  ['network', ({ network }) => network],
  ['scenario', ({ scenario }) => scenario],
  ['not ready', ({ notReady }) => seconds(notReady)],
  ['finding', ({ finding }) => formatDetection(finding)],
  ['metric', ({ metric }) => formatDetection(metric)],
  ['server noticed', ({ zookeeper }) => seconds(zookeeper)],
  ['server serves again', ({ servingAgain }) => seconds(servingAgain)],
  ['ready again', ({ readyAgain }) => seconds(readyAgain)],
];

/** Appends an outcome to the results file, which the runner prints as a table. */
export function record(outcome: Outcome): void {
  const file = process.env['QUORUM_LAB_RESULTS'];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(outcome)}\n`);
}

/** Creates an outcome without any times. */
export function createEmptyOutcome(network: string, scenario: string): Outcome {
  return {
    network,
    scenario,
    notReady: null,
    finding: null,
    metric: null,
    zookeeper: null,
    servingAgain: null,
    readyAgain: null,
  };
}

export function readResults(file: string): Outcome[] {
  if (!existsSync(file)) return [];
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((line): Outcome => JSON.parse(line));
}

/** A Markdown table, aligned so that it reads well in a terminal too. */
export function formatOutcomes(outcomes: readonly Outcome[]): string {
  const titles = COLUMNS.map(([title]) => title);
  const rows = outcomes.map((outcome) => COLUMNS.map(([, text]) => text(outcome)));
  const widths = titles.map((title, column) =>
    Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`;
  const rule = `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|`;
  return [line(titles), rule, ...rows.map(line)].join('\n');
}

function seconds(value: number | null): string {
  return value === null ? '–' : `${value.toFixed(1)} s`;
}

function formatDetection(value: Detection | null): string {
  if (value === null) return '–';
  return value.seconds === null ? '–' : `\`${value.name}\` ${seconds(value.seconds)}`;
}

export function toSeconds(milliseconds: number | null): number | null {
  return milliseconds === null ? null : milliseconds / 1000;
}
