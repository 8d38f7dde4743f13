import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { clickhouseKeeper } from '../../../../src/systems/clickhouse-keeper/profile.ts';
import { consul } from '../../../../src/systems/consul/profile.ts';
import { elasticsearch } from '../../../../src/systems/elasticsearch/profile.ts';
import { galera } from '../../../../src/systems/galera/profile.ts';
import { hazelcast } from '../../../../src/systems/hazelcast/profile.ts';
import { kafkaKraft } from '../../../../src/systems/kafka-kraft/profile.ts';
import { nats } from '../../../../src/systems/nats/profile.ts';
import { rabbitmq } from '../../../../src/systems/rabbitmq/profile.ts';
import { redisSentinel } from '../../../../src/systems/redis-sentinel/profile.ts';
import { vault } from '../../../../src/systems/vault/profile.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { istioSidecar, listens, PEERS, POD, PROXY, row } from '../../connections/rows.ts';
import {
  createSizedEnsemble,
  getFinding,
  getLastReport,
  listByAddress,
  listByName,
  repeatScan,
  scanOnce,
} from '../scans.ts';

const [FIRST, SECOND] = PEERS;
const CLIENTS = Array.from({ length: 12 }, (_, index) => `10.0.9.${7 + index}`);
const host = (address: string): string => (address.includes(':') ? `[${address}]` : address);

/** Creates `count` inbound or outbound connections for each address. */
const from = (port: number, count: number, ...peers: readonly string[]): Socket[] =>
  peers.flatMap((peer) =>
    Array.from({ length: count }, (_, index) =>
      row(`${POD}:${port}`, `${host(peer)}:${50_000 + index}`),
    ),
  );
const to = (port: number, count: number, ...peers: readonly string[]): Socket[] =>
  peers.flatMap((peer, which) =>
    Array.from({ length: count }, (_, index) =>
      row(`${POD}:${40_000 + 20 * which + index}`, `${host(peer)}:${port}`),
    ),
  );
const both = (port: number, count: number, ...peers: readonly string[]): Socket[] => [
  ...from(port, count, ...peers),
  ...to(port, count, ...peers),
];
const createConnectAttempts = (port: number, ...peers: readonly string[]): Socket[] =>
  to(port, 1, ...peers).map((one) => ({
    ...one,
    local: { ...one.local, port: one.local.port + 5_000 },
    state: 'syn_sent',
    timer: 'retransmit',
    retransmits: 3,
    txQueueBytes: 1,
  }));
/**
 * Creates inbound connections from these addresses through a mesh proxy that hides their source.
 */
const hidden = (port: number, ...peers: readonly string[]): Socket[] => [
  ...istioSidecar(),
  ...peers.flatMap((peer, index) => [
    row(`${POD}:${port}`, `127.0.0.6:${50_000 + index}`),
    row(`127.0.0.6:${50_000 + index}`, `${POD}:${port}`, PROXY),
    row(`${POD}:15006`, `${peer}:${40_000 + index}`, PROXY),
  ]),
];

const KNOWN = listByAddress(POD, FIRST, SECOND);
const NAMES = listByName('pod', 'other-1', 'other-2');

type Says = 'ready' | 'not ready' | 'unknown';
interface Case {
  readonly title: string;
  readonly profile: Profile;
  readonly rows: readonly Socket[];
  readonly ensemble?: Ensemble;
  readonly expected: Says;
  readonly role?: string;
  readonly votes?: number | null;
}

