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

async function diagnose(t: TestContext, lines: readonly string[], ...args: readonly string[]) {
  const path = writeTempFile(t, lines.join('\n'));
  const { out } = await runDiagnoseWith(['--log', path, '--json', ...args]);
  const { summary, causes } = diagnosisSchema.parse(JSON.parse(out));
  return { summary, causes, found: causes.map(({ code, severity }) => `${code} ${severity}`) };
}

const JOIN = 'INFO Peer state changed: following - broadcast';
const CRASH = [
  'ERROR Unexpected exception, exiting abnormally',
  'java.lang.IllegalStateException: odd',
];

test('--log says that a member has left, and quotes its last lines', async (t) => {
  const lines = [JOIN, 'INFO Peer state changed: looking'];
  const { summary, causes, found } = await diagnose(t, lines);
  assert.match(summary, /no join after the member last started or left.*cause unknown/);
  assert.deepEqual([found, causes[0]?.evidence], [['last-log-lines info'], lines]);
});

test('--log quotes the last lines of a log without a state only if they are not routine', async (t) => {
  assert.deepEqual((await diagnose(t, ['INFO Snapshotting'])).found, []);
  assert.deepEqual((await diagnose(t, ['WARN odd', JOIN])).found, []);
  for (const last of ['ZOO_SERVERS must be set', 'java.lang.IllegalStateException: odd']) {
    const { causes, found } = await diagnose(t, ['INFO Snapshotting', last]);
    assert.deepEqual([found, causes[0]?.evidence.at(-1)], [['last-log-lines info'], last]);
  }
});

test('--log reports the failed command at the end of a log', async (t) => {
  for (const failed of [
    "cp: cannot stat '/a': No such file or directory",
    '/start.sh: line 4: MY_ID: unbound variable',
    'exec /start.sh: exec format error',
    'zookeeper 14:20:31.19 ERROR ==> The ZOO_SERVERS variable is empty',
  ]) {
    const { summary, causes, found } = await diagnose(t, [failed]);
    assert.doesNotMatch(summary, /log level/);
    assert.deepEqual([found, causes[0]?.evidence], [['unrecognized-error critical'], [failed]]);
    assert.equal((await diagnose(t, [JOIN, failed])).found[0], 'unrecognized-error warning');
    assert.deepEqual((await diagnose(t, [failed, JOIN])).found, []);
  }
});

test('--log adds the last lines to an outage, and ranks a fatal error before the outage', async (t) => {
  const lines = ['INFO FastLeaderElection - Notification time out: 60000', 'WARN odd vote'];
  const { summary, causes } = await diagnose(t, lines);
  assert.match(summary, /not in a quorum; cause unknown/);
  assert.deepEqual(
    causes.map(({ evidence }) => evidence),
    lines.map((line) => [line]),
  );
  const { found } = await diagnose(t, [...lines, ...CRASH]);
  assert.deepEqual(found.slice(0, 2), ['unrecognized-error critical', 'no-leader critical']);
});

test('--log names an outage beside the symptom that ranks before it', async (t) => {
  const lines = ['INFO Notification time out: 60000', 'WARN Connect timed out'];
  const { summary, found } = await diagnose(t, lines);
  assert.match(summary, /time out.*; the member is not in a quorum/);
  assert.deepEqual(found, ['peer-unreachable critical']);
});

test('--log quotes each different error that a join dismisses', async (t) => {
  const full = 'java.io.IOException: No space left on device';
  const { causes } = await diagnose(t, [...CRASH, JOIN, ...CRASH, JOIN, 'WARN a', full, JOIN]);
  assert.deepEqual(causes[0]?.evidence, [...CRASH, full]);
});

test('--log reports an error that the server survived as a warning', async (t) => {
  assert.deepEqual((await diagnose(t, ['ERROR odd request'])).found, [
    'unrecognized-error warning',
  ]);
});

test('--log quotes a fatal error that a later join or start dismisses', async (t) => {
  const start = 'INFO Reading configuration from: zoo.cfg';
  for (const later of [
    [JOIN],
    [start, 'INFO Using checkIntervalMs=1'],
    [start, 'WARN Connect timed out'],
  ]) {
    const note = (await diagnose(t, [...CRASH, ...later])).causes.at(-1);
    assert.deepEqual(
      [note?.code, note?.severity, note?.evidence],
      ['earlier-error', 'info', CRASH],
    );
    assert.match(note?.summary ?? '', /IllegalStateException: odd/);
    assert.match(note?.remedy ?? '', /one server/);
  }
  const named = await diagnose(
    t,
    [...CRASH, JOIN].map((line) => `[pod/zk-0/server] ${line}`),
  );
  assert.deepEqual(named.found, ['earlier-error info']);
  assert.doesNotMatch(named.causes[0]?.remedy ?? '', /one server/);
});

test('--log does not call the error of a crash loop resolved', async (t) => {
  const start = 'INFO Reading configuration from: zoo.cfg';
  for (const run of [[start, ...CRASH].join('\n'), readLogFixture('corrupt-snapshot')]) {
    for (const lines of [
      [run, run, run],
      [run, run, start],
    ]) {
      const { found } = await diagnose(t, lines);
      assert.match(found[0] ?? '', /critical$/);
      assert.ok(!found.includes('earlier-error info'));
    }
  }
});

test('--log finds the exception in a log that is quoted with >', async (t) => {
  const { causes } = await diagnose(
    t,
    CRASH.map((line) => `> ${line}`),
  );
  assert.deepEqual(causes[0]?.evidence, CRASH);
});

test('--log detects an old etcd by its Go paths', async (t) => {
  const lines = ['panic: odd', 'github.com/coreos/etcd/raft.(*raftLog).commitTo(0xc4, 0x1)'];
  assert.match((await diagnose(t, lines)).summary, /detected etcd/);
});
