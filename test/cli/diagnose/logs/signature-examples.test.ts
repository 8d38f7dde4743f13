import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as z from 'zod';
import { readSignatureSteps } from '../../../../src/agent/report/text-remedies.ts';
import { explainLoggedError } from '../../../../src/cli/diagnose/analyze/explanations.ts';
import { createLogScanner } from '../../../../src/cli/diagnose/logs/scanner.ts';
import type { LogRules } from '../../../../src/common/model/log-schema.ts';
import { createGeneralState } from '../../../../src/common/problems/repair-state.ts';
import { selectSteps } from '../../../../src/common/problems/select-steps.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';
import {
  createTempFolder,
  LOG_FIXTURES,
  readLogFixture,
  runDiagnoseWith,
} from '../fake-cluster.ts';
import { EXAMPLES, repeatLine, SHARED_EXAMPLES, UNKNOWN_PEER } from './signature-examples.ts';

function getRules(profile: string): LogRules {
  const rules = PROFILES_WITH_LOGS.get(profile)?.logs;
  assert.ok(rules, profile);
  return rules;
}

function findMatch(rules: LogRules, log: string) {
  const scanner = createLogScanner(rules);
  for (const line of log.split('\n')) scanner.push(line);
  const { match, advisory } = scanner.getResult();
  return match ?? advisory ?? null;
}

function takeFirstScreen(output: string): string {
  return output.split('\n').slice(0, 12).join('\n');
}

test('the log rules of every profile have examples', () => {
  const listPatterns = ({ signatures }: LogRules) =>
    signatures.map(({ pattern }) => pattern).join();
  const covered = Object.keys(EXAMPLES).map(getRules).map(listPatterns);
  for (const { name, logs } of PROFILES_WITH_LOGS.values()) {
    assert.ok(logs === undefined || covered.includes(listPatterns(logs)), name);
  }
});

for (const [profile, examples] of Object.entries(EXAMPLES)) {
  const rules = getRules(profile);
  for (const signature of rules.signatures) {
    const { code } = signature;
    test(`${profile} ${code} matches its error and not a similar line, and its remedy fits the first screen`, async (t) => {
      const example = [...examples, ...SHARED_EXAMPLES].find(([name]) => name === code);
      assert.ok(example, 'add an entry to signature-examples.ts');
      const [, negative, ...written] = example;
      const positives = written.length > 0 ? written : [readLogFixture(code, profile)];
      for (const log of positives) assert.equal(findMatch(rules, log)?.signature.code, code, log);
      assert.notEqual(findMatch(rules, negative)?.signature.code, code);

      const path = join(createTempFolder(t), 'log');
      writeFileSync(path, positives[0] ?? '');
      const { out } = await runDiagnoseWith(['--log', path, '--profile', profile]);
      // The later steps of a long repair may follow the first screen.
      const [first] = selectSteps(
        readSignatureSteps(signature),
        createGeneralState(code, 'unknown'),
      );
      const sentence = first?.text.split('. ', 1)[0] ?? assert.fail();
      assert.ok(takeFirstScreen(out).replace(/\s+/g, ' ').includes(sentence), out);
    });
  }
}

test('no signature matches any tail of the log of a healthy server', () => {
  for (const profile of readdirSync(LOG_FIXTURES)) {
    const rules = getRules(profile);
    for (const file of readdirSync(join(LOG_FIXTURES, profile))) {
      if (!file.startsWith('healthy')) continue;
      // A user may pass any tail of the log, so the lines that show the join may be missing.
      const lines = readLogFixture(file.replace(/\.txt$/, ''), profile).split('\n');
      for (const start of lines.keys()) {
        assert.equal(
          findMatch(rules, lines.slice(start).join('\n')),
          null,
          `${profile}/${file}:${start}`,
        );
      }
    }
  }
});

test('a conflict that both sides log is suspected, and the remedy first finds the faulty side', () => {
  const conflicts =
    /^(?:cluster-id-mismatch|duplicate-myid|epoch-ahead-of-leader|removed-member-connects|peer-cluster-name-mismatch|address-already-in-ring|cookie-mismatch|cluster-membership-conflict|flow-mismatch|unknown-member-connects|duplicate-node-id)$/;
  const signatures = Object.keys(EXAMPLES).flatMap((profile) => getRules(profile).signatures);
  for (const signature of signatures.filter(({ code }) => conflicts.test(code))) {
    const { certainty, steps, code } = explainLoggedError('a-0', { signature, lines: [] }, true);
    assert.equal(certainty, 'suspected', code);
    assert.match(steps[0]?.text ?? '', /find the faulty side first/i, code);
  }
});

