/** Runs the real .ci/run in a folder in which each step and each installer is a stand-in. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { type TestContext, test } from 'node:test';

const STEPS =
  /^steps=\((.*)\)$/m.exec(readFileSync('.ci/environment', 'utf8'))?.[1]?.split(' ') ?? [];
const options = { skip: process.platform !== 'linux' && '.ci/run needs Linux' };

function runCi(t: TestContext, environment: Readonly<Record<string, string>> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-ci-'));
  t.after(() => rmSync(folder, { recursive: true }));
  cpSync('.ci', join(folder, '.ci'), { recursive: true });
  for (const [path, script] of Object.entries({
    '.ci/step': 'echo "ran $1"; [ "$1" != "$FAILING" ]',
    'dpkg-query': 'echo installed',
    npm: 'true',
  }))
    writeFileSync(join(folder, path), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const { status, stdout } = spawnSync(join(folder, '.ci/run'), {
    encoding: 'utf8',
    env: { PATH: `${folder}${delimiter}${process.env['PATH']}`, ...environment },
  });
  return { status, stdout, ran: [...(stdout.match(/(?<=^ran ).*/gm) ?? [])].sort() };
}

test('CI runs each step once, and lists the durations', options, (t) => {
  const { status, stdout, ran } = runCi(t);
  assert.equal(status, 0, stdout);
  assert.deepEqual(ran, STEPS.toSorted());
  assert.match(stdout, /^ +\d+:\d\d {2}lab$/m);
  assert.match(stdout, /^safety ran for \d+ s in the background/m);
});

test('without a cluster, CI runs all other steps and says so', options, (t) => {
  const { status, stdout, ran } = runCi(t, { QUORUM_CI_WITHOUT_CLUSTER: '1' });
  assert.equal(status, 0, stdout);
  assert.deepEqual(ran, STEPS.filter((name) => !name.startsWith('cluster')).sort());
  assert.match(stdout, /WERE NOT TESTED/);
});

for (const name of ['lint', 'lab', 'safety', 'cluster']) {
  test(`CI fails if the step ${name} fails`, options, (t) => {
    const { status, ran } = runCi(t, { FAILING: name });
    assert.equal(status, 1);
    assert.ok(ran.includes(name));
  });
}
