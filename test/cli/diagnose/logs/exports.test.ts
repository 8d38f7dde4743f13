import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { createChronologicalBuffer } from '../../../../src/cli/diagnose/logs/chronological.ts';
import {
  createTempFolder,
  LOG_FIXTURES,
  readLogFixture,
  runDiagnoseWith,
} from '../fake-cluster.ts';

const readCase = (name: string) => readFileSync(join(LOG_FIXTURES, '../log-exports', name));

async function explain(t: TestContext, log: string | Buffer, ...args: readonly string[]) {
  const path = join(createTempFolder(t), 'log');
  writeFileSync(path, log);
  const { code, out } = await runDiagnoseWith(['--log', path, '--json', ...args]);
  const diagnosis = diagnosisSchema.parse(JSON.parse(out));
  const found = diagnosis.causes
    .filter(({ severity }) => severity !== 'info')
    .map((cause) => [cause.code, ...cause.members].join(' '))
    .join();
  return { ...diagnosis, code, found };
}

for (const [name, expected, summary] of [
  ['broken.kibana-csv-newest-first.txt', 'corrupt-snapshot zk-2', /detected Apache ZooKeeper/],
  ['broken.log.gz', 'corrupt-snapshot', /snapshot/],
  ['containers.all.txt', '', /last joined/],
  ['empty.txt', '', /is empty/],
  ['kubectl-error.txt', '', /error message of kubectl/],
  ['pods.grep-H.txt', 'corrupt-snapshot zk-2', /^zk-2/],
  ['pods.stern.txt', 'corrupt-snapshot zk-2', /^zk-2/],
  ['recovered.logcli-newest-first.txt', '', /last joined/],
  ['recovered.loki-json-download.txt', '', /last joined/],
  ['refused.json-array-pretty.txt', 'peer-refuses-connections', /ZooKeeper/],
  ['other-system-read-as-zookeeper.txt', 'bootstrap-check-failed', /detected Elasticsearch/],
  ['zookeeper-log-level-hides-causes.txt', '', /ZOO_LOG_LEVEL=INFO/],
] as const) {
  test(`--log reads ${name}`, async (t) => {
    const result = await explain(t, readCase(name));
    assert.deepEqual([result.found, result.code], [expected, expected === '' ? 2 : 1]);
    assert.match(result.summary, summary);
  });
}

interface Row {
  readonly pod: string;
  readonly line: string;
  readonly time: string;
}

/** zk-2 fails, and zk-0 and zk-1 join afterwards. */
const ROWS = readCase('pods.stern.txt')
  .toString()
  .trimEnd()
  .split('\n')
  .map(
    (text, at): Row => ({
      pod: text.slice(0, 4),
      line: text.slice(15),
      time: `2026-12-20T10:00:0${at}Z`,
    }),
  );

const FORMATS: Readonly<Record<string, (row: Row) => string>> = {
  'stern with a namespace': ({ pod, line }) => `prod ${pod} zookeeper ${line}`,
  'stern JSON': ({ pod, line }) =>
    JSON.stringify({ message: line, podName: pod, containerName: 'zk' }),
  kubetail: ({ pod, line }) => `[${pod}] ${line}`,
  logcli: ({ pod, line, time }) => `${time} {container="zk", pod="${pod}"} ${line}`,
  'Fluent Bit': ({ pod, line, time }) =>
    JSON.stringify({ time, log: line, kubernetes: { pod_name: pod } }),
  journal: ({ pod, line, time }) => `Dec 20 ${time.slice(11, 19)} ${pod} java[7]: ${line}`,
  'journal JSON': ({ pod, line }) => JSON.stringify({ _HOSTNAME: pod, MESSAGE: line }),
  pdsh: ({ pod, line }) => `${pod}: ${line}`,
  Swarm: ({ pod, line }) => `${pod}.1.x8k2m1q9z7ab@node1    | ${line}`,
  'Compose in capitals': ({ pod, line }) => `${pod.toUpperCase()}  | ${line}`,
  'server IDs': ({ pod, line }) => line.replace('myid:3', `myid:${pod.slice(3)}`),
};

for (const [name, format] of Object.entries(FORMATS)) {
  test(`--log separates the servers in either order: ${name}`, async (t) => {
    for (const rows of [ROWS, ROWS.toReversed()]) {
      const { found } = await explain(t, rows.map(format).join('\n'));
      assert.match(found, /^corrupt-snapshot (?:zk-|myid )2(?:\.1)?$/i);
    }
  });
}

test('--log reads a JSON array that is longer than a line may be, in either order', async (t) => {
  const filler = Array.from({ length: 2_000 }, () => ({ pod: 'zk-1', line: 'INFO "}] \\' }));
  for (const rows of [ROWS, ROWS.toReversed()]) {
    for (const indent of [0, 2]) {
      const log = gzipSync(JSON.stringify([...filler, ...rows], null, indent));
      assert.equal((await explain(t, log)).found, 'corrupt-snapshot zk-2');
    }
  }
});

test('a newest-first log is refused once it exceeds the buffer', () => {
  const buffer = createChronologicalBuffer({ preview() {}, consume: () => assert.fail() });
  const entry = { pod: '', container: '', text: 'x'.repeat(65_536) };
  assert.throws(() => {
    for (let timeMs = 1_100; timeMs > 0; timeMs -= 1) buffer.push({ ...entry, timeMs });
  }, /newest first.*64 MiB/);
});

