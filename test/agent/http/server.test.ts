import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { DEFAULT_CONNECTION_LIMITS, startHttpServer } from '../../../src/agent/http/server.ts';
import { waitForClose } from '../../support/closed.ts';
import { createFakeView } from './sample-report.ts';
import { serve, waitUntil } from './test-server.ts';

const LONG_TIMEOUTS = { ...DEFAULT_CONNECTION_LIMITS, headersMs: 60_000, idleMs: 60_000 };

async function open(t: TestContext, port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  t.after(() => socket.destroy());
  // The server may close the connection with a reset.
  socket.on('error', () => {});
  socket.resume();
  await once(socket, 'connect');
  return socket;
}

test('clients that send nothing or never finish their headers are disconnected', async (t) => {
  const { server } = await serve(t, createFakeView(), {
    limits: { ...LONG_TIMEOUTS, headersMs: 150 },
  });
  const silent = await open(t, server.port);
  const slow = await open(t, server.port);
  slow.write('GET /livez HTTP/1.1\r\nHost: x\r\nX-Slow: ');
  const dripping = setInterval(() => slow.write('a'), 20);
  t.after(() => clearInterval(dripping));
  await Promise.all([waitForClose(silent), waitForClose(slow)]);
});

test('a client that sends an endless body gets a response and is disconnected', async (t) => {
  const { server } = await serve(t, createFakeView());
  const socket = await open(t, server.port);
  socket.write('POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n');
  const dripping = setInterval(() => socket.write('1\r\na\r\n'), 5);
  t.after(() => clearInterval(dripping));
  const [answer] = await once(socket, 'data');
  assert.match(String(answer), /^HTTP\/1\.1 405 /);
  await waitForClose(socket);
});

test('accepted and open connections are counted', async (t) => {
  const server = await startHttpServer((_request, response) => response.end('ok'), {
    host: '127.0.0.1',
    port: 0,
    onError: assert.fail,
  });
  t.after(() => server.stop(0));
  assert.deepEqual(server.connections(), { accepted: 0, open: 0 });
  await exchange(server.port);
  await waitUntil(() => server.connections().open === 0);
  assert.deepEqual(server.connections(), { accepted: 1, open: 0 });
  await open(t, server.port);
  await waitUntil(() => server.connections().open === 1);
  assert.deepEqual(server.connections(), { accepted: 2, open: 1 });
});

test('stopping rejects new connections and lets a response in flight finish', async (t) => {
  let finish = () => {};
  const server = await startHttpServer(
    (_request, response) => {
      finish = () => response.end('done');
      response.write('begun, ');
    },
    { host: '127.0.0.1', port: 0, onError: assert.fail },
  );
  t.after(() => server.stop(0));
  const slow = request({ host: '127.0.0.1', port: server.port, agent: false });
  slow.end();
  const [response] = await once(slow, 'response');
  const stopped = server.stop(60_000);
  await assert.rejects(exchange(server.port), { code: 'ECONNREFUSED' });
  finish();
  let body = '';
  for await (const chunk of response) {
    body += String(chunk);
  }
  assert.equal(body, 'begun, done');
  await stopped;
});

test('stopping closes idle connections, and unfinished responses after the grace period', async (t) => {
  const server = await startHttpServer((_request, response) => response.write('for ever'), {
    host: '127.0.0.1',
    port: 0,
    onError: assert.fail,
  });
  const endless = await open(t, server.port);
  endless.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(endless, 'data');
  const silent = await open(t, server.port);
  await Promise.all([server.stop(50), waitForClose(endless), waitForClose(silent)]);
});

test('a port in use produces a one-line error with the remedy', async (t) => {
  const { server } = await serve(t, createFakeView());
  const again = startHttpServer(() => {}, {
    host: '127.0.0.1',
    port: server.port,
    onError: assert.fail,
  });
  await assert.rejects(again, {
    message: `cannot listen on 127.0.0.1:${server.port}: the port is in use; stop the other listener or choose another port with --listen`,
  });
});

test('the error for a non-local address names that address', async () => {
  const listening = startHttpServer(() => {}, {
    host: '2001:db8::1',
    port: 4888,
    onError: assert.fail,
  });
  await assert.rejects(listening, /^Error: cannot listen on \[2001:db8::1\]:4888: /);
});

test('without a host both address families are served', async (t) => {
  const server = await startHttpServer((_request, response) => response.end('ok'), {
    host: null,
    port: 0,
    onError: assert.fail,
  });
  t.after(() => server.stop(0));
  assert.equal(await exchange(server.port), 'ok');
});

async function exchange(port: number): Promise<string> {
  const asking = request({ host: '127.0.0.1', port, agent: false });
  asking.end();
  const [response] = await once(asking, 'response');
  let body = '';
  for await (const chunk of response) {
    body += String(chunk);
  }
  return body;
}
