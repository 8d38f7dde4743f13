import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryServerOnce } from '../../../../src/agent/evidence/server/query.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createZooKeeperAdapter } from '../../../../src/systems/zookeeper/status/adapter.ts';
import {
  type LogProgress,
  recordLogCounters,
} from '../../../../src/systems/zookeeper/status/log-progress.ts';
import { startFakeZooKeeper } from './fake-zookeeper.ts';

/** Each reading has the queued and the flushed requests, and follows the previous one after 2 s. */
for (const [title, readings, isStalled] of [
  ['a hung fsync', '32/32 47/32 57/32', true],
  ['a hung fsync after the writes have ended', '32/32 33/32 33/32', true],
  ['an fsync that has returned', '32/32 47/32 91/32 91/91', false],
  ['a write that is in progress', '32/32 32/32 33/32', false],
  ['heavy load', '900/700 8900/9084 17000/16500 25000/24000', false],
  ['requests that were dropped earlier', '40/32 40/32 40/32 41/32', false],
  ['counters that were reset', '32/0 47/0 3/0 3/0', false],
] as const) {
  test(`${title} ${isStalled ? 'is' : 'is not'} a stalled log`, () => {
    let progress: LogProgress | null = null;
    for (const [index, reading] of readings.split(' ').entries()) {
      const [queued = 0, flushed = 0] = reading.split('/').map(Number);
      progress = recordLogCounters(progress, { queued, flushed }, 2_000 * index);
    }
    assert.equal(progress?.isStalled, isStalled);
  });
}

test('the vote is suspended two polls after the log stalls, and counts again when it works', async (t) => {
  const { server, commit, port } = await startFakeZooKeeper(t, { hasLogCounters: true });
  let nowMs = 0;
  const adapter = createZooKeeperAdapter({ clock: () => nowMs, isOneShot: false, waitMs: 30_000 });
  async function poll() {
    nowMs += 2_000;
    const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 4_096 };
    const { state, isVoteSuspended } = (await adapter.query(target)).status;
    assert.equal(state, 'serving');
    return isVoteSuspended;
  }
  await poll();
  await poll();
  server.isLogStalled = true;
  commit();
  assert.deepEqual([await poll(), await poll(), await poll()], [undefined, true, true]);
  server.flushed = server.queued;
  assert.equal(await poll(), undefined);
});

for (const [title, settings, isSuspended] of [
  ['a stalled log', { isLogStalled: true }, true],
  ['a working log', {}, undefined],
  ['a lasting difference', { queued: 9 }, undefined],
  ['no counters', { isLogStalled: true, hasLogCounters: false }, undefined],
  ['a standalone server', { isLogStalled: true, mode: 'standalone' }, undefined],
] as const) {
  test(`a single query of an idle server with ${title} ${isSuspended ? 'suspends' : 'keeps'} the vote`, async (t) => {
    const { port } = await startFakeZooKeeper(t, { hasLogCounters: true, ...settings });
    let nowMs = 0;
    const timers = { clock: () => nowMs, delay: async (ms: number) => (nowMs += ms) };
    const target = { host: '127.0.0.1', port, timeoutMs: 30_000 };
    const { status } = await queryServerOnce(zookeeper, target, { timers });
    assert.deepEqual([status.isVoteSuspended, nowMs], [isSuspended, isSuspended ? 2_200 : 0]);
  });
}
