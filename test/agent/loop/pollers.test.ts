import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnvoyQueries } from '../../../src/agent/loop/mesh/envoy-poller.ts';
import {
  createStatusPollers,
  type StatusPollerDependencies,
  type StatusPollers,
} from '../../../src/agent/loop/pollers.ts';
import { toMemberReport } from '../../../src/agent/quorum/ensemble/view.ts';
import { detectIsolationFromPeerTimeouts } from '../../../src/agent/quorum/local/isolation.ts';
import type {
  EnvoyResponse,
  PeerResponse,
  QueryableMember,
  ServingSrvrResponse,
  SrvrResponse,
} from '../../../src/common/model/evidence.ts';
import { convertSrvrToStatus } from '../../../src/systems/zookeeper/status/srvr.ts';
import { createLeaderReport } from '../http/sample-report.ts';
import { DEFAULT_ENVOY_PORT } from '../quorum/asked-evidence.ts';
import { createFakeClock, createFakeSource, type FakeClock } from './fakes.ts';

const SERVING: ServingSrvrResponse = {
  kind: 'serving',
  mode: 'follower',
  version: '3.9.3',
  zxid: '0x10',
  outstanding: 0,
  connections: 1,
  nodeCount: 5,
  latencyMs: { min: 0, avg: 0, max: 1 },
  received: 1,
  sent: 1,
};
const TIMED_OUT: SrvrResponse = { kind: 'failed', reason: 'timeout', detail: '' };

const MEMBERS: readonly QueryableMember[] = [
  { name: 'zk-1', addresses: ['10.96.6.11'], voter: true },
  { name: 'zk-2', addresses: ['10.96.7.10'], voter: true },
];
const TIMEOUT: PeerResponse = { kind: 'timeout', reason: 'no answer' };
const createPeerResponse = (
  changes: Parameters<typeof createLeaderReport>[0] = {},
): Extract<PeerResponse, { kind: 'answered' }> => ({
  kind: 'answered',
  rttMs: 1,
  report: toMemberReport(createLeaderReport(changes)),
});
const respondFromBoth = (answer: PeerResponse): ReadonlyMap<string, PeerResponse> =>
  new Map(MEMBERS.map(({ name }) => [name, answer]));

function createEnvoyResponse(kind: 'loopback' | 'unknown'): EnvoyResponse {
  const delivery =
    kind === 'unknown' ? ({ kind } as const) : { kind, address: '127.0.0.1', port: 3888 };
  return {
    kind: 'answered',
    version: '1.30.1',
    istioVersion: '1.22.1',
    redirection: 'told',
    ports: new Map([
      [3888, { ...DEFAULT_ENVOY_PORT, delivery, mtls: 'strict', causes: [], sidecar: null }],
    ]),
    connectFailures: [],
    missing: [],
    tooLong: [],
  };
}

/** A proxy that fails the test if the poller requests only the connection failures. */
function createEnvoyQueries(all: EnvoyQueries['all']): EnvoyQueries {
  return { all, failures: () => assert.fail('unexpected request for connection failures') };
}

function createServerQuery(query: () => Promise<SrvrResponse>): StatusPollerDependencies['server'] {
  return () => query().then((srvr) => ({ srvr, status: convertSrvrToStatus(srvr) }));
}

function createTestPollers(
  time: FakeClock,
  sources: Partial<StatusPollerDependencies>,
): StatusPollers {
  return createStatusPollers({
    onFault(error) {
      throw error;
    },
    clock: time.clock,
    schedule: time.schedule,
    server: null,
    envoy: null,
    hasEnvoyAdmin: () => true,
    peers: null,
    isPortReachable: async () => false,
    clientPorts: [2181],
    watchedPorts: [2181, 2888, 3888],
    peerPorts: [2888, 3888],
    envoyAdmin: { host: null, port: 15_000 },
    needsConnectFailures: () => false,
    onFailedConnects() {},
    members: () => MEMBERS,
    ...sources,
  });
}

test('no source is queried unless it is enabled', async () => {
  const time = createFakeClock();
  const nothing = createTestPollers(time, {
    isPortReachable: () => assert.fail('unexpected connection attempt'),
    members: () => assert.fail('unexpected request for the member list'),
  });
  nothing.start(4888);
  nothing.refreshServer();
  await time.pass(120_000);
  assert.deepEqual(nothing.getResults(), { server: null, srvr: null, envoy: null, peers: null });
});

