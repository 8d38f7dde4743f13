// These tests cover the data that servers replicate outside the quorum: shards and partitions.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { elasticsearch } from '../../../src/systems/elasticsearch/profile.ts';
import { kafkaKraft } from '../../../src/systems/kafka-kraft/profile.ts';
import { rabbitmq } from '../../../src/systems/rabbitmq/profile.ts';
import { listens, row } from '../../agent/connections/rows.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { CAPTURES } from '../../support/captures.ts';
import {
  readShardHealth,
  THREE_VOTERS,
  WITH_MASTER,
  WITHOUT_MASTER,
} from '../../systems/elasticsearch/shard-health.ts';
import {
  type FakeMember,
  type RolloutScenario,
  runRollout,
  writeProcFolder,
} from './fake-rollout.ts';

const ADDRESSES = ['10.96.8.10', '10.96.6.11', '10.96.7.10'];
const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const YELLOW = readShardHealth('elasticsearch', 'yellow');
const RECOVERING = readShardHealth('elasticsearch', 'initializing');

function describeReplicas(...counts: readonly number[]): string {
  const indices = counts.map((count, index) => [`logs.${index}`, { number_of_replicas: count }]);
  return `200 ${JSON.stringify({ indices: Object.fromEntries(indices) })}`;
}

/** Creates three connected nodes. The responses have the form `CODE BODY`. */
function listNodes(
  health: string,
  getState = (_ordinal: number) => WITH_MASTER,
  replicas = describeReplicas(1),
): FakeMember[] {
  return ADDRESSES.map((address, ordinal) => ({
    address,
    reads: [join(CAPTURES, 'others/elasticsearch/healthy', String(ordinal))],
    spec: { containers: [{ name: 'elasticsearch', image: 'elasticsearch:8.19.21' }] },
    forward: {
      9200(request) {
        const state = request.includes('/state/metadata/') ? THREE_VOTERS : getState(ordinal);
        const shards = request.includes('level=indices') ? replicas : health;
        const response = request.startsWith('GET /_cluster/health') ? shards : state;
        return `HTTP/1.1 ${response.slice(0, 3)} \r\nconnection: close\r\n\r\n${response.slice(4)}`;
      },
    },
  }));
}

async function printPlan(members: readonly FakeMember[], args: readonly string[] = []) {
  const lines: string[] = [];
  const scenario: RolloutScenario = {
    listMembers: () => members,
    print: (line) => lines.push(line),
  };
  await runRollout(scenario, ['--dry-run', ...args]);
  return lines.join('\n');
}

test('a rollout stops no further node while shards recover', async () => {
  const listMembers = (replaced: readonly string[]) =>
    listNodes(replaced.length === 0 ? YELLOW : RECOVERING);
  assert.deepEqual(await runRollout({ listMembers }), { outcome: 'timeout', evicted: [PODS[0]] });
  assert.deepEqual(await runRollout({ listMembers, listSettledMembers: () => listNodes(YELLOW) }), {
    outcome: 'complete',
    evicted: PODS,
  });
});

test('a rollout stops no node if the user may not read the state of the shards', async () => {
  assert.deepEqual(await runRollout({ listMembers: () => listNodes('403 {}') }), {
    outcome: 'status-unreadable',
    evicted: [],
  });
});

test('a rollout stops no node without a status while the others report a recovery', async () => {
  const listMembers = () =>
    listNodes(RECOVERING, (ordinal) => (ordinal === 0 ? '401 {}' : WITH_MASTER));
  assert.deepEqual(await runRollout({ listMembers }), {
    outcome: 'status-unreadable',
    evicted: [],
  });
});

test('a rollout repairs a node that has not joined, although shards recover', async () => {
  const listMembers = (replaced: readonly string[]) =>
    listNodes(RECOVERING, (ordinal) =>
      ordinal === 2 && replaced.length === 0 ? WITHOUT_MASTER : WITH_MASTER,
    );
  assert.deepEqual(await runRollout({ listMembers }), { outcome: 'timeout', evicted: [PODS[2]] });
});

