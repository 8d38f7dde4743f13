import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { probePort } from '../../../src/agent/evidence/port-test.ts';
import { freePort } from '../../support/free-port.ts';

const ignore = () => {};
const closeAtEnd = (socket: Socket) => socket.on('end', () => socket.end());
const close = (socket: Socket) => socket.end();

for (const [title, react, holdMs, expected] of [
  ['the server closes its side after the test has', closeAtEnd, 100, 'open'],
  ['the server closes at once, and no proxy is in the path', close, 0, 'open'],
  ['a proxy closes the connection', close, 60_000, 'closed'],
  ['a proxy resets the connection', (socket: Socket) => socket.resetAndDestroy(), 60_000, 'closed'],
  ['a proxy answers in HTTP', (socket: Socket) => socket.write('HTTP/1.1 400'), 60_000, 'closed'],
  ['a proxy accepts the connection and nothing responds', ignore, 100, 'silent'],
] as const) {
  test(`a port is ${expected} if ${title}`, async (t) => {
    let receivedBytes = 0;
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      t.after(() => socket.destroy());
      socket.on('error', ignore).on('data', (chunk) => {
        receivedBytes += chunk.length;
        react(socket);
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const address = server.address();
    assert.ok(address instanceof Object, 'the server listens on a TCP port');
    assert.equal(
      await probePort('127.0.0.1', address.port, { awaitsServer: true, holdMs }),
      expected,
    );
    assert.equal(receivedBytes, 7);
  });
}

test('a port on which nothing listens is refused', async () => {
  const port = await freePort();
  for (const awaitsServer of [true, false])
    assert.equal(await probePort('127.0.0.1', port, { awaitsServer }), 'refused');
});
