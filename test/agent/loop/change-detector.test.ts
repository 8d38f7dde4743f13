import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  createHealthInputChangeDetector,
  MANY_CONNECTIONS,
} from '../../../src/agent/loop/change-detector.ts';
import { type EnvoyResponse, NO_QUERY_RESULTS } from '../../../src/common/model/evidence.ts';
import { KEEP_ALL_SOCKETS, type Socket } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { buildTable, listens, POD, row } from '../connections/rows.ts';
import { observe } from '../quorum/observation.ts';

function buildTableWithConnections(count: number) {
  const connections = Array.from({ length: count }, (_, index) =>
    row(`${POD}:2888`, `10.97.${index >> 8}.${index & 255}:40000`),
  );
  return { ...buildTable([]), connections };
}

test('many unchanged connections are evaluated less often, but a change is evaluated at once', () => {
  const listDecisions = (count: number) => {
    const { hasChanged } = createHealthInputChangeDetector(zookeeper);
    return [count, count, count, count, count, count + 1].map((connections, second) =>
      hasChanged(
        observe(buildTableWithConnections(connections), { nowMs: second * 1_000 }),
        KEEP_ALL_SOCKETS,
      ),
    );
  };
  assert.deepEqual(listDecisions(2), [true, true, true, true, true, true]);
  assert.deepEqual(listDecisions(MANY_CONNECTIONS), [true, false, false, false, true, true]);
});

test('behind a mesh proxy, only the connections of members count as a change', () => {
  const filter = {
    uids: new Set<number>(),
    isMember: (address: string) => address === '10.97.0.1',
  };
  const isChange = (address: string) => {
    const { hasChanged } = createHealthInputChangeDetector(zookeeper);
    hasChanged(observe(buildTable([]), { nowMs: 0 }), filter);
    const connections = [row(`${POD}:15006`, `${address}:40000`)];
    return hasChanged(observe({ ...buildTable([]), connections }, { nowMs: 60_000 }), filter);
  };
  assert.equal(isChange('10.97.0.1'), true);
  assert.equal(isChange('10.98.0.1'), false);
});

const LISTENER = listens('*:2181');
const TO_LEADER = row(`${POD}:40000`, '10.97.0.1:2888');
const WAITING = { ...LISTENER, rxQueueBytes: 1 };

const QUEUES: readonly (readonly [string, Socket, Socket, readonly boolean[]])[] = [
  ['a connection that waits to be accepted', WAITING, TO_LEADER, [false, true]],
  ['unread input', LISTENER, { ...TO_LEADER, rxQueueBytes: 20 }, [true, true]],
  [
    'data in transit',
    LISTENER,
    { ...TO_LEADER, txQueueBytes: 900, timer: 'retransmit' },
    [false, false],
  ],
  [
    'a closed window',
    LISTENER,
    { ...TO_LEADER, txQueueBytes: 20, timer: 'window-probe' },
    [true, true],
  ],
];

for (const [name, listener, connection, expected] of QUEUES) {
  test(`${name} is evaluated in ${expected.filter(Boolean).length} of two polls`, () => {
    const { hasChanged } = createHealthInputChangeDetector(zookeeper);
    const poll = (listeners: Socket[], connections: Socket[], nowMs: number) =>
      hasChanged(
        observe({ ...buildTable([]), listeners, connections }, { nowMs }),
        KEEP_ALL_SOCKETS,
      );
    poll([LISTENER], [TO_LEADER], 0);
    assert.deepEqual(
      [60_000, 61_000].map((nowMs) => poll([listener], [connection], nowMs)),
      expected,
    );
  });
}

test('a member is never steady if only a full scan can find the stall of a peer among its clients', () => {
  const isSteady = (hasHeartbeats: boolean) => {
    const ports = zookeeper.ports.map((port) =>
      hasHeartbeats ? port : { ...port, heartbeat: null },
    );
    const detector = createHealthInputChangeDetector({ ...zookeeper, ports });
    const table = { ...buildTable([]), hasUnstoredClients: true } as const;
    for (const nowMs of [0, 90_000])
      detector.hasChanged(observe(table, { nowMs }), KEEP_ALL_SOCKETS);
    return detector.isSteady(90_000);
  };
  assert.deepEqual([isSteady(true), isSteady(false)], [true, false]);
});

test('a poll of Envoy counts as a change only if the response differs', () => {
  const first: EnvoyResponse = {
    kind: 'answered',
    version: null,
    istioVersion: null,
    redirection: 'told',
    ports: new Map(),
    connectFailures: [],
    missing: [],
    tooLong: [],
  };
  const isChange = (second: EnvoyResponse | null) => {
    const { hasChanged } = createHealthInputChangeDetector(zookeeper);
    const poll = (answer: EnvoyResponse | null, nowMs: number) => {
      const queryResults = { ...NO_QUERY_RESULTS, envoy: answer && { answer, atMs: nowMs } };
      return hasChanged({ ...observe(buildTable([]), { nowMs }), queryResults }, KEEP_ALL_SOCKETS);
    };
    poll(first, 0);
    return poll(second, 60_000);
  };
  assert.equal(isChange(structuredClone(first)), false);
  assert.equal(isChange({ ...first, missing: ['clusters: timeout'] }), true);
  assert.equal(isChange({ kind: 'failed', reason: 'connection refused' }), true);
  assert.equal(isChange(null), true);
});
