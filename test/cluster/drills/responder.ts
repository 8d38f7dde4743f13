// Does what the person on call does: runs the page's command, and then the repair that it prints.
import assert from 'node:assert/strict';
import type { Shell } from '../harness/shell.ts';

/** What the screen of `diagnose` must say, and how to carry out the steps that precede or replace its commands. */
export interface ExpectedResponse {
  readonly firstLine: RegExp;
  readonly cause: string;
  readonly prose?: { readonly says: RegExp; readonly act: () => Promise<unknown> };
}

/** A printed command has a line of its own, in the column of the remedy. */
const PRINTED_COMMAND = /^ {10}(kubectl (?:scale|patch|rollout|delete) .*)$/gm;

function listPrintedCommands(text: string): string[] {
  return [...text.matchAll(PRINTED_COMMAND)].map(([, command = '']) => command);
}

/** The diagnosis is not repeated, because a responder acts on the first screen. */
export async function respondToPage(
  shell: Shell,
  description: string,
  { firstLine, cause, prose }: ExpectedResponse,
): Promise<void> {
  const command = /Run "(quorum-probe [^"]+)"/.exec(description)?.[1];
  assert.ok(command !== undefined, `the page has no command: ${description}`);
  const { code, output } = await shell.attempt(command);
  console.log(`$ ${command}\n${output}`);
  assert.equal(code, 1);
  const [summary = '', first = '', ...rest] = output.split('\n\n');
  assert.match(summary, firstLine);
  assert.equal(first.split(' ', 1)[0], cause);
  assert.deepEqual(rest.flatMap(listPrintedCommands), [], 'only the first cause has commands');
  const commands = listPrintedCommands(first);
  assert.ok(commands.length > 0 || prose !== undefined, 'the remedy has no command');
  if (prose !== undefined) {
    assert.match(first.replace(/\s+/g, ' '), prose.says);
    await prose.act();
  }
  for (const repair of commands) await shell.run(repair);
}
