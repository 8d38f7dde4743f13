/** Runs the commands that a repair prints on copies of the members' files. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RepairState } from '../../../../../src/common/problems/repair-state.ts';
import { selectSteps } from '../../../../../src/common/problems/select-steps.ts';
import type { Step } from '../../../../../src/common/problems/steps.ts';
import { LOST, REMEDY_CATALOGUE } from '../../../../common/problems/remedy-catalogue.ts';
import { run, waitForExit } from '../../../../support/programs.ts';
import { getWorkspace } from '../../harness/workspace.ts';

/** Debian's package has the class of zkTxnLogToolkit.sh, but not the script. */
const LOG_TOOLKIT = `#!/bin/sh
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp ${['zookeeper', 'commons-cli', 'slf4j-nop'].map((jar) => `/usr/share/java/${jar}.jar`).join(':')} org.apache.zookeeper.server.persistence.TxnLogToolkit "$@"
`;

/** The folders whose content a step asks the reader to copy. */
export interface Copies {
  readonly damaged: readonly string[];
  readonly intact: string | readonly string[];
}

/** Returns the steps that `diagnose` prints for a log code, by default without a quorum. */
export function listPrintedSteps(profile: string, code: string, state: RepairState = LOST): Step[] {
  const entry = REMEDY_CATALOGUE.find((one) => one.system === profile && one.code === code);
  return selectSteps(entry?.steps ?? assert.fail(`${profile} has no ${code}`), { ...state, code });
}

export interface Comparison {
  /** The last line of the output. */
  readonly verdict: string;
  readonly output: string;
  /** The local folder that has every write, if the commands name one. */
  readonly complete: string | undefined;
}

/** Runs the commands of the comparison in one shell. The copies are called db-0, db-1 and so on, starting with the damaged ones. */
export async function runComparison(
  steps: readonly Step[],
  { damaged, intact }: Copies,
  toolkit = LOG_TOOLKIT,
): Promise<Comparison> {
  const folder = await mkdtemp(join(getWorkspace().directory, 'copies-'));
  for (const name of ['bin', 'damaged', 'intact']) await mkdir(join(folder, name));
  await writeFile(join(folder, 'bin/zkTxnLogToolkit.sh'), toolkit, { mode: 0o755 });
  for (const [index, source] of [damaged, intact].flat().entries())
    await run('cp', [
      '-r',
      source,
      join(folder, index < damaged.length ? 'damaged' : 'intact', `db-${index}`),
    ]);
  const script = steps.flatMap(({ action, commands = [] }) =>
    action === 'compare' ? commands : [],
  );
  const shell = spawn('sh', ['-c', ['exec 2>&1', ...script].join('\n')], {
    cwd: folder,
    env: { ...process.env, PATH: `${folder}/bin:${process.env['PATH']}` },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [output, code] = await Promise.all([text(shell.stdout), waitForExit(shell)]);
  const verdict = output.trimEnd().split('\n').at(-1) ?? '';
  assert.equal(code, verdict === 'continue' ? 0 : 1, output);
  const name = /^(\S+) has every write/m.exec(output)?.[1];
  if (name === undefined) {
    assert.match(output, /\.\nstop\n$/, 'the comparison stops without a reason');
    await rm(folder, { recursive: true });
  }
  return { verdict, output, complete: name && join(folder, name) };
}

export async function compareCopies(steps: readonly Step[], copies: Copies): Promise<string> {
  const { verdict, complete } = await runComparison(steps, copies);
  if (complete !== undefined) await rm(join(complete, '../..'), { recursive: true });
  return verdict;
}
