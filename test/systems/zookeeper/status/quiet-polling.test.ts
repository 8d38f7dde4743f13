import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  recordServerStatus,
  type TrackedServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { createZooKeeperAdapter } from '../../../../src/systems/zookeeper/status/adapter.ts';
import { eventually } from '../../../support/eventually.ts';
import { startFakeZooKeeper, type ZooKeeperSettings } from './fake-zookeeper.ts';

/** A session keeps the timeout with which it was opened. This is the sidecar's real one. */
const SHORT_SESSION_TIMEOUT_MS = 2_000;

/** Polls as the sidecar does: every 2 s, and every second while requests are waiting. */
async function startPolling(
  t: TestContext,
  settings: ZooKeeperSettings = {},
  firstTimeoutMs = 30_000,
) {
  const { server, commit, port } = await startFakeZooKeeper(t, settings);
  let nowMs = 0;
  let timeoutMs = firstTimeoutMs;
  let tracked: TrackedServerStatus | null = null;
  const adapter = createZooKeeperAdapter({
    clock: () => nowMs,
    isOneShot: false,
    isQuiet: true,
    waitMs: 30_000,
  });
  async function poll(): Promise<TrackedServerStatus> {
    nowMs += tracked?.status.commits?.pending ? 1_000 : 2_000;
    const { status } = await adapter.query({ host: '127.0.0.1', port, timeoutMs, maxBytes: 4_096 });
    tracked = recordServerStatus(tracked, status, nowMs);
    return tracked;
  }
  /** Polls until the condition holds or the time is up, and returns the time that has passed. */
  async function pollFor(durationMs: number, isDone: (latest: TrackedServerStatus) => unknown) {
    const startMs = nowMs;
    while (nowMs - startMs < durationMs && !isDone(await poll()));
    return nowMs - startMs;
  }
  const shortenTimeout = () => {
    timeoutMs = 250;
  };
  await poll();
  const query = () => adapter.query({ host: '127.0.0.1', port, timeoutMs, maxBytes: 4_096 });
  return { server, commit, adapter, query, poll, pollFor, shortenTimeout };
}

for (const allowList of [['srvr'], ['srvr', 'mntr', 'hash']]) {
  for (const [load, settings, isWriting] of [
    ['no load', {}, false],
    ['light writes', {}, true],
    ['heavy writes', { outstanding: 9 }, true],
    ['heavy reads', { outstanding: 9 }, false],
    ['required SASL', { requiresSasl: true }, true],
  ] as const) {
    test(`a server with ${load} that allows ${allowList} gets at most six commands a minute`, async (t) => {
      const { server, commit, pollFor } = await startPolling(t, { ...settings, allowList });
      const { sessions, zxid } = server;
      server.commands.length = 0;
      await pollFor(300_000, ({ status, stalledMs }) => {
        assert.deepEqual([status.state, stalledMs], ['serving', 0]);
        assert.equal(status.hasDigestMismatch, allowList.length > 1 ? false : undefined);
        if (isWriting) commit();
      });
      assert.ok(server.commands.length <= 30, `${server.commands.length} commands`);
      assert.equal(server.sessions, sessions);
      if (load === 'no load') assert.equal(server.zxid, zxid);
    });
  }
}

for (const [title, settings, quietMs] of [
  ['just after a srvr request', {}, 10_000],
  ['just before mntr replaces srvr', {}, 50_000],
  ['on a server that requires SASL', { requiresSasl: true }, 10_000],
] as const) {
  test(`commits that stall ${title} have stalled for 3 s within 13 s`, async (t) => {
    const { server, pollFor, shortenTimeout } = await startPolling(
      t,
      settings,
      SHORT_SESSION_TIMEOUT_MS,
    );
    await pollFor(quietMs, () => false);
    Object.assign(server, { isStalled: true, outstanding: 1 });
    shortenTimeout();
    // This clock does not include the 2 s for which the transaction in the session waits.
    const elapsedMs = await pollFor(60_000, ({ stalledMs }) => stalledMs >= 3_000);
    assert.ok(elapsedMs <= (quietMs === 50_000 ? 14_000 : 13_000), `${elapsedMs} ms`);
  });
}

test('a server that hangs between two commands is unresponsive at the next poll', async (t) => {
  const { server, poll, shortenTimeout } = await startPolling(t, {}, SHORT_SESSION_TIMEOUT_MS);
  shortenTimeout();
  server.isHung = true;
  assert.equal((await poll()).status.state, 'unresponsive');
});

test("a hung server's unanswered ping counts as a timeout of its own, but only once", async (t) => {
  const { server, query, shortenTimeout } = await startPolling(t, {}, SHORT_SESSION_TIMEOUT_MS);
  shortenTimeout();
  server.isHung = true;
  assert.equal((await query()).hasTimedOutTwice, true);
  assert.equal((await query()).hasTimedOutTwice, undefined);
});

test('an unanswered ping does not count if the server answers srvr', async (t) => {
  const { server, query } = await startPolling(t, {}, SHORT_SESSION_TIMEOUT_MS);
  server.ignoresSessions = true;
  const { status, hasTimedOutTwice } = await query();
  assert.deepEqual([status.state, hasTimedOutTwice], ['serving', undefined]);
});

test('contacting the leader opens one session, however often it is requested', async (t) => {
  const { server, adapter, poll } = await startPolling(t);
  const { sessions, zxid } = server;
  for (let call = 0; call < 3; call += 1) adapter.contactLeader?.();
  await eventually({
    what: 'the session is opened, used and closed',
    withinMs: 30_000,
    check: () => assert.equal(server.zxid, zxid + 3),
  });
  await poll();
  assert.equal(server.sessions, sessions + 1);
});

test('a change of the sockets causes a srvr request at once', async (t) => {
  const { server, adapter, poll } = await startPolling(t);
  server.mode = 'leader';
  assert.equal((await poll()).status.role, 'follower');
  adapter.invalidate?.();
  assert.equal((await poll()).status.role, 'leader');
});

test('the number of entries is not paired with a later position', async (t) => {
  const { commit, poll, server } = await startPolling(t);
  commit();
  const { commits } = (await poll()).status;
  assert.deepEqual(
    [commits?.position, commits?.entries],
    [`0x${server.zxid.toString(16)}`, undefined],
  );
});

test('a server that keeps not serving is asked with every poll at first, and then every 10 s', async (t) => {
  const { server, pollFor } = await startPolling(t, { mode: 'read-only' });
  await pollFor(14_000, () => false);
  assert.equal(server.commands.length, 8);
  await pollFor(60_000, () => false);
  assert.equal(server.commands.length, 14);
});
