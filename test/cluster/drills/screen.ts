// Reads the text that `diagnose` prints, as the person on call sees it.

export interface PrintedStep {
  /** The sentences of the step, as one line. */
  readonly text: string;
  readonly commands: readonly string[];
}

export interface PrintedCause {
  readonly code: string;
  /** The sentences below the code, which name the affected pods. */
  readonly summary: string;
  readonly steps: readonly PrintedStep[];
}

export interface Screen {
  readonly headline: string;
  readonly causes: readonly PrintedCause[];
}

const CAUSE_HEADING = /^([a-z][a-z0-9-]*) \((?:critical|warning|info)\b.*\)$/;
const LABEL = /^ {2}(?:\||(?:do|cause) {2})/;
const REPAIR = /^ {2}do {6}(.*(?:\n {10}.*)*)/m;
const STEP_NUMBER = /^ ?\d+\. +/;
/** The text of a repair starts in this column. */
const REPAIR_COLUMN = 10;

export function parseScreen(output: string): Screen {
  // Observations can precede the headline's first cause.
  const [headline = '', ...blocks] = output.split('\n\n');
  return { headline: joinLines(headline.split('\n')), causes: blocks.flatMap(parseCause) };
}

function parseCause(block: string): PrintedCause[] {
  const [heading = '', ...lines] = block.split('\n');
  const code = CAUSE_HEADING.exec(heading)?.[1];
  if (code === undefined) return [];
  const firstLabel = lines.findIndex((line) => LABEL.test(line));
  const summary = joinLines(firstLabel < 0 ? lines : lines.slice(0, firstLabel));
  const [first, ...further] = REPAIR.exec(block)?.[1]?.split('\n') ?? [];
  const repair =
    first === undefined ? [] : [first, ...further.map((line) => line.slice(REPAIR_COLUMN))];
  return [{ code, summary, steps: splitSteps(repair).map(parseStep) }];
}

/** Groups the lines by step, and removes each step's number and indentation. A single step has no number. */
function splitSteps(lines: readonly string[]): string[][] {
  if (!STEP_NUMBER.test(lines[0] ?? '')) return lines.length === 0 ? [] : [[...lines]];
  const steps: string[][] = [];
  let width = 0;
  for (const line of lines) {
    const number = STEP_NUMBER.exec(line)?.[0];
    if (number !== undefined) {
      width = number.length;
      steps.push([]);
    }
    steps.at(-1)?.push(line.slice(width));
  }
  return steps;
}

function parseStep(lines: readonly string[]): PrintedStep {
  const isCommand = (line: string) => line.startsWith('  ');
  return {
    text: joinLines(lines.filter((line) => !isCommand(line))),
    commands: lines.filter(isCommand).map((line) => line.trim()),
  };
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => line.trim()).join(' ');
}