const CASES: readonly Case[] = [
  {
    title: 'a Consul server that has only client agents',
    profile: consul,
    rows: from(8300, 1, ...CLIENTS),
    expected: 'not ready',
    role: 'looking',
  },
  {
    title: 'a Consul server whose client agents share a NAT address',
    profile: consul,
    rows: from(8300, 6, '192.168.1.5'),
    expected: 'not ready',
  },
  {
    title: 'a Consul server with client agents of the other IP family',
    profile: consul,
    rows: from(8300, 1, 'fd00::7', 'fd00::8'),
    expected: 'not ready',
  },
  {
    title: 'a Consul server that knows only the size, with client agents that may be servers',
    profile: consul,
    rows: from(8300, 1, ...CLIENTS),
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
    votes: null,
  },
  {
    title: 'a Consul server whose members have no address yet',
    profile: consul,
    rows: from(8300, 1, FIRST, ...CLIENTS),
    ensemble: NAMES,
    expected: 'unknown',
  },
  {
    title: 'a Consul leader with more client agents than links with servers',
    profile: consul,
    rows: [...from(8300, 1, FIRST, SECOND, ...CLIENTS), ...to(8300, 3, FIRST, SECOND)],
    expected: 'ready',
    role: 'leader',
    votes: 3,
  },
  {
    title: 'the same server if only the size is known',
    profile: consul,
    rows: [
      ...from(8300, 1, FIRST, SECOND),
      ...to(8300, 3, FIRST, SECOND),
      ...from(8300, 1, ...CLIENTS),
    ],
    ensemble: createSizedEnsemble(3),
    expected: 'ready',
    role: 'leader',
    votes: 3,
  },
  {
    title: 'a Consul follower with many client agents',
    profile: consul,
    rows: [...from(8300, 3, FIRST), ...to(8300, 1, FIRST), ...from(8300, 2, ...CLIENTS)],
    expected: 'ready',
    role: 'learner',
  },
  {
    title: 'the same server if only the size is known',
    profile: consul,
    rows: [...from(8300, 3, FIRST), ...to(8300, 1, FIRST), ...from(8300, 2, ...CLIENTS)],
    ensemble: createSizedEnsemble(3),
    expected: 'ready',
    role: 'learner',
  },
  {
    title: 'a Consul server behind a mesh that has only client agents',
    profile: consul,
    rows: hidden(8300, ...CLIENTS),
    expected: 'not ready',
  },
  {
    title: 'a Consul follower behind a mesh with client agents',
    profile: consul,
    rows: hidden(8300, FIRST, FIRST, ...CLIENTS),
    expected: 'ready',
    role: 'learner',
  },
  {
    title: 'a Vault server that only other clusters replicate from',
    profile: vault,
    rows: from(8201, 2, ...CLIENTS),
    expected: 'not ready',
  },
  {
    title: 'a Hazelcast member that cannot connect to the others, with clients',
    profile: hazelcast,
    rows: [...from(5701, 1, ...CLIENTS), ...createConnectAttempts(5701, FIRST, SECOND)],
    expected: 'not ready',
  },
  {
    title: 'the same server if only the size is known',
    profile: hazelcast,
    rows: [...from(5701, 1, ...CLIENTS), ...createConnectAttempts(5701, FIRST, SECOND)],
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
  },
  {
    title: 'a Hazelcast member with clients and one of the others',
    profile: hazelcast,
    rows: [...from(5701, 1, FIRST, ...CLIENTS), ...createConnectAttempts(5701, SECOND)],
    expected: 'ready',
  },
  {
    title: 'a Kafka controller with only clients on its port',
    profile: kafkaKraft,
    rows: from(9093, 1, ...CLIENTS),
    expected: 'not ready',
    role: 'leader',
    votes: 1,
  },
  {
    title: 'the same server if only the size is known',
    profile: kafkaKraft,
    rows: from(9093, 1, ...CLIENTS),
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
    votes: null,
  },
  {
    title: 'fewer clients than a majority of a larger ensemble needs',
    profile: kafkaKraft,
    rows: from(9093, 3, '10.0.9.7'),
    ensemble: createSizedEnsemble(5),
    expected: 'not ready',
  },
  {
    title: 'a Kafka follower with more clients on its port than links with controllers',
    profile: kafkaKraft,
    rows: [...to(9093, 2, FIRST), ...from(9093, 1, FIRST, ...CLIENTS)],
    ensemble: createSizedEnsemble(3),
    expected: 'ready',
    role: 'learner',
  },
  {
    title: 'an active Kafka controller with brokers',
    profile: kafkaKraft,
    rows: [
      ...from(9093, 2, FIRST, SECOND),
      ...to(9093, 1, FIRST, SECOND),
      ...from(9093, 2, ...CLIENTS),
    ],
    ensemble: createSizedEnsemble(3),
    expected: 'ready',
    role: 'leader',
    votes: 3,
  },
  {
    title: 'an Elasticsearch master among more nodes than there are masters',
    profile: elasticsearch,
    rows: both(9300, 13, '10.0.9.7', '10.0.9.8', '10.0.9.9'),
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
    votes: null,
  },
  {
    title: 'the same server if the masters have no address yet',
    profile: elasticsearch,
    rows: both(9300, 13, '10.0.9.7', '10.0.9.8', '10.0.9.9'),
    ensemble: NAMES,
    expected: 'unknown',
  },
  {
    title: 'the same server if they are known',
    profile: elasticsearch,
    rows: both(9300, 13, '10.0.9.7', '10.0.9.8', '10.0.9.9'),
    expected: 'not ready',
    votes: 1,
  },
  {
    title: 'an Elasticsearch master with one other among data nodes',
    profile: elasticsearch,
    rows: both(9300, 13, FIRST, '10.0.9.7', '10.0.9.8', '10.0.9.9'),
    expected: 'ready',
    votes: 2,
  },
  {
    title:
      'an Elasticsearch master that reaches data nodes and cannot connect to the other masters',
    profile: elasticsearch,
    rows: [
      ...both(9300, 13, '10.0.9.7', '10.0.9.8'),
      ...createConnectAttempts(9300, FIRST, SECOND),
    ],
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
    votes: null,
  },
  {
    title:
      'an Elasticsearch master that is linked with both others and still tries the former address of one',
    profile: elasticsearch,
    rows: [...both(9300, 13, FIRST, SECOND), ...createConnectAttempts(9300, '10.0.9.7')],
    ensemble: createSizedEnsemble(3),
    expected: 'ready',
  },
  {
    title: 'a Consul server that forwards to another datacenter and has lost its own',
    profile: consul,
    rows: to(8300, 3, '10.0.9.7', '10.0.9.8'),
    expected: 'not ready',
  },
  {
    title: 'the same server if the other datacenter also forwards requests',
    profile: consul,
    rows: both(8300, 2, '10.0.9.7'),
    expected: 'not ready',
  },
  {
    title: 'a Vault server that replicates from another cluster and has lost its own peers',
    profile: vault,
    rows: to(8201, 2, '10.0.9.7', '10.0.9.8'),
    expected: 'not ready',
  },
  {
    title: 'a Hazelcast member that replicates to another cluster and cannot connect to its own',
    profile: hazelcast,
    rows: [...to(5701, 1, '10.0.9.7'), ...createConnectAttempts(5701, FIRST, SECOND)],
    expected: 'not ready',
  },
  {
    title: 'a ClickHouse Keeper that is connected only to an unknown host',
    profile: clickhouseKeeper,
    rows: from(9234, 1, '10.0.9.7'),
    expected: 'unknown',
  },
  {
    title: 'a Galera node that cannot connect to the others, with as many unknown hosts',
    profile: galera,
    rows: [...from(4567, 1, '10.0.9.7', '10.0.9.8'), ...createConnectAttempts(4567, FIRST, SECOND)],
    expected: 'not ready',
  },
  {
    title: 'a sentinel that has only clients',
    profile: redisSentinel,
    rows: from(26_379, 2, ...CLIENTS),
    ensemble: createSizedEnsemble(3),
    expected: 'not ready',
  },
  {
    title: 'a NATS server with more peers than the configured size allows',
    profile: nats,
    rows: from(6222, 4, ...CLIENTS),
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
  },
  {
    title: 'a NATS server whose mesh hides the source of four routes per peer',
    profile: nats,
    rows: hidden(6222, FIRST, FIRST, FIRST, FIRST, SECOND, SECOND, SECOND, SECOND),
    ensemble: createSizedEnsemble(3),
    expected: 'ready',
    votes: 3,
  },
  {
    title: 'a RabbitMQ node with more peers than the configured size allows',
    profile: rabbitmq,
    rows: from(25_672, 1, ...CLIENTS),
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
  },
  {
    title: 'a ZooKeeper leader with more learners than the ensemble has',
    profile: zookeeper,
    rows: [listens(`${POD}:2888`), ...from(2888, 1, ...CLIENTS)],
    ensemble: createSizedEnsemble(3),
    expected: 'unknown',
    role: 'leader',
  },
  {
    title: 'the same leader if its observers are configured',
    profile: zookeeper,
    rows: [listens(`${POD}:2888`), ...from(2888, 1, ...CLIENTS)],
    ensemble: createSizedEnsemble(3, 10),
    expected: 'ready',
    votes: 3,
  },
];

