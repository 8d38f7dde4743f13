import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createZooKeeperAdapter } from '../../../../src/systems/zookeeper/status/adapter.ts';
import {
  openSession,
  parseMembershipZnode,
} from '../../../../src/systems/zookeeper/status/config-node.ts';
import { queryStatus, serveTcp } from '../../../agent/evidence/server/fake-servers.ts';
import { OP_CLOSE_SESSION } from './fake-zookeeper.ts';

const LEADER = readFileSync(new URL('../../../fixtures/srvr/leader.txt', import.meta.url), 'utf8');
const SERVERS = 'server.1=0.0.0.0:2888:3888:participant\nserver.2=zk-1:2888:3888:observer\n';

function prefixLength(bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.of(0, 0, 0, bytes.length), bytes]);
}

/** Starts a fake server. If `config` is null, it closes every session. */
async function startServer(t: TestContext, config: string | null, limitsMs = [4_000, 40_000]) {
  const server = { srvr: LEADER, config, errorCode: 0, reads: 0, sessions: 0 };
  const [minMs = 0, maxMs = 0] = limitsMs;
  const port = await serveTcp(t, (socket) => {
    socket.once('data', (first: Buffer) => {
      if (String(first) === 'srvr') return socket.end(server.srvr);
      if (String(first) === 'mntr')
        return socket.end('mntr is not executed because it is not in the whitelist.\n');
      if (server.config === null) return socket.end();
      server.sessions += 1;
      const greeting = Buffer.alloc(37);
      greeting.writeInt32BE(Math.min(Math.max(first.readInt32BE(16), minMs), maxMs), 4);
      socket.write(prefixLength(greeting));
      return socket.on('data', (data: Buffer) => {
        if (data.includes('/zookeeper/config')) server.reads += 1;
        const node = prefixLength(Buffer.from(server.config ?? ''));
        const header = Buffer.alloc(16);
        header.writeInt32BE(server.errorCode, 12);
        socket.write(prefixLength(server.errorCode === 0 ? Buffer.concat([header, node]) : header));
        if (data.readInt32BE(8) === OP_CLOSE_SESSION) socket.end();
      });
    });
  });
  let nowMs = 0;
  const adapter = createZooKeeperAdapter({ clock: () => nowMs, isOneShot: false, waitMs: 30_000 });
  async function pollAt(seconds: number) {
    nowMs = seconds * 1_000;
    return (await adapter.query({ host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 4_096 }))
      .status;
  }
  return { server, adapter, pollAt };
}

test('a static member list is read once, and again after the server restarts', async (t) => {
  const { server, adapter, pollAt } = await startServer(t, `${SERVERS}version=0`);
  await pollAt(0);
  adapter.invalidate?.();
  assert.deepEqual((await pollAt(3_600)).members, [
    { hosts: [], voter: true, self: true },
    { hosts: ['zk-1'], voter: false, self: false },
  ]);
  server.srvr = '';
  await pollAt(3_601);
  assert.equal(server.reads, 1);
  server.srvr = LEADER;
  await pollAt(3_602);
  assert.equal(server.reads, 2);
});

test('a dynamic member list is followed without opening further sessions', async (t) => {
  const { server, adapter, pollAt } = await startServer(t, `${SERVERS}version=100000000`);
  await pollAt(0);
  const { sessions } = server;
  for (const second of [10, 20, 700]) {
    adapter.invalidate?.();
    await pollAt(second);
  }
  server.config = `${SERVERS}server.3=zk-2:2888:3888\nversion=100000005`;
  const { members, isMemberListDynamic } = await pollAt(702);
  assert.deepEqual([members?.length, isMemberListDynamic, server.sessions], [3, true, sessions]);
});

for (const [title, limitsMs, heartbeatMs] of [
  ['the usual tick', [4_000, 40_000], undefined],
  ['a tick of 6 s', [12_000, 120_000], 3_000],
  ['a raised minSessionTimeout', [12_000, 40_000], undefined],
] as const) {
  test(`the session limits of ${title} give the heartbeat interval ${heartbeatMs}`, async (t) => {
    const { pollAt } = await startServer(t, `${SERVERS}version=0`, [...limitsMs]);
    assert.equal((await pollAt(0)).heartbeatMs, heartbeatMs);
  });
}

