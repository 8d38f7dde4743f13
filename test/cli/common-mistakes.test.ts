import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { readDiagnoseArguments } from '../../src/cli/diagnose/arguments.ts';
import { inject } from '../../src/cli/inject/inject.ts';
import { readRolloutArguments } from '../../src/cli/rollout/arguments.ts';
import { readPackageVersion } from '../../src/common/util/version.ts';
import { invoke } from '../agent/config/invocation.ts';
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

async function readInjectError(...args: string[]): Promise<string> {
  let message = '';
  const exitCode = await inject(args, {
    out: assert.fail,
    error: (text) => {
      message += text;
    },
    readText: async () => '',
  });
  assert.equal(exitCode, 2);
  return message;
}

test('inject suggests the comma if a list was written with spaces', async () => {
  for (const args of [
    ['sts.yaml', '--ask', 'server', 'peers'],
    ['--ask', 'server', 'peers', 'sts.yaml'],
    ['--ask=server,', 'peers', '-'],
    ['--ask', 'server', 'peers'],
  ])
    assert.match(await readInjectError(...args), /"--ask server,peers"/, args.join(' '));
});

test('inject suggests no comma for a file that follows a list', async () => {
  for (const args of [
    ['--ask', 'server', 'one.yaml', 'two.yaml'],
    ['--ask', 'server', 'absent.yaml'],
    ['--members', 'zk-0', 'absent.yaml'],
  ])
    assert.doesNotMatch(await readInjectError(...args), /comma/, args.join(' '));
});

test('scan, serve and rollout suggest the comma too', async () => {
  for (const [argv, expected] of [
    [['scan', '--ask', 'server', 'peers'], /"--ask server,peers"/],
    [['serve', '--members', 'zk-0', 'zk-1', 'zk-2'], /"--members zk-0,zk-1"/],
    [['serve', '--ports', 'client=2182', 'quorum=2889'], /"--ports client=2182,quorum=2889"/],
  ] as const) {
    const result = await invoke({ argv });
    assert.match(result.kind === 'refused' ? result.problem : result.kind, expected);
  }
  await assert.rejects(
    readRolloutArguments(['sts/zk', '--only', 'zk-0', 'zk-1']),
    /"--only zk-0,zk-1"/,
  );
});

test('inject says that its file needs no flag', async () => {
  assert.match(await readInjectError('-f', 'sts.yaml'), /remove -f /);
  assert.match(await readInjectError('--filename=sts.yaml'), /remove --filename /);
});

test("each option of rollout that names a pod accepts kubectl's form", async () => {
  for (const pod of ['zk-0', 'pod/zk-0', 'pods/zk-0', 'po/zk-0'])
    assert.equal((await readRolloutArguments(['sts/zk', '--may-stop', pod])).mayStop, 'zk-0');
  const { only, skip, departing } = await readRolloutArguments([
    'sts/zk',
    '--only=pod/zk-0,zk-1',
    '--skip=pod/zk-2',
    '--departing=pod/zk-4',
  ]);
  assert.deepEqual([only, skip, departing], [['zk-0', 'zk-1'], ['zk-2'], 'zk-4']);
  await assert.rejects(readRolloutArguments(['sts/zk', '--only=pod/zk-0,zk-0']), /twice/);
});

test('the kubectl plugin prints the version', () => {
  const plugin = join(buildProgram().path, '../kubectl-quorum.js');
  assert.equal(
    execFileSync(process.execPath, [plugin, '--version'], { encoding: 'utf8' }),
    `${readPackageVersion()}\n`,
  );
});

test('a configuration file may end with a separator and use either spelling of a boolean', async () => {
  const argv = ['--config=qp.yaml', '--profile=zookeeper'];
  const expected = await invoke({ argv, file: 'bootstrap: false\nleader-serves: no\n' });
  assert.equal(expected.kind, 'serve');
  for (const end of ['', '---', '---\r\n', '--- # end\n\n# note\n---\n'])
    assert.deepEqual(
      await invoke({ argv, file: `bootstrap: no\nleader-serves: false\n${end}` }),
      expected,
    );
});

test('a flag that a message offers can be added to a command that already has it', async () => {
  const read = (flags: string) => readRolloutArguments(['statefulset/db', ...flags.split(' ')]);
  const repeated = await read(
    '--accept-risk=data-copy-missing --ports=sentinel=26380 --accept-risk=status-unreadable,data-copy-missing --ports redis=6380',
  );
  assert.deepEqual(repeated.acceptedRisks, ['data-copy-missing', 'status-unreadable']);
  assert.deepEqual(
    repeated,
    await read(
      '--accept-risk=data-copy-missing,status-unreadable --ports=sentinel=26380,redis=6380',
    ),
  );
  await assert.rejects(read('--ports=redis=6379 --ports=redis=6380'), /"redis" is specified twice/);
});
