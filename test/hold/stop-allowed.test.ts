import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DEFAULT_CONNECTION_LIMITS } from '../../src/agent/http/server.ts';
import {
  leaveCheckUnknown,
  passCheck,
  type StopAnswer,
} from '../../src/common/model/stop-checks.ts';
import { replaceControlCharacters } from '../../src/common/util/terminal.ts';
import { createStopAllowedHandler, type StopRequestHandler } from '../../src/hold/stop-allowed.ts';
import { connectRawClient, formatRequest } from '../agent/http/raw-client.ts';
import { createFakeView, createLeaderReport } from '../agent/http/sample-report.ts';
import { serve, waitUntil } from '../agent/http/test-server.ts';

const MAX_HELD = 8;
const CLOSE = 'Connection: close\r\n';
const HOLD = formatRequest('/stop-allowed?wait=60s', 'GET', CLOSE);
const CHECKS = [
  { name: 'quorum', ...passCheck('two remain') },
  {
    name: 'same-data',
    ...leaveCheckUnknown('not-covered', 'no\tdigest', 'data-diverged'),
  },
] as const;

/** Creates a stop handler whose decisions the test controls. */
function createStopHandler() {
  const open = new Map<(answer: StopAnswer) => void, number>();
  const all: StopRequestHandler = {
    decide: async () => ({ kind: 'held', reason: 'one is missing', release: null, checks: [] }),
    hold(waitMs, answer) {
      open.set(answer, waitMs);
      return () => void open.delete(answer);
    },
  };
  return {
    all,
    waits: () => [...open.values()],
    answer(kind: StopAnswer['kind'], reason: string, release: StopAnswer['release'] = null) {
      for (const give of open.keys()) give({ kind, reason, release, checks: CHECKS });
    },
  };
}

async function startServer(t: TestContext, limits: Partial<typeof DEFAULT_CONNECTION_LIMITS> = {}) {
  const asked = createStopHandler();
  const { server, get } = await serve(t, createFakeView(createLeaderReport()), {
    stopAllowed: createStopAllowedHandler(asked.all),
    limits: { ...DEFAULT_CONNECTION_LIMITS, ...limits },
  });
  return { ...asked, server, get, port: server.port };
}

test('a stop request waits until it is allowed, without blocking other requests', async (t) => {
  const { port, get, waits, answer } = await startServer(t, { idleMs: 50 });
  const hook = await connectRawClient(t, port);
  hook.send(HOLD);
  await waitUntil(() => waits().length === 1);
  assert.deepEqual(waits(), [60_000]);
  for (let count = 0; count < 20; count += 1) assert.equal((await get('/readyz')).status, 200);
  assert.equal(hook.text(), '');
  answer('allowed', 'all are there');
  assert.match(await hook.closed(), /^HTTP\/1\.1 200 [\s\S]*allowed: all are there\n$/);
  assert.deepEqual(waits(), []);
});

test('a timeout fails the hook and gives the reason', async (t) => {
  const { port, waits, answer } = await startServer(t);
  const hook = await connectRawClient(t, port);
  hook.send(HOLD);
  await waitUntil(() => waits().length === 1);
  answer('timed-out', 'not spared within 60 s: one is missing');
  assert.match(await hook.closed(), /^HTTP\/1\.1 503 [\s\S]*timed-out: not spared/);
});

test('a client that closes or resets its connection cancels its request', async (t) => {
  const { port, waits } = await startServer(t);
  const [reset, ended] = [await connectRawClient(t, port), await connectRawClient(t, port)];
  for (const client of [reset, ended]) client.send(HOLD);
  await waitUntil(() => waits().length === 2);
  reset.socket.resetAndDestroy();
  await waitUntil(() => waits().length === 1);
  ended.socket.end();
  await waitUntil(() => waits().length === 0);
});

test('HEAD and requests without wait return the current decision immediately', async (t) => {
  const { get, waits } = await startServer(t);
  const { status, body } = await get('/stop-allowed');
  assert.deepEqual([status, body], [503, 'held: one is missing\n']);
  assert.equal((await get('/stop-allowed?wait=60s', {}, 'HEAD')).status, 503);
  assert.equal((await get('/stop-allowed?wait=0s')).status, 503);
  assert.deepEqual(waits(), []);
});

