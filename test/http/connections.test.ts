import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import {
  type ConnectionLimits,
  DEFAULT_CONNECTION_LIMITS,
  type HttpServer,
  keepOpen,
  listen,
} from '../../src/http/server.ts';
import { connectRawClient, formatRequest, type RawClient } from './raw-client.ts';
import { waitUntil } from './test-server.ts';

/** More than the buffers of both ends hold. */
const large = Buffer.alloc(32 * 1024 * 1024);

/** `/open` begins an answer that stays open, `/stream` one that may not, `/large` is more than buffers take. */
const listener: RequestListener = async (request, response) => {
  switch (request.url) {
    case '/open':
      keepOpen(request);
      response.write('begun');
      return;
    case '/stream':
      response.write('begun');
      return;
    case '/large':
      response.end(large);
      return;
    default:
      await turn();
      response.end(`[${request.url}]`);
  }
};

async function listening(
  t: TestContext,
  limits: Partial<ConnectionLimits> = {},
): Promise<HttpServer> {
  const server = await listen(listener, {
    host: '127.0.0.1',
    port: 0,
    onError: assert.fail,
    limits: { ...DEFAULT_CONNECTION_LIMITS, headersMs: 60_000, maxConnections: 8, ...limits },
  });
  t.after(() => server.stop(0));
  return server;
}

async function clients(t: TestContext, port: number, many: number, text: string) {
  const all: RawClient[] = [];
  for (let index = 0; index < many; index += 1) {
    const client = await connectRawClient(t, port);
    client.send(text);
    all.push(client);
  }
  return all;
}

async function answers(t: TestContext, port: number): Promise<void> {
  const [probe] = await clients(t, port, 1, formatRequest('/livez'));
  assert.match((await probe?.closed()) ?? '', /^HTTP\/1\.1 200 [\s\S]*\[\/livez\]/);
}

for (const text of ['', 'GET /livez HTTP/1.1\r\nX: ', formatRequest('/stream')]) {
  test(`beside a crowd that sends ${JSON.stringify(text)} whoever comes is answered`, async (t) => {
    const server = await listening(t);
    const crowd = await clients(t, server.port, 8, text);
    await waitUntil(() => server.connections().accepted === 8);
    await answers(t, server.port);
    // The one that has waited for longest gave way, and nobody else.
    await waitUntil(() => crowd[0]?.isClosed() === true);
    assert.ok(crowd.slice(1).every((client) => !client.isClosed()));
    await clients(t, server.port, 100, text);
    await answers(t, server.port);
  });
}

test('answers that are kept open outlive silence and a crowd, others do not', async (t) => {
  const server = await listening(t, { idleMs: 100 });
  const [open] = await clients(t, server.port, 1, formatRequest('/open'));
  const [silent] = await clients(t, server.port, 1, formatRequest('/stream'));
  await silent?.closed();
  await clients(t, server.port, 40, 'GET /');
  await answers(t, server.port);
  assert.equal(open?.isClosed(), false);
});

test('a client that takes nothing of its answer is ended, and one that reads gets all of it', async (t) => {
  const server = await listening(t, { idleMs: 200 });
  const [reader] = await clients(t, server.port, 1, formatRequest('/large'));
  const unread = await connectRawClient(t, server.port);
  unread.socket.pause();
  unread.send(formatRequest('/large'));
  await waitUntil(() => (reader?.text().length ?? 0) > large.length);
  await waitUntil(() => server.connections().open === 0);
});

test('unfinished requests end after a short time, told so', async (t) => {
  const server = await listening(t, { headersMs: 100 });
  const [slow] = await clients(t, server.port, 1, 'GET / HTTP/1.1\r\n');
  const [silent] = await clients(t, server.port, 1, '');
  assert.match((await slow?.closed()) ?? '', /^HTTP\/1\.1 408 /);
  await silent?.closed();
});

test('of many requests in one write the first is answered, and nobody else loses a connection', async (t) => {
  const server = await listening(t);
  const [other] = await clients(t, server.port, 1, formatRequest('/open'));
  const [waiting] = await clients(t, server.port, 1, 'GET /');
  for (let time = 0; time < 20; time += 1) {
    const [client] = await clients(t, server.port, 1, formatRequest('/a').repeat(100));
    assert.match((await client?.closed()) ?? '', /^HTTP\/1\.1 200 [\s\S]*\[\/a\]/);
    await answers(t, server.port);
  }
  assert.ok([other, waiting].every((client) => client?.isClosed() === false));
});

test('what is not HTTP, or has headers without end, is refused at once', async (t) => {
  const server = await listening(t);
  const refusals: readonly (readonly [string, RegExp])[] = [
    ['\x16\x03\x01\x02\x00\x01\x00\x01', /^HTTP\/1\.1 400 /],
    [`GET / HTTP/1.1\r\nX: ${'a'.repeat(9_000)}`, /^HTTP\/1\.1 431 /],
    [formatRequest('/', 'GET', 'Expect: something\r\n'), /^HTTP\/1\.1 417 /],
  ];
  for (const [text, refusal] of refusals) {
    const [client] = await clients(t, server.port, 1, text);
    await waitUntil(() => client?.answers() === 1);
    assert.match(client?.text() ?? '', refusal);
  }
});
