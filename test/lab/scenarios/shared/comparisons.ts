/** Runs the commands that a repair prints on copies of the members' files. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RepairState } from '../../../../src/problems/repair-state.ts';
import { selectSteps } from '../../../../src/problems/select-steps.ts';
import type { Step, StepAction } from '../../../../src/problems/steps.ts';
import { LOST, REMEDY_CATALOGUE } from '../../../problems/remedy-catalogue.ts';
import { run, waitForExit } from '../../../support/programs.ts';
import { getWorkspace } from '../../harness/workspace.ts';

/** Debian's package has the class of zkTxnLogToolkit.sh, but not the script. */
const LOG_TOOLKIT = `#!/bin/sh
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp ${['zookeeper', 'commons-cli', 'slf4j-nop'].map((jar) => `/usr/share/java/${jar}.jar`).join(':')} org.apache.zookeeper.server.persistence.TxnLogToolkit "$@"
`;

/** The folders whose content a step asks the reader to copy. */
export interface Copies {
  readonly damaged: readonly string[];
  readonly intact: string;
}

/** Returns the steps that `diagnose` prints for a log code, by default without a quorum. */
export function listPrintedSteps(profile: string, code: string, state: RepairState = LOST): Step[] {
  const entry = REMEDY_CATALOGUE.find((one) => one.system === profile && one.code === code);
  return selectSteps(entry?.steps ?? assert.fail(`${profile} has no ${code}`), { ...state, code });
}

/** Runs the commands of the steps with these actions in one shell. The damaged copies are called db-0, db-1 and so on. */
export async function runOnCopies(
  steps: readonly Step[],
  actions: readonly StepAction[],
  { damaged, intact }: Copies,
): Promise<{ lines: string[]; code: number | string }> {
  const folder = await mkdtemp(join(getWorkspace().directory, 'copies-'));
  for (const name of ['bin', 'damaged']) await mkdir(join(folder, name));
  await writeFile(join(folder, 'bin/zkTxnLogToolkit.sh'), LOG_TOOLKIT, { mode: 0o755 });
  await run('cp', ['-r', intact, join(folder, 'intact')]);
  for (const [index, source] of damaged.entries())
    await run('cp', ['-r', source, join(folder, `damaged/db-${index}`)]);
  const script = steps.flatMap(({ action, commands = [] }) =>
    actions.includes(action) ? commands : [],
  );
  const shell = spawn('sh', ['-c', script.join('\n')], {
    cwd: folder,
    env: { ...process.env, PATH: `${folder}/bin:${process.env['PATH']}` },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [output, code] = await Promise.all([text(shell.stdout), waitForExit(shell)]);
  await rm(folder, { recursive: true });
  return { lines: output.trimEnd().split('\n'), code };
}

/** Returns what the comparison prints. It can use the functions of an earlier step. */
export async function compareCopies(steps: readonly Step[], copies: Copies): Promise<string> {
  const { lines, code } = await runOnCopies(steps, ['edit-files', 'compare'], copies);
  const verdict = lines.at(-1) ?? '';
  assert.equal(code, verdict === 'continue' ? 0 : 1, lines.join('\n'));
  return verdict;
}