for (const wait of [
  '',
  '60',
  '-1s',
  '1h',
  '11m',
  '1e3s',
  '60s&wait=1s',
  '[object Object]',
  '%00',
]) {
  test(`a wait of ${JSON.stringify(wait)} is rejected with an example`, async (t) => {
    const { get, waits } = await startServer(t);
    const { status, body } = await get(`/stop-allowed?wait=${encodeURI(wait)}`);
    assert.equal(status, 400);
    assert.match(body, /wait=60s/);
    assert.deepEqual(waits(), []);
  });
}

test('at the limit, a new request evicts the oldest one', async (t) => {
  const { port, waits } = await startServer(t);
  const first = await connectRawClient(t, port);
  first.send(HOLD);
  await waitUntil(() => waits().length === 1);
  for (let count = 1; count <= MAX_HELD; count += 1) {
    const client = await connectRawClient(t, port);
    client.send(HOLD);
  }
  assert.match(await first.closed(), /^HTTP\/1\.1 503 [\s\S]*too many requests are waiting/);
  assert.equal(waits().length, MAX_HELD);
});

test('a client with many requests evicts only its own', async (t) => {
  const { port, waits } = await startServer(t);
  const other = await connectRawClient(t, port, '127.0.0.2');
  other.send(HOLD);
  await waitUntil(() => waits().length === 1);
  for (let count = 0; count < 3 * MAX_HELD; count += 1) {
    const client = await connectRawClient(t, port);
    client.send(HOLD);
  }
  const last = await connectRawClient(t, port);
  last.send(formatRequest('/livez'));
  await last.closed();
  assert.equal(other.isClosed(), false);
});

test('a flood of connections does not evict a waiting request', async (t) => {
  const { port, waits, answer } = await startServer(t);
  const hook = await connectRawClient(t, port);
  hook.send(HOLD);
  await waitUntil(() => waits().length === 1);
  for (let count = 0; count < 300; count += 1) {
    const client = await connectRawClient(t, port);
    client.send(count % 2 === 0 ? 'GET /stop-allowed?wait=60s HTTP/1.1\r\nX: ' : '');
  }
  assert.equal(hook.isClosed(), false);
  answer('allowed', 'all are there');
  assert.match(await hook.closed(), /^HTTP\/1\.1 200 /);
});

test('the JSON response tells a safe stop from a release, with the same status codes', async (t) => {
  const { get, waits, answer } = await startServer(t);
  for (const [result, release, status, safe] of [
    ['allowed', null, 200, true],
    ['allowed', 'indispensable', 200, false],
    ['timed-out', null, 503, false],
  ] as const) {
    const pending = get('/stop-allowed?wait=60s&format=json');
    await waitUntil(() => waits().length === 1);
    answer(result, 'a reason', release);
    const response = await pending;
    assert.equal(response.status, status);
    assert.deepEqual(JSON.parse(response.body), {
      result,
      safe,
      release,
      reason: 'a reason',
      checks: [
        { name: 'quorum', result: 'passed', reason: 'two remain' },
        {
          name: 'same-data',
          result: 'unknown',
          reason: replaceControlCharacters('no\tdigest'),
          risk: 'data-diverged',
        },
      ],
      notCovered: ['same-data'],
    });
    await waitUntil(() => waits().length === 0);
  }
});

test('a dry run answers 200 only if the stop is safe or cannot matter, but a hook still lets go', async (t) => {
  const { all, get, waits, answer } = await startServer(t);
  const harmless = [null, 'not-running', 'no-vote'] as const;
  const others = [
    'not-in-cluster',
    'indispensable',
    'no-quorum',
    'unconfirmed',
    'unknown',
  ] as const;
  for (const release of [...harmless, ...others]) {
    const isHarmless = harmless.some((one) => one === release);
    all.decide = async () => ({ kind: 'allowed', reason: 'a reason', release, checks: [] });
    const { status, body } = await get('/stop-allowed');
    assert.deepEqual(
      [status, body],
      isHarmless ? [200, 'allowed: a reason\n'] : [503, 'not safe: a reason\n'],
    );
    const json = await get('/stop-allowed?format=json');
    assert.equal(json.status, status);
    assert.equal(JSON.parse(json.body).release, release);
    const hook = get('/stop-allowed?wait=60s');
    await waitUntil(() => waits().length === 1);
    answer('allowed', 'a reason', release);
    assert.equal((await hook).status, 200);
    await waitUntil(() => waits().length === 0);
  }
});
