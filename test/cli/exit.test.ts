import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { diagnosisSchema } from '../../src/cli/diagnose/analyze/schema.ts';
import { buildProgram } from '../support/built-program.ts';
import { makeFifo } from '../support/pipe.ts';
import { buildTestProgramArguments } from '../support/programs.ts';
import { createStatefulSet } from './diagnose/fake-cluster.ts';
import { SERVER, writeKubectl } from './diagnose/kubectl-executable.ts';

const built = buildProgram();

test('a thread that is blocked on a pipe does not delay the exit', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-ending-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const pipe = join(folder, 'pipe');
  makeFifo(pipe);
  const { status, signal, error } = spawnSync(
    process.execPath,
    [...buildTestProgramArguments('cli/exiting-program.ts'), pipe, '7'],
    { timeout: 30_000, killSignal: 'SIGABRT' },
  );
  assert.equal(error, undefined);
  // Node.js before 22.15 has no `execve`, so the process kills itself and cannot set an exit code.
  if ('execve' in process) assert.deepEqual([status, signal], [7, null]);
  else assert.deepEqual([status, signal], [null, 'SIGKILL']);
});

// Node.js throws if an argument of a child process contains a null character.
test('an exception in the sources of one pod becomes a gap, and the result is unknown', (t) => {
  const { environment } = writeKubectl(t, {
    listContainers: (at) => [at === 2 ? { ...SERVER, name: 'zoo\0keeper' } : SERVER],
  });
  const { status, stdout, stderr } = built.run(
    ['diagnose', 'sts/zookeeper', '--json'],
    environment,
  );
  assert.deepEqual([status, stderr], [2, '']);
  const { health, members, gaps } = diagnosisSchema.parse(JSON.parse(stdout));
  assert.equal(health, 'unknown');
  assert.deepEqual(
    members.map(({ seenBy }) => seenBy),
    ['tables', 'tables', 'nothing'],
  );
  for (const source of ['the sockets', "the server's log"])
    assert.ok(gaps.some((gap) => gap.startsWith(`zookeeper-2: ${source} could not be evaluated`)));
});

const INTERNAL_ERROR =
  /^quorum-probe: internal error[^\n]*fault of quorum-probe and says nothing about the ensemble[^\n]*\n$/;

test('an exception that ends a command is one line and exit code 2', (t) => {
  const spec = { selector: { matchLabels: { app: 'zoo\0keeper' } } };
  const statefulset = [{ ...createStatefulSet(3), spec }];
  const { environment } = writeKubectl(t, { objects: { statefulset } });
  const { status, stdout, stderr } = built.run(['diagnose', 'sts/zookeeper'], environment);
  assert.deepEqual([status, stdout], [2, '']);
  assert.match(stderr, INTERNAL_ERROR);
  assert.match(stderr, /in [\w-]+\.js:\d+ \([\w.]+\): /);
});

for (const [command, fault] of [
  ['diagnose', "throw new Error('first\\nsecond')"],
  ['rollout', "Promise.reject('text')"],
] as const) {
  test(`an uncaught error ends ${command} and its kubectl processes with exit code 2`, async (t) => {
    const kubectl = writeKubectl(t, {
      cases: `'get statefulset'*) echo $$ >> "$DIR/pids"; kill -USR2 $PPID; exec sleep 600 ;;`,
    });
    const preload = join(kubectl.folder, 'fault.mjs');
    writeFileSync(preload, `process.on('SIGUSR2', () => { ${fault}; });`);
    const { status, stdout, stderr } = built.run([command, 'sts/zookeeper'], {
      ...kubectl.environment,
      NODE_OPTIONS: `--import=${pathToFileURL(preload)}`,
    });
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(stderr.replace(/^quorum-probe: looking up .*\n/, ''), INTERNAL_ERROR);
    await kubectl.assertNoChildRuns();
  });
}
