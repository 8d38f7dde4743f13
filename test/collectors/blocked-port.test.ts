import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { isPortBlocked } from '../../src/collectors/blocked-port.ts';

for (const [title, isSilent] of [
  ['a port is not blocked if the server closes the connection', false],
  ['a port is blocked if a proxy accepts the connection and nothing responds', true],
] as const) {
  test(title, async (t) => {
    let receivedBytes = 0;
    const server = createServer({ allowHalfOpen: isSilent }, (socket) => {
      t.after(() => socket.destroy());
      socket.on('data', (chunk) => {
        receivedBytes += chunk.length;
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const address = server.address();
    assert.ok(address instanceof Object, 'the server listens on a TCP port');
    assert.equal(await isPortBlocked('127.0.0.1', address.port), isSilent);
    assert.equal(receivedBytes, 1);
  });
}
