// test/extended/lab/logs/record.ts recorded the fixtures from real servers. Each is named CODE.txt or CODE.VARIANT.txt.
// A log without a known error is named healthy, or recovered if it has errors that no longer matter,
// or out if it does not show a join.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { readLogLines } from '../../../../src/cli/diagnose/logs/lines.ts';
import { createLogScanner } from '../../../../src/cli/diagnose/logs/scanner.ts';
import { REPLACE_PODS } from '../../../../src/common/problems/restart-steps.ts';
import { VOLUME_REPAIR_HINT } from '../../../../src/common/problems/steps.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';
import { ZOOKEEPER_LOG_RULES } from '../../../../src/systems/zookeeper/logs.ts';
import { LOG_FIXTURES, readLogFixture } from '../fake-cluster.ts';

async function scan(chunks: Iterable<Uint8Array>, profile = 'zookeeper') {
  const rules = PROFILES_WITH_LOGS.get(profile)?.logs;
  assert.ok(rules);
  const scanner = createLogScanner(rules);
  await readLogLines(chunks, scanner.push);
  return scanner.getResult();
}

async function findCode(...fixtures: readonly string[]): Promise<string | undefined> {
  const { match } = await scan(fixtures.map((name) => Buffer.from(readLogFixture(name))));
  return match?.signature.code;
}

const TIMESTAMP = '2026-01-02T03:04:05.123456789Z';

