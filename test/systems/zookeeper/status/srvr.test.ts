import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { SrvrResponse } from '../../../../src/common/model/evidence.ts';
import { querySrvr } from '../../../../src/systems/zookeeper/status/srvr.ts';
import {
  drip,
  flood,
  type HostileServer,
  startHostileServer,
  waitUntilClosed,
} from '../../../agent/evidence/hostile-server.ts';

const leader = readFileSync(new URL('../../../fixtures/srvr/leader.txt', import.meta.url), 'utf8');

async function serve(t: TestContext, behave: (socket: Socket) => void): Promise<HostileServer> {
  const server = await startHostileServer(behave);
  t.after(() => server.close());
  return server;
}

const query = (port: number, timeoutMs = 10_000): Promise<SrvrResponse> =>
  querySrvr({ host: '127.0.0.1', port, timeoutMs, maxBytes: 8192 });

test("srvr is sent without a line break, and a leader's response is parsed", async (t) => {
  const requests: string[] = [];
  const server = await serve(t, (socket) => {
    socket.on('data', (data) => {
      requests.push(data.toString());
      socket.end(leader);
    });
  });
  const startMs = performance.now();
  const answer = await query(server.port);
  assert.equal(answer.kind === 'serving' && answer.mode, 'leader');
  // The client adds a line break if it gets no response for 250 ms, as can happen on a busy machine.
  assert.match(requests.join(''), performance.now() - startMs < 240 ? /^srvr$/ : /^srvr\n?$/);
  await waitUntilClosed(server);
});

test('a response in many chunks is reassembled', async (t) => {
  const server = await serve(t, async (socket) => {
    for (const character of leader) {
      socket.write(character);
      await new Promise((resolve) => setImmediate(resolve));
    }
    socket.end();
  });
  assert.equal((await query(server.port)).kind, 'serving');
});

const failures: readonly {
  readonly title: string;
  readonly behave: (socket: Socket) => void;
  readonly reason: string;
  readonly timeoutMs?: number;
}[] = [
  {
    title: 'a server that never responds',
    behave: () => undefined,
    reason: 'timeout',
    timeoutMs: 100,
  },
  {
    title: 'a valid response on a connection that stays open',
    behave: (socket) => socket.write(leader),
    reason: 'timeout',
    timeoutMs: 100,
  },
  {
    title: 'a valid response that arrives too slowly',
    behave: (socket) => drip(socket, leader, 5),
    reason: 'timeout',
    timeoutMs: 100,
  },
  {
    title: 'an endless response',
    behave: (socket) => flood(socket, leader.repeat(100)),
    reason: 'too-long',
  },
  {
    title: 'an endless line',
    behave: (socket) => flood(socket, Buffer.alloc(65_536, 0x20)),
    reason: 'too-long',
  },
  { title: 'a reset', behave: (socket) => socket.resetAndDestroy(), reason: 'reset' },
  {
    title: 'a reset after a valid response',
    behave: (socket) => socket.write(leader, () => socket.resetAndDestroy()),
    reason: 'reset',
  },
  { title: 'a close without a response', behave: (socket) => socket.end(), reason: 'empty' },
  {
    title: 'a truncated response',
    behave: (socket) => socket.end(leader.slice(0, 100)),
    reason: 'not-understood',
  },
  {
    title: 'another protocol',
    behave: (socket) => socket.end('HTTP/1.1 200 OK\r\n\r\nMode: leader\n'),
    reason: 'not-understood',
  },
];

for (const { title, behave, reason, timeoutMs } of failures) {
  test(`${title} is a failure (${reason}) and its connection is dropped`, async (t) => {
    const server = await serve(t, behave);
    const answer = await query(server.port, timeoutMs);
    assert.equal(answer.kind === 'failed' && answer.reason, reason);
    await waitUntilClosed(server);
    assert.ok(server.sentBytes() < 8_000_000, `took ${server.sentBytes()} bytes`);
  });
}

test('a closed port is reported as refused', async () => {
  const server = await startHostileServer(() => undefined);
  await server.close();
  const answer = await query(server.port);
  assert.equal(answer.kind === 'failed' && answer.reason, 'refused');
});

test('a server that waits for a whole TLS record header does not appear to hang', async (t) => {
  const server = await serve(t, (socket) => {
    let bytes = 0;
    socket.on('data', ({ length }) => {
      bytes += length;
      if (bytes >= 5) socket.end();
    });
  });
  const answer = await query(server.port, 10_000);
  assert.equal(answer.kind === 'failed' && answer.reason, 'empty');
});
