// Does what the person on call does: runs the page's command, and then the repair that it prints.
import assert from 'node:assert/strict';
import type { Shell } from '../harness/shell.ts';

/** What the screen of `diagnose` must say, and how to carry out the steps that precede or replace its commands. */
export interface ExpectedResponse {
  readonly firstLine: RegExp;
  readonly cause: string;
  readonly prose?: { readonly says: RegExp; readonly act: () => Promise<unknown> };
  /** If present, the responder keeps running `diagnose` and following its first cause until the ensemble is healthy. */
  readonly steps?: readonly ProseStep[];
}

/** A step that a remedy describes in words. `act` gets the groups of `says`, such as the names of pods. */
export interface ProseStep {
  readonly says: RegExp;
  readonly act: (...groups: string[]) => Promise<unknown>;
}

const REPAIR_WITHIN_MS = 300_000;

/** A printed command has a line of its own, in the column of the remedy. */
const PRINTED_COMMAND = /^ {10}(kubectl (?:scale|patch|rollout|delete) .*)$/gm;

function listPrintedCommands(text: string): string[] {
  return [...text.matchAll(PRINTED_COMMAND)].map(([, command = '']) => command);
}

/** The first diagnosis is not repeated, because a responder acts on the first screen. */
export async function respondToPage(
  shell: Shell,
  description: string,
  { firstLine, cause, prose, steps }: ExpectedResponse,
): Promise<void> {
  const command = /Run "(quorum-probe [^"]+)"/.exec(description)?.[1];
  assert.ok(command !== undefined, `the page has no command: ${description}`);
  const screen = await readScreen(shell, command);
  assert.equal(screen.code, 1);
  assert.match(screen.summary, firstLine);
  assert.equal(screen.firstCause.split(' ', 1)[0], cause);
  if (prose !== undefined) {
    assert.match(screen.firstCause, prose.says);
    await prose.act();
  }
  const hasActed = await followFirstCause(shell, screen, steps ?? []);
  assert.ok(hasActed || prose !== undefined, 'the remedy has no command and no known step');
  if (steps !== undefined) await followUntilHealthy(shell, command, steps);
}

interface Screen {
  readonly code: number | string;
  readonly summary: string;
  /** The text of the first cause, as one line. */
  readonly firstCause: string;
  readonly commands: readonly string[];
}

async function readScreen(shell: Shell, command: string): Promise<Screen> {
  const { code, output } = await shell.attempt(command);
  console.log(`$ ${command}\n${output}`);
  // Observations can precede the first cause.
  const blocks = output.split('\n\n').filter((block) => !block.startsWith('Cause unknown.'));
  const [summary = '', first = '', ...rest] = blocks;
  assert.deepEqual(rest.flatMap(listPrintedCommands), [], 'only the first cause has commands');
  return {
    code,
    summary,
    firstCause: first.replace(/\s+/g, ' '),
    commands: listPrintedCommands(first),
  };
}

/** Runs the printed commands, or else the steps that the remedy describes. Returns false if there are neither. */
async function followFirstCause(
  shell: Shell,
  { firstCause, commands }: Screen,
  steps: readonly ProseStep[],
): Promise<boolean> {
  for (const repair of commands) await shell.run(repair);
  if (commands.length > 0) return true;
  const described = steps.filter(({ says }) => says.test(firstCause));
  for (const { says, act } of described) await act(...(says.exec(firstCause) ?? []).slice(1));
  return described.length > 0;
}

/** The responder does not pause between two diagnoses, so the advice must also be safe while a member starts. */
async function followUntilHealthy(
  shell: Shell,
  command: string,
  steps: readonly ProseStep[],
): Promise<void> {
  const deadlineMs = performance.now() + REPAIR_WITHIN_MS;
  for (;;) {
    const screen = await readScreen(shell, command);
    if (screen.code === 0) return;
    // The latest change to the template is now the responder's own repair.
    assert.doesNotMatch(screen.commands.join('\n'), /rollout undo/, 'the advice undoes the repair');
    assert.ok(
      performance.now() < deadlineMs,
      `the advice has not ended the outage: ${screen.summary}`,
    );
    await followFirstCause(shell, screen, steps);
  }
}