for (const [hasTimedOutTwice, expectedMs] of [
  [false, [0, 500]],
  [true, [0, 250]],
] as const) {
  test(`the third timeout is evaluated at once if the first query had ${hasTimedOutTwice ? 'two' : 'one'}`, async () => {
    const time = createFakeClock();
    const evaluatedMs: number[] = [];
    createTestPollers(time, {
      server: async () => ({
        srvr: TIMED_OUT,
        status: convertSrvrToStatus(TIMED_OUT),
        hasTimedOutTwice: hasTimedOutTwice && time.clock() === 0,
      }),
    }).start(4888, () => evaluatedMs.push(time.clock()));
    await time.pass(5_000);
    assert.deepEqual(evaluatedMs, expectedMs);
  });
}

test('the server is polled every 2 s, the proxy every 15 s and the peers every second', async () => {
  const time = createFakeClock();
  const srvr = createFakeSource<SrvrResponse>(time, SERVING);
  const envoy = createFakeSource<EnvoyResponse>(time, createEnvoyResponse('unknown'));
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  createTestPollers(time, {
    server: createServerQuery(srvr.ask),
    envoy: createEnvoyQueries(envoy.ask),
    peers: peers.ask,
  }).start(4888);
  await time.pass(30_000);
  assert.deepEqual(
    srvr.askedAtMs,
    Array.from({ length: 16 }, (_, index) => index * 2_000),
  );
  assert.deepEqual(envoy.askedAtMs, [0, 15_000, 30_000]);
  assert.deepEqual(
    peers.askedAtMs,
    Array.from({ length: 31 }, (_, second) => second * 1_000),
  );
});

test('a hanging source gets no second request and does not delay the other sources', async () => {
  const time = createFakeClock();
  const srvr = createFakeSource<SrvrResponse>(time, null);
  const envoy = createFakeSource<EnvoyResponse>(time, null);
  const peers = createFakeSource<ReadonlyMap<string, PeerResponse>>(time, null);
  const asked = createTestPollers(time, {
    server: createServerQuery(srvr.ask),
    envoy: createEnvoyQueries(envoy.ask),
    peers: peers.ask,
  });
  asked.start(4888);
  for (let second = 0; second < 60; second += 1) {
    asked.refreshServer();
    await time.pass(1_000);
  }
  for (const source of [srvr, envoy, peers]) assert.deepEqual(source.askedAtMs, [0]);
  peers.says(respondFromBoth(createPeerResponse()));
  await time.pass(5_000);
  assert.deepEqual(peers.askedAtMs, [0, 61_000, 62_000, 63_000, 64_000, 65_000]);
  assert.deepEqual(srvr.askedAtMs, [0]);
  assert.equal(Math.max(srvr.most(), envoy.most(), peers.most()), 1);
});

test('a refresh queries the server immediately', async () => {
  const time = createFakeClock();
  const srvr = createFakeSource<SrvrResponse>(time, SERVING);
  const asked = createTestPollers(time, { server: createServerQuery(srvr.ask) });
  asked.start(4888);
  await time.pass(1_234);
  asked.refreshServer();
  await time.pass(0);
  assert.deepEqual(srvr.askedAtMs, [0, 1_234]);
  assert.equal(asked.getResults().srvr?.atMs, 1_234);
});

test('a refresh during a request queries the server again after the response', async () => {
  const time = createFakeClock();
  const srvr = createFakeSource<SrvrResponse>(time, null);
  const asked = createTestPollers(time, { server: createServerQuery(srvr.ask) });
  asked.start(4888);
  await time.pass(500);
  asked.refreshServer();
  asked.refreshServer();
  srvr.says(SERVING);
  await time.pass(100);
  assert.deepEqual(srvr.askedAtMs, [0, 500]);
  assert.equal(srvr.most(), 1);
});

test('every response is recorded with its time, including a failure', async () => {
  const time = createFakeClock();
  const srvr = createFakeSource<SrvrResponse>(time, SERVING);
  const asked = createTestPollers(time, { server: createServerQuery(srvr.ask) });
  asked.start(4888);
  await time.pass(0);
  for (const answer of [
    { ...SERVING, mode: 'leader' },
    { kind: 'not-serving' },
    TIMED_OUT,
  ] as const) {
    srvr.says(answer);
    await time.pass(2_000);
    assert.deepEqual(asked.getResults().srvr, { answer, atMs: time.clock() });
  }
});

