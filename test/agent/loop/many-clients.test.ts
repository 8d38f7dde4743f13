// The verdict and the size of the table must not depend on the number of clients.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { scanPodSockets } from '../../../src/agent/loop/socket-poller.ts';
import { buildClientFilter } from '../../../src/agent/quorum/members/client-filter.ts';
import {
  buildSocketPriorityFilter,
  STATE_BEFORE_FIRST_SCAN,
} from '../../../src/agent/quorum/state.ts';
import { createProcNetTcpParser } from '../../../src/agent/sockets/proc.ts';
import type { SocketSource } from '../../../src/agent/sockets/table.ts';
import { createCpuMeter } from '../../../src/agent/sockets/timing.ts';
import { EMPTY_NON_SOCKET_HEALTH_INPUTS } from '../../../src/common/model/observation.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { hazelcast } from '../../../src/systems/hazelcast/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { istioSidecar, listens, member, PEERS, POD, PROXY, row } from '../connections/rows.ts';
import { counters } from '../quorum/observation.ts';
import { createSizedEnsemble, listByAddress, ONE_SHOT, scanOnce } from '../quorum/scans.ts';
import { fileText } from '../sockets/kernel-text.ts';
import { createFakeProcDirectory } from './pod.ts';

type Connect = (address: string, port: number, source: number) => Socket[];

const direct: Connect = (address, port, source) => [row(`${POD}:${port}`, `${address}:${source}`)];
const throughSidecar: Connect = (address, port, source) => [
  row(`${POD}:15006`, `${address}:${source}`, PROXY),
  row(`127.0.0.6:${source}`, `${POD}:${port}`, PROXY),
  row(`${POD}:${port}`, `127.0.0.6:${source}`),
];
const dial = (address: string, port: number) => row(`${POD}:39000`, `${address}:${port}`);

const SERVERS = [
  {
    title: 'Sentinel',
    profile: redisSentinel,
    listeners: [listens('*:26379'), listens('*:6379')],
    client: (address: string, source: number) => direct(address, 26_379, source),
    peer: (address: string) => [dial(address, 26_379), ...direct(address, 26_379, 1_000)],
  },
  {
    title: 'Hazelcast',
    profile: hazelcast,
    listeners: [listens('*:5701')],
    client: (address: string, source: number) => direct(address, 5_701, source),
    peer: (address: string) => [dial(address, 5_701)],
  },
  {
    title: 'a ZooKeeper leader in a mesh',
    profile: zookeeper,
    listeners: [...member(POD, 'leader'), ...istioSidecar()],
    client: (address: string, source: number) => throughSidecar(address, 2_181, source),
    peer: (address: string, index: number) => throughSidecar(address, 2_888, 1_000 + index),
  },
];

async function scan(rows: readonly Socket[], settings: EvaluationSettings, procRoot = '') {
  const text = Buffer.from(fileText(rows));
  const sockets: SocketSource = {
    canRefresh: () => false,
    async read(request) {
      const parser = createProcNetTcpParser({ ...request, littleEndian: true });
      parser.push(text);
      parser.end();
      return { table: parser.table(), longestHoldMs: 0, source: 'proc', moved: false };
    },
  };
  const context = { ...EMPTY_NON_SOCKET_HEALTH_INPUTS, podAddresses: [POD] };
  const clock = () => 0;
  const { observation } = await scanPodSockets(
    {
      procRoot,
      sockets,
      clock,
      wallClock: () => new Date(0),
      pause: async () => {},
      meter: createCpuMeter,
      kernel: 'linux',
    },
    {
      profile: settings.profile,
      scan: { ...SCAN, rowCap: 4_096 },
      reason: 'start',
      counters: counters(),
      files: ['tcp'],
      rowFilter: {
        ...buildSocketPriorityFilter(settings, new Map(), STATE_BEFORE_FIRST_SCAN),
        clients: buildClientFilter(settings, context),
      },
      context,
    },
  );
  assert.ok(observation.table);
  return { table: observation.table, report: scanOnce(observation.table, settings) };
}

const SCAN = {
  hintIntervalMs: 0,
  minIntervalMs: 0,
  maxIntervalMs: 0,
  intervalCapMs: 0,
  confirmDelayMs: 0,
  sliceMs: 1_000,
  busyShare: 1,
  idleShare: 1,
};

const getClientAddress = (index: number) => `10.200.${index >> 8}.${index & 255}`;