test('a rollout says that it cannot wait for shards only if no server returns its status', async () => {
  const advice = elasticsearch.advice.rolloutWithoutStatus ?? assert.fail('there is no advice');
  assert.ok((await printPlan(listNodes('401 {}', () => '401 {}'))).includes(advice));
  assert.ok(!(await printPlan(listNodes(YELLOW))).includes(advice));
});

function describeHealth(status: string, copies = 6): string {
  return `200 ${JSON.stringify({ ...JSON.parse(YELLOW.slice(4)), status, active_primary_shards: 3, active_shards: copies })}`;
}

test('a rollout waits while the health is worse than before, unless that risk is accepted', async () => {
  const listMembers = ({ length }: readonly string[]) =>
    listNodes(describeHealth(length === 0 ? 'green' : 'yellow'));
  assert.deepEqual(await runRollout({ listMembers }), { outcome: 'timeout', evicted: [PODS[0]] });
  assert.deepEqual(await runRollout({ listMembers }, ['--accept-risk=data-copy-missing']), {
    outcome: 'complete',
    evicted: PODS,
  });
});

for (const [status, copies, expected] of [
  ['green', 6, 'complete'],
  ['green', 5, 'data-copy-missing'],
  ['yellow', 5, 'data-copy-missing'],
  ['red', 6, 'data-copy-missing'],
] as const) {
  test(`--may-stop ends with "${expected}" in a ${status} cluster with ${copies} copies of 3 shards`, async () => {
    const listMembers = () => listNodes(describeHealth(status, copies));
    assert.equal((await runRollout({ listMembers }, ['--may-stop=zookeeper-1'])).outcome, expected);
  });
}

for (const [situation, replicas, expected] of [
  ['every index has a replica', describeReplicas(1, 1, 1), 'complete'],
  ['one index has two replicas, and one has none', describeReplicas(2, 1, 0), 'data-copy-missing'],
  ['the list of the indices is denied', '403 {}', 'data-copy-missing'],
  ['the list of the indices is empty', '200 {}', 'data-copy-missing'],
  ['the list is too long', describeReplicas(...Array(9_000).fill(1)), 'data-copy-missing'],
] as const) {
  test(`--may-stop ends with "${expected}" in a green cluster if ${situation}`, async () => {
    const listMembers = () => listNodes(describeHealth('green'), undefined, replicas);
    assert.equal((await runRollout({ listMembers }, ['--may-stop=zookeeper-1'])).outcome, expected);
  });
}

function listKafkaNodes(t: TestContext, ports: readonly number[]): FakeMember[] {
  const sockets = fileText(ports.map((port) => listens(`*:${port}`)));
  return ADDRESSES.map((address) => ({
    address,
    reads: [writeProcFolder(t, [sockets, fileText([])])],
    spec: { containers: [{ name: 'kafka', image: 'apache/kafka:4.4.0' }] },
  }));
}

for (const [nodes, ports, warns] of [
  ['are also brokers', [9092, 9093], true],
  ['are only controllers', [9093], false],
  ['are not running', [], true],
] as const) {
  test(`a rollout ${warns ? 'warns' : 'does not warn'} about partitions if the Kafka nodes ${nodes}`, async (t) => {
    const advice = kafkaKraft.advice.rolloutWithClientData ?? assert.fail('there is no advice');
    const plan = await printPlan(listKafkaNodes(t, ports), [
      '--profile=kafka-kraft',
      '--accept-risk=data-copy-missing,status-unreadable',
    ]);
    assert.match(plan, /will be evicted/);
    assert.equal(plan.includes(`Warning: ${advice}`), warns);
  });
}