test('silent peers are retried immediately, and the second timeout means isolation', async () => {
  const time = createFakeClock();
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  const attempts: string[] = [];
  const asked = createTestPollers(time, {
    peers: peers.ask,
    isPortReachable: async (address, port) => {
      attempts.push(`${time.clock()} ${address}:${port}`);
      return false;
    },
  });
  asked.start(4888);
  await time.pass(2_000);
  peers.says(respondFromBoth(TIMEOUT));
  await time.pass(1_000);
  assert.equal(getIsolation(asked, time), 'connected');
  assert.deepEqual(attempts, []);
  await time.pass(100);
  assert.deepEqual(peers.askedAtMs.slice(-2), [3_000, 3_100]);
  assert.deepEqual(attempts, ['3100 10.96.6.11:2181', '3100 10.96.7.10:2181']);
  assert.equal(getIsolation(asked, time), 'isolated');
  await time.pass(1_000);
  assert.equal(peers.askedAtMs.at(-1), 4_100);
});

test('no connection is attempted if the system has no client port', async () => {
  const time = createFakeClock();
  const peers = createFakeSource(time, respondFromBoth(TIMEOUT));
  const asked = createTestPollers(time, {
    clientPorts: [],
    peers: peers.ask,
    isPortReachable: () => assert.fail('unexpected connection attempt'),
  });
  asked.start(4888);
  asked.refreshServer();
  await time.pass(5_000);
  assert.equal(asked.getResults().srvr, null);
  assert.equal(asked.getResults().peers?.answer.answers.size, 2);
});

test('an isolation lasts until a peer responds', async () => {
  const time = createFakeClock();
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  const asked = createTestPollers(time, { peers: peers.ask });
  asked.start(4888);
  await time.pass(0);
  peers.says(respondFromBoth(TIMEOUT));
  await time.pass(120_000);
  assert.equal(getIsolation(asked, time), 'isolated');
  peers.says(respondFromBoth(createPeerResponse()));
  await time.pass(3_000);
  assert.equal(getIsolation(asked, time), 'connected');
});

test('a blocked sidecar port does not count as isolation if the client port responds', async () => {
  const time = createFakeClock();
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  const asked = createTestPollers(time, { peers: peers.ask, isPortReachable: async () => true });
  asked.start(4888);
  await time.pass(2_000);
  peers.says(respondFromBoth(TIMEOUT));
  for (let tenths = 0; tenths < 400; tenths += 1) {
    await time.pass(100);
    assert.equal(getIsolation(asked, time), 'connected');
  }
});

test('one of three members is not isolated if the client port of one peer responds', async () => {
  const time = createFakeClock();
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  const isAnswered = async (address: string): Promise<boolean> => address === '10.96.7.10';
  const asked = createTestPollers(time, { peers: peers.ask, isPortReachable: isAnswered });
  asked.start(4888);
  await time.pass(2_000);
  peers.says(respondFromBoth(TIMEOUT));
  await time.pass(10_000);
  assert.equal(getIsolation(asked, time), 'connected');
});

test('observers are queried, but their timeouts do not count as isolation', async () => {
  const time = createFakeClock();
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  const members = MEMBERS.map((member) => ({ ...member, voter: false }));
  const asked = createTestPollers(time, { peers: peers.ask, members: () => members });
  asked.start(4888);
  await time.pass(1_000);
  peers.says(respondFromBoth(TIMEOUT));
  await time.pass(10_000);
  assert.deepEqual(asked.getResults().peers?.answer.answers, respondFromBoth(TIMEOUT));
  assert.equal(getIsolation(asked, time), 'connected');
});

test('members are queried on the sidecar port of their first address, if they have one', async () => {
  const time = createFakeClock();
  const asked: string[] = [];
  const members: readonly QueryableMember[] = [
    { name: 'zk-1', addresses: ['10.96.6.11', 'fd00::1'], voter: true },
    { name: 'zk-2', addresses: [], voter: true },
  ];
  createTestPollers(time, {
    members: () => members,
    peers: async (targets) => {
      asked.push(...targets.map(({ name, address, port }) => `${name} ${address} ${port}`));
      return new Map();
    },
  }).start(4888);
  await time.pass(0);
  assert.deepEqual(asked, ['zk-1 10.96.6.11 4888']);
});

