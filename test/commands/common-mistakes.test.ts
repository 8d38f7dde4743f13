import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { readDiagnoseArguments } from '../../src/commands/diagnose/arguments.ts';
import { readPackageVersion } from '../../src/util/version.ts';
import { invoke } from '../config/invocation.ts';
import { buildProgram } from '../support/built-program.ts';

test('diagnose says that it needs one namespace', async () => {
  for (const flag of ['-A', '--all-namespaces'])
    await assert.rejects(readDiagnoseArguments([flag]), /needs one namespace; select it with -n/);
});

test('diagnose mentions --log if its argument is a file', async () => {
  // The tests run in the repository's root, where package.json exists and zk.log does not.
  for (const file of ['package.json', 'logs/zk.log.1', './zk', '/var/log/messages', '-'])
    await assert.rejects(readDiagnoseArguments([file]), /use --log FILE/, file);
  for (const pod of ['zk-0', 'zk.log', 'pod/zk.log'])
    assert.equal((await readDiagnoseArguments([pod])).source.kind, 'cluster');
});

test('the kubectl plugin prints the version', () => {
  const plugin = join(buildProgram().path, '../kubectl-quorum.js');
  assert.equal(
    execFileSync(process.execPath, [plugin, '--version'], { encoding: 'utf8' }),
    `${readPackageVersion()}\n`,
  );
});

test('a configuration file may end with a separator and use either spelling of a boolean', async () => {
  const argv = ['--config=qp.yaml'];
  const expected = await invoke({ argv, file: 'bootstrap: false\nleader-serves: no\n' });
  assert.equal(expected.kind, 'serve');
  for (const end of ['', '---', '---\r\n', '--- # end\n\n# note\n---\n'])
    assert.deepEqual(
      await invoke({ argv, file: `bootstrap: no\nleader-serves: false\n${end}` }),
      expected,
    );
});