test('a wildcard address is suspected only with the bind and a long election of an affected release', () => {
  const findCode = (bind: string, timeout: string, thread = '') =>
    findMatch(
      getRules('zookeeper'),
      [
        `My election bind port: ${bind}:3888`,
        `${thread} Have smaller server identifier, so dropping the connection: (2, 1)`,
        `${thread} Notification time out: ${timeout}`,
      ].join('\n'),
    )?.signature.code;
  assert.equal(findCode('/0.0.0.0', '6400'), 'wildcard-address-announced');
  assert.equal(findCode('/0.0.0.0', '400'), undefined);
  assert.equal(findCode('0.0.0.0/0.0.0.0', '6400'), 'no-leader');
  assert.equal(findCode('zk-0/10.0.0.1', '6400'), 'no-leader');
  assert.equal(findCode('/0.0.0.0', '6400', '[QuorumPeer[myid=1]/0.0.0.0:2181]'), 'no-leader');
});

test('standalone mode is a confirmed critical fault only for a server that has peers', () => {
  const match = findMatch(getRules('zookeeper'), readLogFixture('standalone-mode'));
  assert.ok(match);
  const results = [
    explainLoggedError('zk-0', match, true),
    explainLoggedError('', match, false),
    explainLoggedError('zk-0', match, false),
  ];
  assert.deepEqual(
    results.map(({ severity, certainty }) => `${severity} ${certainty}`),
    ['critical confirmed', 'warning suspected', 'warning suspected'],
  );
});

test('a crash outranks standalone mode until the server has started successfully', () => {
  const start = 'Reading configuration from: zoo.cfg\nrunning in standalone mode';
  const crashLoop = `${start}\njava.net.BindException: Address already in use\n${start}`;
  const findCode = (log: string) => findMatch(getRules('zookeeper'), log)?.signature.code;
  assert.equal(findCode(crashLoop), 'port-in-use');
  assert.equal(findCode(`${crashLoop}\nUsing checkIntervalMs=60000`), 'standalone-mode');
});

for (const [profile, examples] of Object.entries(EXAMPLES)) {
  test(`the known messages of ${profile} are explained without --profile`, async (t) => {
    const path = join(createTempFolder(t), 'log');
    for (const [code, , message] of examples) {
      if (message === undefined) continue;
      writeFileSync(path, message);
      const { out } = await runDiagnoseWith(['--log', path]);
      assert.match(out, new RegExp(`^${code} \\(`, 'm'), message);
    }
  });
}

// These lines are modelled on the scripts of common images.
for (const [log, isRejected] of [
  ['kafka 07:41:12.20 ERROR ==> The allowed values for KAFKA_ENABLE_KRAFT are: yes no', true],
  [
    'KAFKA_LISTENERS is required.\nCommand [/usr/local/bin/dub ensure KAFKA_LISTENERS] FAILED !',
    true,
  ],
  [
    'error: RABBITMQ_NODE_PORT is set but deprecated\nPlease use a configuration file instead',
    true,
  ],
  ['2026-01-05 07:41:12+00:00 [ERROR] [Entrypoint]: The password option is not specified', true],
  [
    'ERROR: Both ELASTIC_PASSWORD_FILE and ELASTIC_PASSWORD are set. These are mutually exclusive.',
    true,
  ],
  ['etcd 07:41:12.20 ERROR ==> The other members did not answer', false],
  ['zookeeper 07:41:12.20 WARN  ==> ALLOW_ANONYMOUS_LOGIN should not be set in production', false],
  [
    'CLUSTER_ID not set. Using a default\n[2026-01-05 07:41:12,200] INFO Starting the server',
    false,
  ],
] as const) {
  test(`a rejected setting is ${isRejected ? '' : 'not '}reported for ${JSON.stringify(log)}`, async (t) => {
    const path = join(createTempFolder(t), 'log');
    writeFileSync(path, log);
    const { first } = await runDiagnoseWith(['--log', path]);
    assert.equal(first.includes('rejects a setting'), isRejected, first);
  });
}

