import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { type HttpListeners, openHttpListeners } from '../../src/serve/listeners.ts';
import { waitUntil } from '../agent/http/test-server.ts';

const FREE = { host: '127.0.0.1', port: 0 };
const APPS: Parameters<typeof openHttpListeners>[1] = {
  app: (_request, response) => void response.end('all'),
  healthApp: (_request, response) => void response.end('health'),
};

type Listen = Parameters<typeof openHttpListeners>[0];

function open(listen: Listen): Promise<HttpListeners> {
  return openHttpListeners(listen, APPS, { onError: assert.fail, factory: null });
}

async function fetchBody(port: number): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
  return response.text();
}

test('serves health checks on a separate listener, and counts the connections of both listeners', async (t) => {
  const listeners = await open({ listen: FREE, listenHealth: FREE });
  t.after(() => listeners.stop(0));
  assert.ok(listeners.healthPort !== null && listeners.healthPort !== listeners.port);
  assert.deepEqual(listeners.connections(), { accepted: 0, open: 0 });
  assert.equal(await fetchBody(listeners.port), 'all');
  await waitUntil(() => listeners.connections().open === 0);
  assert.equal(await fetchBody(listeners.healthPort), 'health');
  await waitUntil(() => listeners.connections().open === 0);
  assert.deepEqual(listeners.connections(), { accepted: 2, open: 0 });
  await listeners.stop(0);
  await assert.rejects(fetchBody(listeners.port));
  await assert.rejects(fetchBody(listeners.healthPort));
});

test('opens only one listener if --listen-health is not set', async (t) => {
  const listeners = await open({ listen: FREE, listenHealth: null });
  t.after(() => listeners.stop(0));
  assert.equal(listeners.healthPort, null);
  assert.equal(await fetchBody(listeners.port), 'all');
});

test('if the health port is in use, the error names its option and the main listener is closed', async (t) => {
  const other = await open({ listen: FREE, listenHealth: null });
  t.after(() => other.stop(0));
  const spare = createServer().listen(0, '127.0.0.1');
  await waitUntil(() => spare.listening);
  const address = spare.address();
  assert.ok(address !== null && typeof address === 'object');
  await new Promise((resolve) => spare.close(resolve));
  const listen = { host: '127.0.0.1', port: address.port };
  const opening = open({ listen, listenHealth: { ...FREE, port: other.port } });
  await assert.rejects(opening, {
    message: `cannot listen on 127.0.0.1:${other.port}: the port is in use; stop the other listener or choose another port with --listen-health`,
  });
  await assert.rejects(fetchBody(address.port));
});
