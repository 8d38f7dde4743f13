import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import {
  type ConnectionLimits,
  DEFAULT_CONNECTION_LIMITS,
  type HttpServer,
  keepConnectionOpen,
  startHttpServer,
} from '../../../src/agent/http/server.ts';
import { connectRawClient, formatRequest, type RawClient } from './raw-client.ts';
import { waitUntil } from './test-server.ts';

/** This size exceeds the socket buffers of both ends. */
const large = Buffer.alloc(32 * 1024 * 1024);

/**
 * `/open` starts a response that is exempt from eviction, `/stream` one that is not, and `/large`
 * fills the buffers.
 */
const listener: RequestListener = async (request, response) => {
  switch (request.url) {
    case '/open':
      keepConnectionOpen(request);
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

async function startServer(
  t: TestContext,
  limits: Partial<ConnectionLimits> = {},
): Promise<HttpServer> {
  const server = await startHttpServer(listener, {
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

async function assertResponds(t: TestContext, port: number): Promise<void> {
  const [probe] = await clients(t, port, 1, formatRequest('/livez'));
  assert.match((await probe?.closed()) ?? '', /^HTTP\/1\.1 200 [\s\S]*\[\/livez\]/);
}

for (const text of ['', 'GET /livez HTTP/1.1\r\nX: ', formatRequest('/stream')]) {
  test(`a new client is served while many others send ${JSON.stringify(text)}`, async (t) => {
    const server = await startServer(t);
    const otherClients = await clients(t, server.port, 8, text);
    await waitUntil(() => server.connections().accepted === 8);
    await assertResponds(t, server.port);
    // Only the oldest connection was evicted.
    await waitUntil(() => otherClients[0]?.isClosed() === true);
    assert.ok(otherClients.slice(1).every((client) => !client.isClosed()));
    await clients(t, server.port, 100, text);
    await assertResponds(t, server.port);
  });
}

test('only responses marked with keepConnectionOpen survive the idle timeout and eviction', async (t) => {
  const server = await startServer(t, { idleMs: 100 });
  const [open] = await clients(t, server.port, 1, formatRequest('/open'));
  const [silent] = await clients(t, server.port, 1, formatRequest('/stream'));
  await silent?.closed();
  await clients(t, server.port, 40, 'GET /');
  await assertResponds(t, server.port);
  assert.equal(open?.isClosed(), false);
});

test('a client that does not read is disconnected, and a client that reads gets the whole response', async (t) => {
  // The reader shares this process, so a shorter timeout disconnects it too if the machine is busy.
  const server = await startServer(t, { idleMs: 2_000 });
  const [reader] = await clients(t, server.port, 1, formatRequest('/large'));
  const unread = await connectRawClient(t, server.port);
  unread.socket.pause();
  unread.send(formatRequest('/large'));
  assert.ok(reader);
  await waitUntil(() => reader.isClosed() || reader.text().length > large.length);
  assert.ok(reader.text().length > large.length, 'the reader was disconnected');
  await waitUntil(() => server.connections().open === 0);
});

test('an incomplete request gets a timeout response', async (t) => {
  const server = await startServer(t, { headersMs: 100 });
  const [slow] = await clients(t, server.port, 1, 'GET / HTTP/1.1\r\n');
  const [silent] = await clients(t, server.port, 1, '');
  assert.match((await slow?.closed()) ?? '', /^HTTP\/1\.1 408 /);
  await silent?.closed();
});

test('only the first pipelined request is served, and other clients stay connected', async (t) => {
  const server = await startServer(t);
  const [other] = await clients(t, server.port, 1, formatRequest('/open'));
  const [waiting] = await clients(t, server.port, 1, 'GET /');
  for (let time = 0; time < 20; time += 1) {
    const [client] = await clients(t, server.port, 1, formatRequest('/a').repeat(100));
    assert.match((await client?.closed()) ?? '', /^HTTP\/1\.1 200 [\s\S]*\[\/a\]/);
    await assertResponds(t, server.port);
  }
  assert.ok([other, waiting].every((client) => client?.isClosed() === false));
});

test('invalid HTTP and oversized headers are rejected immediately', async (t) => {
  const server = await startServer(t);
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