for (const [log, isQuoted] of [
  ['/opt/Start.sh: line 7: PORT: choose one', true],
  ['/entrypoint.sh: 12: PEERS: who are they', true],
  ['sh: 1: SEED: using none', true],
  ['bash: -c: line 2: SIZE: the level INFO is too low', true],
  ['start.sh:3: ZONE: name it', true],
  ['/opt/start.sh: line 7: PORT: choose one\nINFO Reading configuration from: zoo.cfg', false],
  ['retries: 3: all went well', false],
] as const) {
  test(`a shell's error is ${isQuoted ? '' : 'not '}reported for ${JSON.stringify(log)}`, async (t) => {
    const path = join(createTempFolder(t), 'log');
    writeFileSync(path, log);
    const { first } = await runDiagnoseWith(['--log', path]);
    assert.equal(first.includes('a command of the start script fails'), isQuoted, first);
  });
}

// These logs are modelled on public bug reports, and their expected results are model-labelled.
const REPORTS = join(LOG_FIXTURES, '..', 'log-reports');
const expectationSchema = z.object({
  args: z.array(z.string()),
  exit: z.number(),
  first12: z.string(),
  not: z.string(),
});

for (const name of readdirSync(REPORTS)) {
  test(`--log explains the report ${name}`, async () => {
    const expected = expectationSchema.parse(
      JSON.parse(readFileSync(join(REPORTS, name, 'expect.json'), 'utf8')),
    );
    const { code, out } = await runDiagnoseWith([
      '--log',
      join(REPORTS, name, 'input.txt'),
      ...expected.args,
    ]);
    assert.equal(code, expected.exit, out);
    assert.match(takeFirstScreen(out), new RegExp(expected.first12, 'i'));
    assert.doesNotMatch(takeFirstScreen(out), new RegExp(expected.not, 'i'));
  });
}

test('a RabbitMQ node that starts alone has a fault only if it rejects its peers', () => {
  const alone =
    'Starting RabbitMQ 3.10.8\nStarting as a blank standalone node...\nServer startup complete';
  const reject = (node: string) =>
    `** Connection attempt from node '${node}' rejected. Invalid challenge reply. **`;
  const findCode = (...lines: string[]) =>
    findMatch(getRules('rabbitmq'), [alone, ...lines].join('\n'))?.signature.code;
  assert.equal(findCode(reject('rabbit@b')), 'cookie-mismatch');
  assert.equal(findCode(), undefined);
  assert.equal(findCode(reject('rabbitmqcli-7-rabbit@a')), undefined);
  assert.equal(findCode(reject('rabbit@b'), "rabbit on node 'rabbit@b' up"), undefined);
  assert.equal(
    findCode('Starting RabbitMQ 3.10.8', 'Server startup complete', reject('rabbit@b')),
    undefined,
  );
});

test('repeated lines count anew after a start, a join or a line that resolves them', () => {
  const lines = repeatLine(UNKNOWN_PEER, 4, 10).split('\n');
  const findCode = (index: number, line: string) =>
    findMatch(getRules('etcd'), lines.toSpliced(index, 0, line).join('\n'))?.signature.code;
  assert.equal(findCode(2, 'info purged a file'), 'unknown-member-connects');
  for (const line of ['starting an etcd server', 'elected leader 2 at term 3', 'added member']) {
    assert.equal(findCode(2, line), undefined, line);
  }
  assert.equal(findCode(4, 'elected leader 2 at term 3'), undefined);
  assert.equal(findCode(4, 'added member'), undefined);
});

test('repeated lines without timestamps are only counted', () => {
  const findCode = (count: number) =>
    findMatch(getRules('etcd'), `${UNKNOWN_PEER}\n`.repeat(count))?.signature.code;
  assert.deepEqual([findCode(2), findCode(3)], [undefined, 'unknown-member-connects']);
});

test('ZooKeeper without a logger is explained by the line with which it exits', () => {
  const match = findMatch(getRules('zookeeper'), 'Invalid config, exiting abnormally');
  assert.equal(match?.signature.code, 'invalid-configuration');
});
