import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createEnvoyPoller, type EnvoyQueries } from '../../src/agent/envoy-poller.ts';
import type { ConnectFailuresResponse, EnvoyQuery } from '../../src/collectors/envoy/admin.ts';
import type {
  ConnectFailures,
  EnvoyAdminRequestName,
  EnvoyResponse,
  TimedResponse,
} from '../../src/model/evidence.ts';
import { createFakeClock } from './fakes.ts';

const PEER = { address: '10.96.0.12', port: 2888 };
const OTHER = { address: '10.96.0.13', port: 3888 };

interface Proxy {
  matters: boolean;
  all: EnvoyResponse;
  failures: ConnectFailuresResponse;
  readonly asked: EnvoyQuery[];
  readonly askedAllMs: number[];
  readonly askedFailuresMs: number[];
  taken: TimedResponse<EnvoyResponse> | null;
  /** The counted connection failures, by address. */
  readonly counted: Map<string, number>;
  pass(ms: number): Promise<void>;
  shown(): readonly ConnectFailures[] | null;
}

function createResponse(
  connectFailures: readonly ConnectFailures[] | null,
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
  const one: Proxy = {
    matters: false,
    all: createResponse([]),
    failures: { kind: 'shown', failures: [] },
    asked: [],
    askedAllMs: [],
    askedFailuresMs: [],
    taken: null,
    counted: new Map(),
    pass: time.pass,
    shown: () => (one.taken?.answer.kind === 'answered' ? one.taken.answer.connectFailures : null),
  };
  const questions: EnvoyQueries = {
    async all(question) {
      one.asked.push(question);
      one.askedAllMs.push(time.clock());
      return one.all;
    },
    async failures() {
      one.askedFailuresMs.push(time.clock());
      return one.failures;
    },
  };
  const ask = createEnvoyPoller({
    clock: time.clock,
    queries: questions,
    watchedPorts: [2181, 2888, 3888],
    peerPorts: [2888, 3888],
    envoyAdmin: { host: null, port: 15_000 },
    needsConnectFailures: () => one.matters,
    onResponse(asked) {
      one.taken = asked;
    },
    onFailedConnects(address, more) {
      one.counted.set(address, (one.counted.get(address) ?? 0) + more);
    },
  });
  const repeat = (): void => void ask().then((afterMs) => time.schedule(repeat, afterMs));
  // The first poll waits until the test has set the proxy's responses.
  time.schedule(repeat, 0);
  return one;
}

test('connection failures are polled every 3 s while they matter, and the configuration every 15 s', async () => {
  const one = startPoller();
  await one.pass(15_000);
  assert.deepEqual(one.askedFailuresMs, []);
  one.matters = true;
  await one.pass(15_000);
  assert.deepEqual(one.askedAllMs, [0, 15_000, 30_000]);
  assert.deepEqual(one.askedFailuresMs, [18_000, 21_000, 24_000, 27_000]);
});

test('the highest failure count is kept after the proxy has forgotten it', async () => {
  const one = startPoller();
  one.matters = true;
  const shown: number[] = [];
  for (const failures of [0, 4, 2, 7, 0]) {
    one.failures = { kind: 'shown', failures: failures === 0 ? [] : [{ ...PEER, failures }] };
    await one.pass(3_000);
    shown.push(one.shown()?.[0]?.failures ?? 0);
  }
  assert.deepEqual(shown, [0, 4, 4, 7, 7]);
  // A lower count means that the proxy has reset its counter.
  assert.deepEqual(one.counted, new Map([[PEER.address, 4 + 2 + 5]]));
  // The full responses contain no failures.
  await one.pass(60_000);
  assert.deepEqual(one.shown(), [{ ...PEER, failures: 7 }]);
});

test('the failure counter adds increases, and restarts from zero if the proxy forgot the peer', async () => {
  const one = startPoller();
  one.matters = true;
  for (const failures of [[0], [3], [3], [], [4], [6]]) {
    one.failures = {
      kind: 'shown',
      failures: failures.map((each) => ({ ...PEER, failures: each })),
    };
    await one.pass(3_000);
  }
  assert.deepEqual(one.counted, new Map([[PEER.address, 3 + 4 + 2]]));
});

test('failures expire ten minutes after the proxy last reported them', async () => {
  const one = startPoller();
  one.all = createResponse([
    { ...PEER, failures: 4 },
    { ...OTHER, failures: 1 },
  ]);
  await one.pass(0);
  one.all = createResponse([{ ...OTHER, failures: 1 }]);
  await one.pass(570_000);
  assert.equal(one.shown()?.length, 2);
  await one.pass(60_000);
  assert.deepEqual(one.shown(), [{ ...OTHER, failures: 1 }]);
});

test('failures are unknown if the request fails and none are remembered', async () => {
  const one = startPoller();
  one.all = createResponse(null);
  await one.pass(0);
  assert.equal(one.shown(), null);
});

test('an oversized request is skipped for half an hour, and so is the failure poll', async () => {
  const one = startPoller();
  one.matters = true;
  one.all = createResponse(null, ['peers']);
  await one.pass(0);
  one.all = createResponse([]);
  await one.pass(1_830_000);
  assert.deepEqual(one.asked[0]?.skip, []);
  assert.ok(one.asked.slice(1, 120).every(({ skip }) => skip?.join() === 'peers'));
  assert.deepEqual(one.asked.at(-1)?.skip, []);
  assert.ok(one.askedFailuresMs.every((atMs) => atMs >= 1_800_000));
});

test('all parts are requested again after the proxy was unavailable', async () => {
  const one = startPoller();
  one.all = createResponse(null, ['peers']);
  await one.pass(0);
  one.all = { kind: 'failed', reason: 'ECONNREFUSED' };
  await one.pass(30_000);
  one.all = createResponse([]);
  await one.pass(30_000);
  assert.deepEqual(one.asked.at(-1)?.skip, []);
});

test('the frequent poll stops if the proxy ignores the filter', async () => {
  const one = startPoller();
  one.matters = true;
  one.failures = { kind: 'too-long' };
  await one.pass(120_000);
  assert.equal(one.askedFailuresMs.length, 1);
  assert.equal(one.askedAllMs.length, 9);
});

test('failures are not polled while the admin interface is unavailable', async () => {
  const one = startPoller();
  one.matters = true;
  one.all = { kind: 'failed', reason: 'ECONNREFUSED' };
  await one.pass(14_000);
  assert.deepEqual(one.askedFailuresMs, []);
});