/** The forms in which users paste a log. */
const FORMATS: Readonly<Record<string, (log: string) => Buffer>> = {
  plain: (log) => Buffer.from(log),
  'kubectl prefixes': (log) => Buffer.from(log.replace(/^/gm, `[pod/zk-0/server] ${TIMESTAMP} `)),
  'UTF-16 with CRLF': (log) => Buffer.from(`\ufeff${log.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'JSON lines': (log) =>
    Buffer.from(
      log.replace(/^[^{\n].*/gm, (line) => JSON.stringify({ log: `${line}\n`, time: TIMESTAMP })),
    ),
  colors: (log) => Buffer.from(log.replaceAll('Exception', '\u001b[31mException\u001b[0m')),
};

const FIXTURES = readdirSync(LOG_FIXTURES).flatMap((profile) =>
  readdirSync(join(LOG_FIXTURES, profile)).map((file) => {
    const name = file.replace(/\.txt$/, '');
    return { profile, name, log: readLogFixture(name, profile) };
  }),
);

for (const { profile, name, log } of FIXTURES) {
  test(`a real ${profile} log is recognized in every format: ${name}`, async () => {
    for (const [format, encode] of Object.entries(FORMATS)) {
      const { state, match, advisory } = await scan([encode(log)], profile);
      const found = (match ?? advisory)?.signature.code ?? (state === 'joined' ? 'healthy' : state);
      assert.equal(found, name.split('.')[0]?.replace('recovered', 'healthy'), format);
    }
  });
}

/** The signatures that no real server could be made to log, each with the reason. */
const UNPROVOKED_ZOOKEEPER_SIGNATURES: Readonly<Record<string, string>> = {
  'election-listener-closed': 'a complete log also has the more specific error before this line',
  'wildcard-address-announced': 'the lab has no release before 3.5.8 that announces its address',
};

test('each ZooKeeper signature matches a real log, or is listed as not provoked', async () => {
  const tunnelLogs = join(LOG_FIXTURES, '../ztunnel-logs');
  const unmatched = new Set(ZOOKEEPER_LOG_RULES.signatures.map(({ code }) => code));
  for (const folder of [join(LOG_FIXTURES, 'zookeeper'), tunnelLogs]) {
    for (const file of readdirSync(folder)) {
      const { match, advisory } = await scan([readFileSync(join(folder, file))]);
      unmatched.delete((match ?? advisory)?.signature.code ?? '');
    }
  }
  assert.deepEqual(unmatched, new Set(Object.keys(UNPROVOKED_ZOOKEEPER_SIGNATURES)));
});

const SIGNATURES = [
  ...new Set([...PROFILES_WITH_LOGS.values()].flatMap(({ logs }) => logs?.signatures ?? [])),
];

/** These remedies move an empty file, or move files to where the server reads them. */
const KEEP_ALL_WRITES = ['transaction-log-truncated', 'data-dirs-mixed-up'];

test('a remedy checks the quorum before it moves data, and never deletes data', () => {
  for (const { code, remedy } of SIGNATURES) {
    // ZooKeeper's comparison removes the local files that it has written itself.
    const rest = remedy
      .replace(REPLACE_PODS.text, '')
      .replace('rm -f txn.fixed &&', '')
      .replace('rm -rf intact/joined damaged/*/rest damaged/*/last intact/*/last;', '');
    assert.doesNotMatch(rest, /\b(?:delete|rm)\b/i, code);
    if (/\bmove\b/i.test(remedy) && !KEEP_ALL_WRITES.includes(code))
      assert.match(remedy, /(?:have|needs) a quorum.*\bmove\b/i, code);
  }
});

test('a remedy that changes a file on the volume says how to reach the volume', () => {
  const changesFile =
    /\b(?:move|rename|edit|delete)\b|\b(?:set|write|correct)\b[^.]*\b(?:myid|owner)\b|restore an? (?:intact copy|backup)|\.sh format|--fix/i;
  const changing = SIGNATURES.filter(({ remedy }) =>
    changesFile.test(remedy.replace(REPLACE_PODS.text, '')),
  );
  assert.ok(changing.length > 20);
  for (const { code, remedy } of changing)
    assert.ok(remedy.includes(VOLUME_REPAIR_HINT.text), code);
});

test('every profile with signatures tracks starting, joining and leaving', () => {
  for (const { name, logs } of PROFILES_WITH_LOGS.values()) {
    if (logs !== undefined) assert.ok(logs.started && logs.joined && logs.left, name);
  }
});

for (const [profile, join, leave] of [
  ['cassandra', 'Startup complete', 'Announcing shutdown'],
  ['nifi', 'Node reconnected.', 'Node disconnected due to Lack of Heartbeat'],
  ['rabbitmq', 'Server startup complete', 'RabbitMQ is asked to stop...'],
  ['redis-cluster', 'Cluster state changed: ok', 'Cluster state changed: fail'],
  ['redis-sentinel', '-sdown master a\n-odown master a', '+odown master a 10.0.0.2 1'],
  ['redis-sentinel', '+switch-master a 10.0.0.1 1 10.0.0.2 1', '+odown master a 10.0.0.2 1'],
] as const) {
  test(`a ${profile} member leaves, and joins with ${JSON.stringify(join)}`, async () => {
    assert.equal((await scan([Buffer.from(`${join}\n${leave}`)], profile)).state, 'out');
    const result = await scan([Buffer.from(`${leave}\n${join}`)], profile);
    assert.deepEqual(result, { state: 'joined', match: null });
  });
}

test('a saved snapshot resolves a full disk, but it is not a join', async () => {
  const log = Buffer.from('No space left on device\nDB saved on disk');
  assert.deepEqual(await scan([log], 'redis-cluster'), { state: 'unknown', match: null });
});

test('a symptom outlasts a restart and the lines of an outage, until the leader is reached', async () => {
  const refused = 'ZooKeeperServer not running\n'.repeat(9);
  const log = `Connect timed out\n${refused}Reading configuration from: zoo.cfg\n`;
  assert.equal((await scan([Buffer.from(log)])).match?.signature.code, 'peer-unreachable');
  const { match } = await scan([Buffer.from(`${log}LEADER ELECTION TOOK`)]);
  assert.equal(match, null);
});

test('a refused JVM option is resolved once the server starts', async () => {
  const log = "Unrecognized VM option 'X'\nReading configuration from: zoo.cfg";
  assert.equal((await scan([Buffer.from(log)])).match, null);
});

test('a refused JVM option outranks the error of the previous run', async () => {
  const log = "No space left on device\nUnrecognized VM option 'X'";
  assert.equal((await scan([Buffer.from(log)])).match?.signature.code, 'jvm-option-refused');
});

for (const code of ['own-name-unresolved', 'own-address-not-local']) {
  test(`${code} hides no later error once the server has opened its election port`, async () => {
    const keepErrors = (log: string) => log.replace(/.* INFO .*/g, '');
    const [attempts = ''] = readLogFixture(code).split(/.*Leaving listener thread/);
    const [bind] = /.*is accepting connections now.*\n/.exec(readLogFixture('sasl-failed')) ?? [];
    const later = keepErrors(readLogFixture('sasl-failed'));
    const scanFor = async (log: string) => (await scan([Buffer.from(log)])).match?.signature.code;
    assert.equal(await scanFor(`${attempts}${bind}${later}`), 'sasl-failed');
    assert.equal(await scanFor(`${attempts}${later}`), code);
    assert.equal(await scanFor(`${bind}${attempts}`), code);
  });
}

test('a successful join supersedes earlier errors', async () => {
  assert.equal(await findCode('peer-name-unresolved', 'healthy.follower'), undefined);
  assert.equal(await findCode('corrupt-snapshot', 'healthy.leader'), undefined);
  assert.equal(await findCode('healthy.follower', 'peer-name-unresolved'), 'peer-name-unresolved');
});

test('connection errors are ignored while the member is in the quorum', async () => {
  const errors = readLogFixture('peer-name-unresolved').replace(/.* INFO .*/g, '');
  const { state, match } = await scan([Buffer.from(readLogFixture('healthy.leader') + errors)]);
  assert.deepEqual([state, match], ['joined', null]);
});

test('the error of the latest run is reported, or that of the previous run if it has none yet', async () => {
  assert.equal(await findCode('disk-full', 'myid-invalid'), 'myid-invalid');
  const [start] = readLogFixture('myid-invalid').split('\n');
  const { match } = await scan([Buffer.from(readLogFixture('disk-full') + start)]);
  assert.equal(match?.signature.code, 'disk-full');
});

test('a JSON entry can hold the message and the exception in separate fields', async () => {
  const entry = {
    message: 'Exception while listening',
    thrown: { name: 'java.net.BindException', message: 'Cannot assign requested address' },
  };
  const { match } = await scan([Buffer.from(JSON.stringify(entry))]);
  assert.equal(match?.signature.code, 'own-address-not-local');
});

test('the result does not depend on where the stream is split', async () => {
  const log = Buffer.from(readLogFixture('peer-refuses-connections').replaceAll('\n', '\r\n'));
  const expected = await scan([log]);
  for (const size of [1, 7, 1_000]) {
    const chunks = Array.from({ length: Math.ceil(log.length / size) }, (_, index) =>
      log.subarray(index * size, (index + 1) * size),
    );
    assert.deepEqual(await scan(chunks), expected);
  }
});

test('the quoted line is short, contains the match, and has no control characters', async () => {
  const line = `${'x'.repeat(5_000)}\u0007\u202e No space left on device ${'y'.repeat(500_000)}`;
  const [quoted = ''] = (await scan([Buffer.from(line)])).match?.lines ?? [];
  assert.match(quoted, /^\P{C}{0,100}No space left on device\P{C}{0,200}$/u);
});

test('connection errors are superseded once the member reaches the leader', async () => {
  const elected = /.*LEADER ELECTION TOOK.*/.exec(readLogFixture('epoch-ahead-of-leader'))?.[0];
  const { state, match } = await scan([
    Buffer.from(readLogFixture('peer-name-unresolved') + elected),
  ]);
  assert.deepEqual([state, match], ['out', null]);
});

test("no remedy takes a NiFi node's flow away, because that can strand its queued data", () => {
  const signatures = PROFILES_WITH_LOGS.get('nifi')?.logs?.signatures ?? assert.fail();
  for (const { code, remedy } of signatures)
    assert.doesNotMatch(remedy, /\b(?:move|remove|rename)\b/i, code);
});

test('an alarm that a starting server replays is resolved by its first join', async () => {
  const log = 'starting an etcd server\nalarm NOSPACE raised by peer 1\npublished local member';
  assert.deepEqual(await scan([Buffer.from(log)], 'etcd'), { state: 'joined', match: null });
});

test('a Kafka follower has joined only if it has learned of a leader from another node', async () => {
  for (const [from, expected] of [
    ['null', 'out'],
    ['ProspectiveState(epoch=12, leaderId=OptionalInt[1])', 'out'],
    ['ProspectiveState(epoch=1, leaderId=OptionalInt[2])', 'joined'],
    ['UnattachedState(epoch=12, leaderId=OptionalInt.empty)', 'joined'],
    ['FollowerState(fetchTimeoutMs=2000, epoch=11, leader=2)', 'joined'],
  ]) {
    const log = [
      'Starting controller',
      'Connection to node 1 (a:9093) could not be established.',
      `Completed transition to FollowerState(fetchTimeoutMs=2000, epoch=12, leader=1) from ${from}`,
    ].join('\n');
    const result = await scan([Buffer.from(log)], 'kafka-kraft');
    assert.deepEqual(result, { state: expected, match: null }, from);
  }
});
