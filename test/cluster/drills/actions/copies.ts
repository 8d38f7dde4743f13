// Runs the printed commands that read copies of the members' files.
import assert from 'node:assert/strict';
import { appendFileSync, cpSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { listMembers } from '../lookups.ts';
import type { ActionInput, Outcome } from './action.ts';

const FOLDER = 'copies';

/** Creates the folders `damaged/POD` and `intact`. By default, the first undamaged member is the intact one. */
export async function copyMembers(
  { shell, pods }: ActionInput,
  listFolders: (pod: string) => Promise<readonly string[]>,
  intact?: string,
): Promise<void> {
  const members = (await listMembers(shell)).map(({ metadata }) => metadata.name);
  const kept = intact ?? members.find((name) => !pods.includes(name));
  assert.ok(kept !== undefined, 'no member is intact');
  rmSync(join(shell.folder, FOLDER), { recursive: true, force: true });
  for (const pod of [...pods, kept]) {
    const copy = join(shell.folder, FOLDER, pod === kept ? 'intact' : `damaged/${pod}`);
    mkdirSync(copy, { recursive: true });
    for (const folder of (await listFolders(pod)).filter(existsSync))
      cpSync(folder, copy, { recursive: true });
  }
}

export function locateIntactCopy({ shell }: ActionInput, file: string): string {
  return join(shell.folder, FOLDER, 'intact', file);
}

/** A step can use the functions of an earlier one, so the shell repeats the commands that it has run on these copies. */
export async function runBesideCopies({ shell, commands }: ActionInput): Promise<string> {
  appendFileSync(join(shell.folder, FOLDER, 'commands.sh'), `${commands.join('\n')}\n`);
  const { output } = await shell.attempt(`cd ${FOLDER}; sh commands.sh`);
  console.log(output);
  return output;
}

export async function runComparison(input: ActionInput): Promise<Outcome> {
  const verdict = (await runBesideCopies(input)).trimEnd().split('\n').at(-1);
  return verdict === 'continue' ? 'continue' : 'stop';
}