for (const { title, profile, rows, ensemble = KNOWN, expected, role, votes } of CASES) {
  const listening = profile.ports
    .filter(({ listens: by }) => by === 'every-member' || by === 'voters')
    .map(({ ports: [port] }) => listens(`*:${port}`));
  const by = ensemble.kind === 'size' ? 'by size' : 'by members';
  test(`${title} (${profile.name}, ${by}): ${expected}`, () => {
    const changes = { profile, ensemble };
    const table = [...listening, ...rows];
    for (const report of [
      scanOnce(table, changes),
      getLastReport(repeatScan(table, 20), changes),
    ]) {
      const inQuorum = { ready: true, 'not ready': false, unknown: null }[expected];
      assert.deepEqual([report.ready, report.inQuorum], [inQuorum === true, inQuorum]);
      if (role !== undefined) assert.equal(report.role, role);
      if (votes !== undefined) assert.equal(report.quorum.votes, votes);
    }
  });
}

test('clients are not reported as members that wait for a leader', () => {
  const rows = [listens('*:8300'), ...from(8300, 1, ...CLIENTS)];
  const report = scanOnce(rows, { profile: consul, ensemble: KNOWN });
  assert.doesNotMatch(getFinding(report, 'no-quorum').cause, /election/);
});

test('a one-shot scan does not mistake an unknown address for a member whose name resolves', () => {
  const names = new Map(
    [
      ['pod', POD],
      ['other-1', FIRST],
      ['other-2', SECOND],
    ].map(([name = '', address = '']) => [
      name,
      { kind: 'published' as const, addresses: [address], atMs: -50, sinceMs: -50 },
    ]),
  );
  for (const [profile, rows] of [
    [galera, from(4567, 1, '10.0.9.7')],
    [consul, to(8300, 3, '10.0.9.7', '10.0.9.8')],
    [zookeeper, [listens(`${POD}:2888`), ...from(2888, 1, '10.0.9.7')]],
  ] as const) {
    const listening = profile.ports
      .filter(({ listens: by }) => by === 'every-member' || by === 'voters')
      .map(({ ports: [port] }) => listens(`*:${port}`));
    const report = scanOnce([...listening, ...rows], { profile, ensemble: NAMES }, { names });
    assert.deepEqual([report.ready, report.inQuorum], [false, false], profile.name);
  }
});
