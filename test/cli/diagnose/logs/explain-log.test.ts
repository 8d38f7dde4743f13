import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { explainUnsupportedInput } from '../../../../src/cli/scan/listings/formats.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';
import { createTempFolder, readLogFixture, runDiagnoseWith } from '../fake-cluster.ts';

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
    return `--profile-file=${writeTempFile(t, JSON.stringify({ ...PROFILES_WITH_LOGS.get('nats'), logs: { signatures } }))}`;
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
  for (const [code, failed] of [
    ['start-failed', "cp: cannot stat '/a': No such file or directory"],
    ['start-failed', '/start.sh: line 4: MY_ID: unbound variable'],
    ['start-failed', 'exec /start.sh: exec format error'],
    ['start-failed', 'zookeeper 14:20:31.19 ERROR ==> The ZOO_SERVERS variable is empty'],
  ] as const) {
    const { summary, causes, found } = await diagnose(t, [failed]);
    assert.doesNotMatch(summary, /log level/);
    assert.deepEqual([found, causes[0]?.evidence], [[`${code} critical`], [failed]]);
    assert.equal((await diagnose(t, [JOIN, failed])).found[0], 'unrecognized-error warning');
    assert.deepEqual((await diagnose(t, [failed, JOIN])).found, []);
  }
});

test('--log ranks the later failure before an error that the start script survived', async (t) => {
  const survived = "mkdir: cannot create directory '/logs': Permission denied";
  for (const [code, lines] of [
    ['corrupt-snapshot', [readLogFixture('corrupt-snapshot')]],
    ['epoch-mismatch', [readLogFixture('epoch-mismatch')]],
    ['unrecognized-error', CRASH],
    ['start-failed', ['Error: Could not find or load main class Server']],
    ['start-failed', ['/start.sh: line 4: MY_ID: unbound variable']],
  ] as const) {
    const alone = await diagnose(t, lines);
    const { summary, causes, found } = await diagnose(t, [survived, ...lines]);
    assert.deepEqual(found, [`${code} critical`, 'start-failed warning']);
    assert.equal(summary, alone.summary);
    assert.equal(causes[0]?.remedy, alone.causes[0]?.remedy);
    assert.deepEqual(causes[1]?.evidence, [survived]);
  }
});

test('--log adds the last lines to an outage, and ranks a fatal error before the outage', async (t) => {
  const lines = ['INFO FastLeaderElection - Notification time out: 60000', 'WARN odd vote'];
  const { summary, causes } = await diagnose(t, lines);
  assert.match(summary, /not in a quorum; the log also shows "WARN odd vote"/);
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

const START = '10:00:00 INFO QuorumPeerConfig - Reading configuration from: zoo.cfg';
const MISSING_COMMAND = 'bash: line 1: envsubst: command not found';
const CHOWN_ERROR = "chown: changing ownership of '/conf': Read-only file system";
const BAD_CONFIG =
  '10:00:01 ERROR Invalid config, exiting abnormally\norg.a.QuorumPeerConfig$ConfigException: Error processing';
const UNKNOWN_CRASH =
  '10:00:01 ERROR Unexpected exception, exiting abnormally\njava.lang.IllegalStateException: odd';
const SESSIONS = '10:00:09 INFO QuorumPeer - Committing global session 0x1\n'.repeat(400);
const OTHER_WARNINGS = [...'ghijklmnopqrstuvwxyz'].map(
  (name) => `10:00:05 WARN ${name} is deprecated`,
);

for (const [name, lines, headline] of [
  [
    'a known error after a script error',
    [MISSING_COMMAND, START, BAD_CONFIG],
    /^the server cannot load/,
  ],
  [
    'an unknown crash after a script error',
    [CHOWN_ERROR, MISSING_COMMAND, '10:00:00 INFO banner', START, UNKNOWN_CRASH],
    /^the server exits with .*IllegalStateException: odd/,
  ],
  [
    'the last of two script errors',
    [MISSING_COMMAND, 'cat: /a: No such file or directory'],
    /script fails: cat: /,
  ],
  [
    'a known error after a harmless script error',
    [CHOWN_ERROR, START, BAD_CONFIG],
    /^the server cannot load/,
  ],
  [
    'a crash after a normal start',
    [MISSING_COMMAND, START, JOIN, UNKNOWN_CRASH],
    /^the server exits with "Unexpected.*odd"/,
  ],
  [
    'the latest run after the script was repaired',
    [MISSING_COMMAND, START, UNKNOWN_CRASH, START, BAD_CONFIG],
    /^the server cannot load/,
  ],
  ['nothing if the server starts normally', [MISSING_COMMAND, START, JOIN], /no known error/],
  [
    "the JVM's reason without advice about the log level",
    ['Error occurred during initialization of VM', 'Could not reserve enough space'],
    /^the JVM cannot start.*enough space \(.*\)$/,
  ],
  [
    'a warning before many other lines',
    ['10:00:03 WARN Quota exceeded', ...OTHER_WARNINGS, SESSIONS],
    /"Quota exceeded"/,
  ],
  [
    'an error without its password',
    [JOIN, '10:00:03 ERROR Cannot reach https://me:hunter2@db/', SESSIONS],
    /"Cannot reach (?!.*hunter2)/,
  ],
  [
    "no warning that a sidecar's test connection causes",
    [
      JOIN,
      '10:00:03 WARN QuorumCnxManager - Exception reading or writing challenge',
      'java.io.EOFException',
    ],
    /no known error/,
  ],
  [
    'no warning that a join has resolved',
    [START, '10:00:01 WARN Cannot vote', JOIN],
    /no known error/,
  ],
  [
    'a lost quorum before a refused client',
    [
      START,
      'WARN Too many connections from /10.0.0.1 - max is 60',
      'INFO Notification time out: 60000',
    ],
    /^the member is not in a quorum/,
  ],
] as const) {
  test(`the headline of --log names ${name}`, async (t) => {
    const { out } = await runDiagnoseWith(['--log', writeTempFile(t, lines.join('\n')), '--json']);
    assert.match(diagnosisSchema.parse(JSON.parse(out)).summary, headline);
  });
}

const COPY_ERROR = "cp: cannot create regular file '/conf/a.cfg': Read-only file system";

for (const [situation, log, hasFailed] of [
  [
    'a prompt follows its error',
    `${COPY_ERROR}\ncommand terminated with exit code 1\nme@host:~$`,
    true,
  ],
  ['it gives up without a level', 'Reading the key\nCould not decrypt the key', true],
  ['it starts the server after an error', `${COPY_ERROR}\nStarting the server`, false],
  ['it continues after a failed attempt', 'Could not reach the seed\nStarting the server', false],
  ['it prints only its progress', 'Preparing truststore\nCertificate was added', false],
] as const) {
  test(`a start script has ${hasFailed ? '' : 'not '}failed if ${situation}`, async (t) => {
    assert.equal((await explain(t, log)).includes('start-failed'), hasFailed);
  });
}