test('a server that waits for a TLS record header does not count as hung', async (t) => {
  const port = await serveTcp(t, (socket) =>
    socket.on('data', () => socket.bytesRead >= 5 && socket.end()),
  );
  assert.equal((await queryStatus('zookeeper', port)).state, 'unknown');
});

test('a server that rejects the session is still serving', async (t) => {
  const { state, role, members } = await (await startServer(t, null)).pollAt(0);
  assert.deepEqual([state, role, members], ['serving', 'leader', null]);
});

for (const [title, errorCode, isRepeated] of [
  ['a missing node', -101, false],
  ['required SASL', -124, false],
  ['an ACL', -102, true],
  ['an unrecognized error', -999, true],
] as const) {
  test(`a read that fails because of ${title} causes no warning, and is ${isRepeated ? '' : 'not '}repeated`, async (t) => {
    const { server, pollAt } = await startServer(t, `${SERVERS}version=0`);
    server.errorCode = errorCode;
    const { state, members, warning, stopRisk, deniedRequest } = await pollAt(0);
    assert.deepEqual(
      [state, members, warning, stopRisk, deniedRequest],
      ['serving', null, null, null, undefined],
    );
    server.errorCode = 0;
    await pollAt(60);
    assert.equal(server.reads, 1);
    assert.equal((await pollAt(600)).members?.length, isRepeated ? 2 : undefined);
  });
}

test('a throttled read does not empty a dynamic member list', async (t) => {
  const { server, pollAt } = await startServer(t, `${SERVERS}version=100000000`);
  await pollAt(0);
  server.errorCode = -127;
  const { members, isMemberListDynamic } = await pollAt(2);
  assert.deepEqual([members?.length, isMemberListDynamic], [2, true]);
});

test('the member list can include ports for TLS clients', () => {
  const { members } = parseMembershipZnode('server.1=a:2888:3888:participant;;0.0.0.0:2281');
  assert.deepEqual(members, [{ hosts: ['a'], voter: true, self: false }]);
});

test('an empty configuration yields no member list', () => {
  assert.equal(parseMembershipZnode('').members, null);
});

test('the member list includes the vote weights', () => {
  const { members } = parseMembershipZnode(`${SERVERS}group.1=1\nweight.1=2`);
  assert.deepEqual(
    members?.map(({ weight }) => weight),
    [{ group: 0, weight: 2, groupWeight: 2 }, undefined],
  );
});

test("ClickHouse Keeper's variant of srvr is understood", async (t) => {
  const serving = LEADER.replace(
    /^Zookeeper version: .*/,
    'ClickHouse Keeper version: v24.8.1.1-lts-0f1e',
  ).replace(/Zxid: .*/, 'Zxid: 255');
  const respond = async (text: string) =>
    queryStatus('clickhouse-keeper', await serveTcp(t, (socket) => socket.end(text)));
  const { role, commits } = await respond(serving);
  assert.deepEqual([role, commits?.position], ['leader', '0xff']);
  assert.equal(
    (await respond('This instance is not currently serving requests')).state,
    'not-serving',
  );
});

test('a closed session leaves it to the server to close the connection', async (t) => {
  const answered = Promise.withResolvers<Socket>();
  const port = await serveTcp(t, (socket) =>
    socket.on('data', (request: Buffer) => {
      socket.write(prefixLength(Buffer.alloc(37)));
      if (request.readInt32BE(8) === OP_CLOSE_SESSION) answered.resolve(socket);
    }),
  );
  const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 4_096 };
  const closing = (await openSession(target, 4_000)).close();
  const socket = await answered.promise;
  // A whole exchange on another connection gives the client the time to read the reply.
  const other = await openSession(target, 4_000);
  await other.ping();
  other.abandon();
  assert.equal(socket.readableEnded || socket.destroyed, false);
  socket.end();
  await closing;
});
