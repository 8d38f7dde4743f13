// Runs the printed commands that read copies of the members' files.
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { listMembers } from '../lookups.ts';
import { type ActionInput, moveToBackup, type Outcome } from './action.ts';

const FOLDER = 'copies';

/** Creates the folders `damaged/POD` and `intact/POD`. By default, all other members are the intact ones. */
export async function copyMembers(
  { shell, pods }: ActionInput,
  listFolders: (pod: string) => Promise<readonly string[]>,
  intact?: readonly string[],
): Promise<void> {
  const members = (await listMembers(shell)).map(({ metadata }) => metadata.name);
  const kept = intact ?? members.filter((name) => !pods.includes(name));
  assert.ok(kept.length > 0, 'no member is intact');
  rmSync(join(shell.folder, FOLDER), { recursive: true, force: true });
  for (const pod of [...pods, ...kept]) {
    const copy = join(shell.folder, FOLDER, kept.includes(pod) ? 'intact' : 'damaged', pod);
    mkdirSync(copy, { recursive: true });
    for (const folder of (await listFolders(pod)).filter(existsSync))
      cpSync(folder, copy, { recursive: true });
  }
}

export async function runComparison({ shell, commands }: ActionInput): Promise<Outcome> {
  writeFileSync(join(shell.folder, FOLDER, 'commands.sh'), `${commands.join('\n')}\n`);
  await shell.attempt(`cd ${FOLDER}; sh commands.sh >output.txt 2>&1`);
  const output = readOutput(shell);
  console.log(output);
  return /^(?:continue|join)$/.test(output.trimEnd().split('\n').at(-1) ?? '')
    ? 'continue'
    : 'stop';
}

function readOutput(shell: ActionInput['shell']): string {
  return readFileSync(join(shell.folder, FOLDER, 'output.txt'), 'utf8');
}

/** Returns the name of the copy in which the last comparison has found every write. */
export function findCompleteCopy({ shell }: ActionInput): string {
  return (
    /^intact\/(\S+) has every write/m.exec(readOutput(shell))?.[1] ??
    assert.fail('no copy has every write')
  );
}

/** Puts that copy in the place of a folder on a volume, with the same owner. */
export async function installCompleteCopy(input: ActionInput, folder: string): Promise<void> {
  const copy = `${folder}.new`;
  cpSync(join(input.shell.folder, FOLDER, 'intact', findCompleteCopy(input)), copy, {
    recursive: true,
  });
  await input.shell.run(`chown -R --reference='${folder}' '${copy}'`);
  moveToBackup(folder);
  renameSync(copy, folder);
}
