import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createReadyShortcut } from '../../src/http/ready-shortcut.ts';
import { startHttpServer } from '../../src/http/server.ts';
import { http } from '../../src/util/node-http.ts';
import { connectRawClient, formatRequest } from './raw-client.ts';
import { createFakeView, createLeaderReport } from './sample-report.ts';
import { serve } from './test-server.ts';

const KUBELET = formatRequest(
  '/readyz',
  'GET',
  'User-Agent: kube-probe/1.34\r\nAccept: */*\r\nConnection: close\r\n',
);

function maskDate(response: string | null) {
  return response?.replace(/^Date: \w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT/m, 'Date');
}

test('the shortcut gives the kubelet the same bytes as Express', async (t) => {
  const view = createFakeView();
  const client = await connectRawClient(t, (await serve(t, view)).server.port);
  client.send(KUBELET);
  assert.equal(maskDate(createReadyShortcut(view)(KUBELET)), maskDate(await client.closed()));
});

test('the shortcut answers nothing if the member is unready or the sidecar is stopping', () => {
  const view = createFakeView(createLeaderReport({ ready: false }));
  assert.equal(createReadyShortcut(view)(KUBELET), null);
  Object.assign(view, { current: createLeaderReport(), isStopping: true });
  assert.equal(createReadyShortcut(view)(KUBELET), null);
});

test('the shortcut leaves every other request to Express', () => {
  for (const request of [
    formatRequest('/readyz?verbose'),
    formatRequest('/readyz/quorum'),
    formatRequest('/readyz', 'HEAD'),
    formatRequest('/readyz', 'GET', 'Accept: application/json\r\n'),
    formatRequest('/readyz', 'GET', 'Content-Length: 1\r\n'),
    'GET /readyz HTTP/1.1\r\n\r\n',
    KUBELET.slice(0, -2),
    KUBELET + KUBELET,
  ])
    assert.equal(createReadyShortcut(createFakeView())(request), null, request);
});

test('a plain listener uses the shortcut, and a listener from a factory does not', async (t) => {
  const options = { host: '127.0.0.1', port: 0, onError: assert.fail, shortcut: () => 'shortcut' };
  const factory = {
    createServer(...args: Parameters<typeof http.createServer>) {
      const server = http.createServer(...args);
      // A TLS server emits this event after the handshake.
      const handlers = server.listeners('connection');
      for (const handler of handlers) server.on('secureConnection', handler.bind(server));
      server.removeAllListeners('connection');
      return server.on('connection', (socket) => server.emit('secureConnection', socket));
    },
  };
  for (const [changes, expected] of [
    [{}, /^shortcut$/],
    [{ factory }, /listener$/],
  ] as const) {
    const server = await startHttpServer((_, response) => response.end('listener'), {
      ...options,
      ...changes,
    });
    t.after(() => server.stop(0));
    const client = await connectRawClient(t, server.port);
    client.send(KUBELET);
    assert.match(await client.closed(), expected);
  }
});