test('--log detects the system of every recorded log', async (t) => {
  for (const profile of readdirSync(LOG_FIXTURES)) {
    for (const file of readdirSync(join(LOG_FIXTURES, profile))) {
      const log = readLogFixture(file.replace(/\.txt$/, ''), profile);
      const result = await explain(t, log, '--profile=auto');
      assert.equal(result.profile.name, profile, file);
      // A JVM that refuses its options exits before the server logs anything.
      assert.equal(/\(detected /.test(result.summary), file !== 'jvm-option-refused.txt', file);
      assert.equal(result.found, (await explain(t, log, `--profile=${profile}`)).found, file);
      if (file.startsWith('healthy')) assert.equal(result.found, '', file);
    }
  }
});

test("--log does not take a client's log for a ZooKeeper log", async (t) => {
  const client = 'WARN org.apache.zookeeper.ClientCnxn: lost\njava.net.UnknownHostException: zk\n';
  const kafka = await explain(t, client.repeat(5) + readCase('kafka-without-profile.txt'));
  assert.equal(kafka.profile.name, 'kafka-kraft');
  const hadoop = await explain(t, `${client}INFO org.apache.hadoop.ipc.Client: connect timed out`);
  assert.deepEqual([hadoop.code, hadoop.found], [2, '']);
  const unknown = await explain(t, 'ERROR No space left on device');
  assert.equal(unknown.causes[0]?.certainty, 'suspected');
  assert.match(unknown.summary, /assumed Apache ZooKeeper/);
});

test('--log says what the input is if it is not a log', async (t) => {
  for (const [input, summary] of [
    [Buffer.from('504b03041400', 'hex'), /zip archive/],
    [Buffer.from(Array.from({ length: 256 }, (_, at) => at)), /binary data/],
    ['State Recv-Q Send-Q Local Peer\nLISTEN 0 50 *:2181 *:*\n', /scan --input/],
    ['apiVersion: v1\nkind: Pod\n', /does not look like a log/],
  ] as const) {
    assert.match((await explain(t, input)).summary, summary);
  }
});

const FATAL = [
  'ERROR [main:QuorumPeerMain@1] - Unexpected exception, exiting abnormally',
  'java.lang.RuntimeException: wrapper',
  '\tat a.B.c(B.java:1)',
  'Caused by: java.lang.IllegalStateException: https://user:secret@host',
  'ERROR [main:ServiceUtils@48] - Exiting JVM with code 1\n',
].join('\n');

test('--log quotes an unrecognized error and its root exception until the member joins', async (t) => {
  for (const args of [[], ['--profile=nats']]) {
    const { code, found, causes } = await explain(t, FATAL, ...args);
    assert.deepEqual([code, found], [2, 'unrecognized-error']);
    assert.deepEqual(causes[0]?.evidence, [
      FATAL.split('\n')[0],
      'Caused by: java.lang.IllegalStateException: https://user:***@host',
    ]);
  }
  assert.equal((await explain(t, FATAL + readLogFixture('healthy.leader'))).found, '');
  const { found } = await explain(t, readLogFixture('peer-refuses-connections') + FATAL);
  assert.equal(found, 'unrecognized-error,peer-refuses-connections');
});

test('--log quotes the root exception of a known error', async (t) => {
  const root = 'Caused by: java.lang.NumberFormatException: For input string: "2s"';
  const log = `ERROR Invalid config, exiting abnormally\norg.apache.zookeeper.server.quorum.QuorumPeerConfig$ConfigException: Error processing /conf/zoo.cfg\n\tat a.B.c(B.java:1)\n${root}\n`;
  const { found, causes } = await explain(t, log);
  assert.deepEqual([found, causes[0]?.evidence.at(-1)], ['invalid-configuration', root]);
});

test('--log quotes the reason that follows the announcement of an exit', async (t) => {
  const lines = ['BOOT FAILED', '===========', 'odd reason'].map(
    (text) => `[error] <0.1.0> ${text}`,
  );
  const { causes } = await explain(t, lines.join('\n'), '--profile=nats');
  assert.deepEqual(causes[0]?.evidence, [lines[2]]);
});

test('--log reads no-break spaces as spaces', async (t) => {
  for (const log of [
    readLogFixture('corrupt-snapshot'),
    readLogFixture('corrupt-snapshot') + readLogFixture('healthy.leader'),
    FATAL + readLogFixture('healthy.leader'),
    readCase('pods.stern.txt').toString(),
    readCase('broken.kibana-csv-newest-first.txt').toString(),
    JSON.stringify(ROWS, null, 2),
  ]) {
    const { found } = await explain(t, log.replaceAll(' ', '\u00a0'));
    assert.equal(found, (await explain(t, log)).found);
  }
});

test('--log does not take a line number for the whole line', async (t) => {
  for (const line of ['42', 'store.py:42']) {
    const log = JSON.stringify({ level: 'error', event: 'No space left on device', line });
    assert.equal((await explain(t, log)).code, 1);
  }
});

test('--log and --from say that they take only one path', async () => {
  for (const [flag, message] of [
    ['--log', /"b\.log": --log takes one file only/],
    ['--from', /"b\.log": --from takes one folder only/],
  ] as const) {
    const { code, error } = await runDiagnoseWith([flag, 'a.log', 'b.log']);
    assert.equal(code, 2);
    assert.match(error, message);
  }
});
