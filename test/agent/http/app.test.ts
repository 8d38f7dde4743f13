import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { Router } from 'express';
import { createHealthApp } from '../../../src/agent/http/app.ts';
import { startHttpServer } from '../../../src/agent/http/server.ts';
import { connectRawClient, formatRequest } from './raw-client.ts';
import { createFakeView, createFinding, createLeaderReport, WATCHED } from './sample-report.ts';
import { NO_STOPS, serve, waitUntil } from './test-server.ts';

const PATHS = [
  '/livez',
  '/readyz',
  '/readyz/client-port',
  '/healthz',
  '/metrics',
  '/api/v1/report',
  '/api/v1/report/schema',
  '/',
];

test('every path supports GET, HEAD and a trailing slash', async (t) => {
  const { get } = await serve(t, createFakeView());
  for (const path of PATHS) {
    const plain = await get(path);
    assert.equal(plain.status, 200, path);
    assert.notEqual(plain.body, '', path);
    assert.equal((await get(`${path}/`)).status, 200, `${path}/`);
    const head = await get(path, {}, 'HEAD');
    assert.equal(head.status, 200, `HEAD ${path}`);
    assert.equal(head.body, '', `HEAD ${path}`);
    assert.equal(head.headers['content-type'], plain.headers['content-type'], `HEAD ${path}`);
  }
});

test('a request for counts or for a stop waits for a refresh, and a probe causes none', async (t) => {
  const view = createFakeView();
  const refreshes: boolean[] = [];
  const { get } = await serve(t, {
    ...view,
    async refresh({ isRepeated }) {
      await setImmediate();
      refreshes.push(isRepeated);
    },
  });
  for (const [path, expected] of [
    ['/readyz', []],
    ['/healthz?verbose', []],
    ['/livez', []],
    ['/readyz?format=json', [false]],
    ['/healthz?format=json', [false]],
    ['/metrics', [false]],
    ['/', [true]],
    ['/api/v1/report?view=peer', [true]],
    ['/stop-allowed', [true]],
  ] as const) {
    await get(path);
    assert.deepEqual(refreshes.splice(0), expected, path);
  }
});

test('any method but GET and HEAD is refused, on unknown paths too', async (t) => {
  const { get } = await serve(t, createFakeView());
  for (const method of ['POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS', 'TRACE']) {
    for (const path of [...PATHS, '/nowhere']) {
      const { status, headers } = await get(path, {}, method);
      assert.equal(status, 405, `${method} ${path}`);
      assert.equal(headers['allow'], 'GET, HEAD', `${method} ${path}`);
    }
  }
});

test('an unknown path gets a 404 that does not echo the path', async (t) => {
  const { get } = await serve(t, createFakeView());
  for (const path of ['/nowhere', '/READYZ', '/livez/scan', '/metrics/x', '/api/v1', '/<script>']) {
    const { status, body } = await get(path);
    assert.equal(status, 404, path);
    assert.match(body, /^not found; .*\/healthz.*\/runbook\n$/, path);
  }
});

test('a path that cannot be decoded is a client error', async (t) => {
  const { get } = await serve(t, createFakeView());
  const { status, body } = await get('/readyz/%E0%A4%A');
  assert.equal(status, 400);
  assert.equal(body, 'bad request\n');
});

test('responses disable caching and sniffing, and have no ETag or framework header', async (t) => {
  const { get } = await serve(t, createFakeView());
  for (const path of [...PATHS, '/nowhere']) {
    const { headers } = await get(path);
    assert.equal(headers['cache-control'], 'no-store', path);
    assert.equal(headers['x-content-type-options'], 'nosniff', path);
    assert.match(String(headers['content-security-policy']), /default-src 'none'/, path);
    assert.equal(headers['x-powered-by'], undefined, path);
    assert.equal(headers['etag'], undefined, path);
  }
});

test('the served report matches the served schema', async (t) => {
  const report = createLeaderReport({ findings: [createFinding('stalled-link', 'warning')] });
  const { get } = await serve(t, createFakeView(report));
  const served = await get('/api/v1/report');
  assert.match(String(served.headers['content-type']), /^application\/json/);
  assert.deepEqual(JSON.parse(served.body), report);
  const schema: unknown = JSON.parse((await get('/api/v1/report/schema')).body);
  assert.ok(typeof schema === 'object' && schema !== null);
  const validate = new Ajv2020({ formats: { 'date-time': true } }).compile(schema);
  assert.ok(validate(JSON.parse(served.body)), JSON.stringify(validate.errors));
});

test('?view=peer omits the fields that other probes do not read', async (t) => {
  const report = createLeaderReport();
  const { get } = await serve(t, createFakeView(report));
  const { role, at, ports } = JSON.parse((await get('/api/v1/report?view=peer')).body);
  assert.deepEqual([role, at, ports], ['leader', report.at, undefined]);
});

test('an internal error is logged once, hidden from the client, and does not stop the server', async (t) => {
  const errors: unknown[] = [];
  const fault = new Error('secret detail');
  const page = Router();
  page.get('/', () => {
    throw fault;
  });
  const { get } = await serve(t, createFakeView(), {
    page,
    onError: (error) => errors.push(error),
  });
  const { status, body } = await get('/');
  assert.equal(status, 500);
  assert.equal(body, 'internal error\n');
  assert.deepEqual(errors, [fault]);
  assert.equal((await get('/livez')).status, 200);
});

test('health checks succeed while many other responses are in flight', async (t) => {
  const finish: (() => void)[] = [];
  const evidence = Router().get('/slow', (_request, response) => {
    finish.push(() => response.send('done'));
  });
  const { get } = await serve(t, createFakeView(), { ensembleApi: evidence });
  const slow = Array.from({ length: 100 }, () => get('/slow'));
  await waitUntil(() => finish.length === slow.length);
  for (const path of ['/livez', '/readyz', '/readyz/client-port', '/healthz', '/stop-allowed']) {
    assert.equal((await get(path)).status, 200, path);
  }
  for (const answer of finish) answer();
  for (const { status } of await Promise.all(slow)) assert.equal(status, 200);
});

test('the health listener serves only the health endpoints', async (t) => {
  const app = createHealthApp(createFakeView(), {
    watched: WATCHED,
    stopAllowed: NO_STOPS,
    onError: () => assert.fail(),
  });
  const server = await startHttpServer(app, {
    host: '127.0.0.1',
    port: 0,
    onError: assert.fail,
  });
  t.after(() => server.stop(0));
  const statusOf = async (path: string) => {
    const client = await connectRawClient(t, server.port);
    client.send(formatRequest(path, 'GET', 'Connection: close\r\n'));
    return Number((await client.closed()).slice(9, 12));
  };
  for (const path of ['/livez', '/readyz', '/readyz/client-port', '/healthz']) {
    assert.equal(await statusOf(path), 200, path);
  }
  for (const path of ['/', '/metrics', '/api/v1/report', '/api/v1/events', '/api/v1/stream']) {
    assert.equal(await statusOf(path), 404, path);
  }
});
