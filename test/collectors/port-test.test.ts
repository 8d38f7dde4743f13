import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { probePort } from '../../src/collectors/port-test.ts';
import { freePort } from '../support/free-port.ts';

for (const [title, isSilent] of [
  ['a port is open if the server closes the connection', false],
  ['a port is silent if a proxy accepts the connection and nothing responds', true],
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
    assert.equal(
      await probePort('127.0.0.1', address.port, { awaitsServer: true }),
      isSilent ? 'silent' : 'open',
    );
    assert.equal(receivedBytes, 1);
  });
}

test('a port on which nothing listens is refused', async () => {
  const port = await freePort();
  for (const awaitsServer of [true, false])
    assert.equal(await probePort('127.0.0.1', port, { awaitsServer }), 'refused');
});