for (const { title, profile, listeners, client, peer } of SERVERS)
  for (const [known, ensemble] of [
    ['its members', listByAddress(POD, ...PEERS)],
    ['only its size', createSizedEnsemble(3)],
  ] as const)
    for (const peers of [PEERS, PEERS.slice(1), []])
      test(`${title} with ${known} and ${peers.length} peers has the same verdict beside 5 and 5,000 clients`, async () => {
        const settings = { ...ONE_SHOT, profile, ensemble };
        const scanWith = (count: number) => {
          const clients = Array.from({ length: count }, (_, index) =>
            client(getClientAddress(index), 10_000 + index),
          );
          // The peers come last, so that the sample is already full.
          return scan([...listeners, ...clients.flat(), ...peers.flatMap(peer)], settings);
        };
        const [few, many] = [await scanWith(5), await scanWith(5_000)];
        assert.deepEqual(summarize(many), summarize(few));
        if (peers.length === 2) assert.equal(many.report.verdict, 'healthy');
        assert.equal(many.table.coverage.kind, 'whole');
        assert.ok(many.table.connections.length < 30, `${many.table.connections.length} rows`);
        const established = many.report.ports.map(({ states }) => states['established'] ?? 0);
        assert.ok(Math.max(...established) >= 5_000, 'every client is counted');
      });

test("a Sentinel's report lists both connections of each member, and no client", async () => {
  const [sentinel] = SERVERS;
  assert.ok(sentinel);
  const clients = Array.from({ length: 600 }, (_, index) =>
    sentinel.client(getClientAddress(index), 10_000),
  );
  const rows = [...sentinel.listeners, ...clients.flat(), ...PEERS.flatMap(sentinel.peer)];
  const settings = { ...ONE_SHOT, profile: redisSentinel, ensemble: createSizedEnsemble(3) };
  const { report } = await scan(rows, settings);
  assert.deepEqual(report.links.map(({ peer }) => peer).sort(), [...PEERS, ...PEERS].sort());
});

for (const [known, ensemble] of [
  ['its members', listByAddress(POD, ...PEERS)],
  ['only its size', createSizedEnsemble(3)],
] as const)
  test(`a leader in a mesh with ${known} finds a stalled follower among 5,000 clients`, async () => {
    const [, , leader] = SERVERS;
    assert.ok(leader);
    const settings = { ...ONE_SHOT, profile: zookeeper, ensemble };
    const peers = PEERS.flatMap(leader.peer).map((socket) =>
      socket.remote.address === PEERS[0] ? stall(socket) : socket,
    );
    const scanWith = (count: number) => {
      const clients = Array.from({ length: count }, (_, index) =>
        leader.client(getClientAddress(index), 10_000 + index),
      );
      return scan([...leader.listeners, ...clients.flat(), ...peers], settings);
    };
    const [few, many] = [await scanWith(5), await scanWith(5_000)];
    assert.deepEqual(summarize(many), summarize(few));
    const finding = many.report.findings.find(({ code }) => code === 'stalled-link');
    assert.ok(finding?.evidence.some((line) => line.includes(PEERS[0])));
  });

test('thousands of stalled clients neither fill nor truncate the table', async () => {
  const [, , leader] = SERVERS;
  assert.ok(leader);
  const clients = Array.from({ length: 5_000 }, (_, index) =>
    stall(row(`${POD}:15006`, `${getClientAddress(index)}:10000`, PROXY)),
  );
  const settings = { ...ONE_SHOT, profile: zookeeper, ensemble: createSizedEnsemble(3) };
  const { table } = await scan([...leader.listeners, ...clients], settings);
  assert.equal(table.coverage.kind, 'whole');
  assert.ok(table.connections.length < 30, `${table.connections.length} rows`);
});

function stall(socket: Socket): Socket {
  return { ...socket, timer: 'retransmit', retransmits: 3, txQueueBytes: 20 };
}

function summarize({ report }: Awaited<ReturnType<typeof scan>>) {
  const { verdict, inQuorum, quorum, findings } = report;
  return [verdict, inQuorum, quorum.votes, findings.map(({ code }) => code)];
}

test('a proxy runs out of source ports only at the end of the range that the pod has', async (t) => {
  const [, , leader] = SERVERS;
  assert.ok(leader);
  const clients = Array.from({ length: 1_000 }, (_, index) =>
    leader.client(getClientAddress(index), 10_000 + index),
  );
  const rows = [...leader.listeners, ...clients.flat(), ...PEERS.flatMap(leader.peer)];
  const settings = { ...ONE_SHOT, profile: zookeeper, ensemble: createSizedEnsemble(3) };
  const { root } = createFakeProcDirectory(t, []);
  mkdirSync(join(root, 'sys/net/ipv4'), { recursive: true });
  const isExhausted = async (range: string) => {
    writeFileSync(join(root, 'sys/net/ipv4/ip_local_port_range'), range);
    const { report } = await scan(rows, settings, root);
    return report.findings.some(({ code }) => code === 'exhausted-passthrough-ports');
  };
  assert.equal(await isExhausted('10000\t11099\n'), true);
  assert.equal(await isExhausted('10000\t11999\n'), false);
  assert.equal(await isExhausted('unreadable'), false);
});
