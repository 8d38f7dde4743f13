import assert from 'node:assert/strict';
import { test } from 'node:test';
import type {
  ConnectFailuresResponse,
  EnvoyAdminQueryOptions,
} from '../../../../src/agent/evidence/mesh/admin.ts';
import {
  createEnvoyPoller,
  type EnvoyQueries,
} from '../../../../src/agent/loop/mesh/envoy-poller.ts';
import type {
  EnvoyAdminRequestName,
  EnvoyConnectFailureCount,
  EnvoyResponse,
  TimestampedResponse,
} from '../../../../src/common/model/evidence.ts';
import { createFakeClock } from '../fakes.ts';

const PEER = { address: '10.96.0.12', port: 2888 };
const OTHER = { address: '10.96.0.13', port: 3888 };

interface Proxy {
  matters: boolean;
  all: EnvoyResponse;
  failures: ConnectFailuresResponse;
  readonly asked: EnvoyAdminQueryOptions[];
  readonly askedAllMs: number[];
  readonly askedFailuresMs: number[];
  taken: TimestampedResponse<EnvoyResponse> | null;
  /** The counted connection failures, by address. */
  readonly counted: Map<string, number>;
  pass(ms: number): Promise<void>;
  shown(): readonly EnvoyConnectFailureCount[] | null;
}

function createResponse(
  connectFailures: readonly EnvoyConnectFailureCount[] | null,
  tooLong: readonly EnvoyAdminRequestName[] = [],
): EnvoyResponse {
  return {
    kind: 'answered',
    version: '1.40.0',
    istioVersion: '1.30.0',
    redirection: 'told',
    ports: new Map(),
    connectFailures,
    missing: [],
    tooLong,
  };
}

/** Creates a poller with a fake proxy and a fake clock. */
function startPoller(): Proxy {
  const time = createFakeClock();
  const proxy: Proxy = {
    matters: false,
    all: createResponse([]),
    failures: { kind: 'shown', failures: [] },
    asked: [],
    askedAllMs: [],
    askedFailuresMs: [],
    taken: null,
    counted: new Map(),
    pass: time.pass,
    shown: () =>
      proxy.taken?.answer.kind === 'answered' ? proxy.taken.answer.connectFailures : null,
  };
  const fakeQueries: EnvoyQueries = {
    async all(query) {
      proxy.asked.push(query);
      proxy.askedAllMs.push(time.clock());
      return proxy.all;
    },
    async failures() {
      proxy.askedFailuresMs.push(time.clock());
      return proxy.failures;
    },
  };
  const poll = createEnvoyPoller({
    members: () => [],
    clock: time.clock,
    queries: fakeQueries,
    watchedPorts: [2181, 2888, 3888],
    peerPorts: [2888, 3888],
    envoyAdmin: { host: null, port: 15_000 },
    needsConnectFailures: () => proxy.matters,
    onResponse(asked) {
      proxy.taken = asked;
    },
    onFailedConnects(address, more) {
      proxy.counted.set(address, (proxy.counted.get(address) ?? 0) + more);
    },
  });
  const repeat = (): void => void poll().then((afterMs) => time.schedule(repeat, afterMs));
  // The first poll waits until the test has set the proxy's responses.
  time.schedule(repeat, 0);
  return proxy;
}

test('connection failures are polled every 3 s while they matter, and the configuration every 15 s', async () => {
  const proxy = startPoller();
  await proxy.pass(15_000);
  assert.deepEqual(proxy.askedFailuresMs, []);
  proxy.matters = true;
  await proxy.pass(15_000);
  assert.deepEqual(proxy.askedAllMs, [0, 15_000, 30_000]);
  assert.deepEqual(proxy.askedFailuresMs, [18_000, 21_000, 24_000, 27_000]);
});

test('the highest failure count is kept after the proxy has forgotten it', async () => {
  const proxy = startPoller();
  proxy.matters = true;
  const shown: number[] = [];
  for (const failures of [0, 4, 2, 7, 0]) {
    proxy.failures = { kind: 'shown', failures: failures === 0 ? [] : [{ ...PEER, failures }] };
    await proxy.pass(3_000);
    shown.push(proxy.shown()?.[0]?.failures ?? 0);
  }
  assert.deepEqual(shown, [0, 4, 4, 7, 7]);
  // A lower count means that the proxy has reset its counter.
  assert.deepEqual(proxy.counted, new Map([[PEER.address, 4 + 2 + 5]]));
  // The full responses contain no failures.
  await proxy.pass(60_000);
  assert.deepEqual(proxy.shown(), [{ ...PEER, failures: 7 }]);
});

test('the failure counter adds increases, and restarts from zero if the proxy forgot the peer', async () => {
  const proxy = startPoller();
  proxy.matters = true;
  for (const failures of [[0], [3], [3], [], [4], [6]]) {
    proxy.failures = {
      kind: 'shown',
      failures: failures.map((each) => ({ ...PEER, failures: each })),
    };
    await proxy.pass(3_000);
  }
  assert.deepEqual(proxy.counted, new Map([[PEER.address, 3 + 4 + 2]]));
});

test('failures expire ten minutes after the proxy last reported them', async () => {
  const proxy = startPoller();
  proxy.all = createResponse([
    { ...PEER, failures: 4 },
    { ...OTHER, failures: 1 },
  ]);
  await proxy.pass(0);
  proxy.all = createResponse([{ ...OTHER, failures: 1 }]);
  await proxy.pass(570_000);
  assert.equal(proxy.shown()?.length, 2);
  await proxy.pass(60_000);
  assert.deepEqual(proxy.shown(), [{ ...OTHER, failures: 1 }]);
});

test('failures are unknown if the request fails and none are remembered', async () => {
  const proxy = startPoller();
  proxy.all = createResponse(null);
  await proxy.pass(0);
  assert.equal(proxy.shown(), null);
});

test('an oversized request is skipped for half an hour, and so is the failure poll', async () => {
  const proxy = startPoller();
  proxy.matters = true;
  proxy.all = createResponse(null, ['peers']);
  await proxy.pass(0);
  proxy.all = createResponse([]);
  await proxy.pass(1_830_000);
  assert.deepEqual(proxy.asked[0]?.skip, []);
  assert.ok(proxy.asked.slice(1, 120).every(({ skip }) => skip?.join() === 'peers'));
  assert.deepEqual(proxy.asked.at(-1)?.skip, []);
  assert.ok(proxy.askedFailuresMs.every((atMs) => atMs >= 1_800_000));
});

test('all parts are requested again after the proxy was unavailable', async () => {
  const proxy = startPoller();
  proxy.all = createResponse(null, ['peers']);
  await proxy.pass(0);
  proxy.all = { kind: 'failed', reason: 'ECONNREFUSED' };
  await proxy.pass(30_000);
  proxy.all = createResponse([]);
  await proxy.pass(30_000);
  assert.deepEqual(proxy.asked.at(-1)?.skip, []);
});

test('the frequent poll stops if the proxy ignores the filter', async () => {
  const proxy = startPoller();
  proxy.matters = true;
  proxy.failures = { kind: 'too-long' };
  await proxy.pass(120_000);
  assert.equal(proxy.askedFailuresMs.length, 1);
  assert.equal(proxy.askedAllMs.length, 9);
});

test('failures are not polled while the admin interface is unavailable', async () => {
  const proxy = startPoller();
  proxy.matters = true;
  proxy.all = { kind: 'failed', reason: 'ECONNREFUSED' };
  await proxy.pass(14_000);
  assert.deepEqual(proxy.askedFailuresMs, []);
});
