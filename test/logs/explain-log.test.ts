import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnosisSchema } from '../../src/inspection/analyze/schema.ts';
import { explainUnsupportedInput } from '../../src/listings/formats.ts';
import { PROFILES } from '../../src/profiles/index.ts';
import { createTempFolder, readLogFixture, runDiagnoseWith } from '../inspection/fake-cluster.ts';

function writeTempFile(t: TestContext, text: string): string {
  const path = join(createTempFolder(t), 'file');
  writeFileSync(path, text);
  return path;
}

async function explain(t: TestContext, log: string, ...args: readonly string[]) {
  const { code, out } = await runDiagnoseWith(['--log', writeTempFile(t, log), '--json', ...args]);
  const { causes } = diagnosisSchema.parse(JSON.parse(out));
  return [code, ...causes.map((cause) => [cause.code, ...cause.members].join(' '))];
}

test('--log exits with 1 if it finds a cause, and with 2 if it finds none', async (t) => {
  assert.deepEqual(await explain(t, readLogFixture('epoch-mismatch')), [1, 'epoch-mismatch']);
  assert.deepEqual(await explain(t, readLogFixture('member-removed', 'etcd'), '--profile=etcd'), [
    1,
    'member-removed',
  ]);
  assert.deepEqual(await explain(t, readLogFixture('healthy.leader')), [2]);
  assert.deepEqual(await explain(t, ''), [2]);
});

test("--log does not let one pod's join supersede the error of another pod", async (t) => {
  const log = ['peer-refuses-connections', 'corrupt-snapshot', 'healthy.leader']
    .map((name, index) => readLogFixture(name).replace(/^(?=.)/gm, `[pod/zk-${index}/server] `))
    .join('');
  assert.deepEqual(await explain(t, log), [
    1,
    'corrupt-snapshot zk-1',
    'peer-refuses-connections zk-0',
  ]);
});

test('--log uses the signatures of a custom profile, and rejects an invalid pattern', async (t) => {
  const writeProfile = (pattern: string) => {
    const signatures = [{ code: 'license', pattern, title: 'a', cause: 'b', remedy: 'c' }];
    return `--profile-file=${writeTempFile(t, JSON.stringify({ ...PROFILES.get('nats'), logs: { signatures } }))}`;
  };
  assert.deepEqual(await explain(t, 'license expired', writeProfile('expired$')), [1, 'license']);
  const { code, error } = await runDiagnoseWith(['--log=-', writeProfile('(')]);
  assert.equal(code, 2);
  assert.match(error, /pattern.*regular expression/);
});

test('--log reports bad usage in one line', async (t) => {
  const manyPods = Array.from({ length: 300 }, (_, index) => `[pod/p${index}/c] text\n`).join('');
  for (const args of [
    ['/nowhere'],
    [createTempFolder(t)],
    ['-', '--watch'],
    ['-', 'zk-0'],
    [writeTempFile(t, manyPods)],
  ]) {
    const { code, error } = await runDiagnoseWith(['--log', ...args]);
    assert.equal(code, 2);
    assert.match(error, /^quorum-probe: .*--log.*\n$/);
  }
});

test('scan --input points to diagnose --log if it receives a log', () => {
  for (const profile of ['zookeeper', 'etcd', 'redis-cluster', 'elasticsearch', 'cassandra']) {
    assert.match(
      explainUnsupportedInput(readLogFixture('data-dir-not-writable', profile)),
      /diagnose --log/,
    );
  }
});