for (const [answer, response, expected] of [
  ['a TLS alert', '\x15\x03\x03\x00\x02\x02\x50', { outcome: 'status-unreadable', evicted: [] }],
  ['garbage', '<html>\r\n\r\n', { outcome: 'timeout', evicted: [] }],
] as const) {
  test(`a rollout without credentials ends with "${expected.outcome}" if every server sends ${answer}`, async () => {
    const listMembers = () =>
      listNodes(YELLOW).map((node) => ({ ...node, forward: { 9200: () => response } }));
    assert.deepEqual(await runRollout({ listMembers }), expected);
  });
}

test('a rollout relies on connections alone only if that risk is accepted', async () => {
  const listMembers = () => listNodes('401 {}', () => '401 {}');
  assert.deepEqual(await runRollout({ listMembers }), {
    outcome: 'status-unreadable',
    evicted: [],
  });
  assert.deepEqual(await runRollout({ listMembers }, ['--accept-risk=status-unreadable']), {
    outcome: 'complete',
    evicted: PODS,
  });
});

/** Each node has dialed the distribution port of the nodes before it. */
function listRabbitNodes(t: TestContext): FakeMember[] {
  return ADDRESSES.map((address, own) => {
    const connections = ADDRESSES.flatMap((peer, other) => {
      if (other === own) return [];
      return other < own
        ? row(`${address}:${40000 + other}`, `${peer}:25672`)
        : row(`${address}:25672`, `${peer}:${40000 + own}`);
    });
    const listeners = [4369, 5672, 25672].map((port) => listens(`*:${port}`));
    return {
      address,
      reads: [writeProcFolder(t, [fileText([...listeners, ...connections]), fileText([])])],
      spec: { containers: [{ name: 'rabbitmq', image: 'rabbitmq:3.10' }] },
    };
  });
}

for (const args of [[], ['--only=zookeeper-1'], ['--may-stop=zookeeper-1']]) {
  test(`${['rollout', ...args].join(' ')} stops no RabbitMQ node until a person has checked the queues`, async (t) => {
    const nodes = listRabbitNodes(t);
    const lines: string[] = [];
    const scenario: RolloutScenario = {
      listMembers: () => nodes,
      print: (line) => lines.push(line),
    };
    assert.deepEqual(await runRollout(scenario, args), {
      outcome: 'data-copy-missing',
      evicted: [],
    });
    assert.ok(lines.at(-1)?.includes(rabbitmq.advice.rolloutWithClientData ?? assert.fail()));
    const accepted = await runRollout(scenario, [...args, '--accept-risk=data-copy-missing']);
    assert.equal(accepted.outcome, 'complete');
  });
}

for (const [nodes, ports, isRefused] of [
  ['a broker whose controller is out', [9092, 9093], true],
  ['a node that is only a controller', [9093], false],
  ['a node that is not running', [], false],
] as const) {
  test(`a rollout ${isRefused ? 'refuses' : 'agrees'} to repair ${nodes}`, async (t) => {
    const plan = await printPlan(listKafkaNodes(t, ports), [
      '--profile=kafka-kraft',
      '--accept-risk=status-unreadable',
    ]);
    assert.equal(plan.includes('--accept-risk=data-copy-missing'), isRefused, plan);
  });
}

test('a node on an emptyDir is evicted only if every index has a replica', async () => {
  const spec = {
    containers: [
      {
        name: 'elasticsearch',
        image: 'elasticsearch:8.19.21',
        volumeMounts: [{ name: 'data', mountPath: '/usr/share/elasticsearch/data' }],
      },
    ],
    volumes: [{ name: 'data', emptyDir: {} }],
  };
  const green = YELLOW.replace('yellow', 'green');
  const replace = (replicas: string, fields: object) =>
    runRollout({
      listMembers: () =>
        listNodes(green, undefined, replicas).map((node) => ({ ...node, ...fields })),
    });
  assert.deepEqual(await replace(describeReplicas(1, 0), { spec }), {
    outcome: 'data-copy-missing',
    evicted: [],
  });
  assert.equal((await replace(describeReplicas(1, 1), { spec })).outcome, 'complete');
  assert.equal((await replace(describeReplicas(1, 0), {})).outcome, 'complete');
});