test('no source is queried after stop', async () => {
  const time = createFakeClock();
  const srvr = createFakeSource<SrvrResponse>(time, SERVING);
  const envoy = createFakeSource<EnvoyResponse>(time, createEnvoyResponse('unknown'));
  const peers = createFakeSource(time, respondFromBoth(createPeerResponse()));
  const asked = createTestPollers(time, {
    server: createServerQuery(srvr.ask),
    envoy: createEnvoyQueries(envoy.ask),
    peers: peers.ask,
  });
  asked.start(4888);
  await time.pass(1_500);
  asked.stop();
  asked.refreshServer();
  await time.pass(120_000);
  assert.deepEqual(srvr.askedAtMs, [0]);
  assert.deepEqual(envoy.askedAtMs, [0]);
  assert.deepEqual(peers.askedAtMs, [0, 1_000]);
});

function getIsolation(asked: StatusPollers, time: FakeClock): string {
  const history = asked.getResults().peers?.answer.history;
  assert.ok(history);
  return detectIsolationFromPeerTimeouts(history, time.clock(), 'hub', null).kind;
}

for (const [how, fail] of [
  ['throw', () => Promise.reject(new Error('key values mismatch'))],
  ['never end', () => new Promise<never>(() => {})],
] as const) {
  test(`responses expire if the following polls ${how}`, async () => {
    const time = createFakeClock();
    const startMs = time.clock();
    const isBroken = () => time.clock() - startMs > 4_000;
    const pollers = createTestPollers(time, {
      onFault() {},
      server: createServerQuery(async () => (isBroken() ? fail() : SERVING)),
      envoy: createEnvoyQueries(async () => (isBroken() ? fail() : createEnvoyResponse('unknown'))),
      peers: async () => (isBroken() ? fail() : respondFromBoth(createPeerResponse())),
    });
    pollers.start(4888);
    await time.pass(9_000);
    const before = pollers.getResults();
    assert.equal(before.server?.status.state, 'serving');
    assert.equal(before.peers?.answer.answers.size, 2);
    assert.notEqual(before.envoy, null);
    await time.pass(60_000);
    const after = pollers.getResults();
    assert.equal(after.server?.status.state, 'unknown');
    assert.equal(after.server?.wasReadable, true);
    assert.equal(after.peers?.answer.answers.size, 0);
    assert.equal(after.peers?.atMs, before.peers?.atMs);
    assert.deepEqual([after.srvr, after.envoy], [null, null]);
    assert.equal(pollers.getResults(), after);
  });
}

test("a change of a peer's response is announced at once, and only once", async () => {
  const time = createFakeClock();
  const respond = (revision: number) => respondFromBoth({ ...createPeerResponse(), revision });
  const peers = createFakeSource(time, respond(1));
  let changes = 0;
  createTestPollers(time, { peers: peers.ask }).start(4888, () => {
    changes += 1;
  });
  for (const [responses, expected] of [
    [respond(1), 0],
    [respond(2), 1],
    [respondFromBoth(TIMEOUT), 2],
    [respond(2), 3],
  ] as const) {
    peers.says(responses);
    await time.pass(5_000);
    assert.equal(changes, expected);
  }
});

test('Envoy is polled from the scan that first shows a proxy, even if the proxy then disappears', async () => {
  const time = createFakeClock();
  const requestsAtMs: number[] = [];
  let hasProxy = false;
  const pollers = createTestPollers(time, {
    hasEnvoyAdmin: () => hasProxy,
    envoy: createEnvoyQueries(async () => {
      requestsAtMs.push(time.clock());
      return { kind: 'failed', reason: 'connection refused' };
    }),
  });
  pollers.start(4888);
  for (const isPresent of [false, true, true, false]) {
    hasProxy = isPresent;
    pollers.startEnvoyIfPresent();
    await time.pass(12_000);
    assert.equal(pollers.getResults().envoy === null, time.clock() === 12_000);
  }
  assert.deepEqual(requestsAtMs, [12_000, 27_000, 42_000]);
});
