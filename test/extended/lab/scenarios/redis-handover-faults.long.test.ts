import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { PAUSE_MS } from '../../../../src/systems/redis-sentinel/failover/failover.ts';
import { MIN_DOWN_AFTER_MS } from '../../../../src/systems/redis-sentinel/failover/timeouts.ts';
import { eventually } from '../../../support/eventually.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import type { RedisMember } from '../systems/redis/with-password.ts';
import { startCluster, startSentinels, waitForReply } from '../systems/redis/with-password.ts';
import { startCommand } from './shared/redis-commands.ts';
import { handOver, METHODS, startWriters } from './shared/redis-handover.ts';

const skip = await checkRequirements(NEEDS.sentinel);

async function waitForPause({ redis }: RedisMember): Promise<void> {
  await eventually({
    what: 'the master is paused',
    withinMs: 60_000,
    pollMs: 20,
    check: async () => (await redis('INFO commandstats')).includes('client|pause') || null,
  });
}

// The pause also blocks the sentinels' pings, so they may start a failover of their own.
for (const method of METHODS) {
  test(`${method} loses no write with a short down-after-milliseconds`, { skip }, async (t) => {
    const ensemble = await startSentinels(t, { downAfterMs: MIN_DOWN_AFTER_MS });
    const writers = await startWriters(t, ensemble);
    const { sentinel } = ensemble.members[1];
    await sentinel('SENTINEL SET lab down-after-milliseconds 2000');
    assert.match((await handOver(t, ensemble, method)) ?? '', /set down-after-milliseconds/);
    await sentinel(`SENTINEL SET lab down-after-milliseconds ${MIN_DOWN_AFTER_MS}`);
    assert.equal(await handOver(t, ensemble, method), null);
    await writers.assertNoLoss();
  });

  test(`${method} does not pause the writes if a replica is frozen`, { skip }, async (t) => {
    const ensemble = await startSentinels(t, { downAfterMs: MIN_DOWN_AFTER_MS });
    const [master, , replica] = ensemble.members;
    const writers = await startWriters(t, ensemble);
    replica.server.signal('SIGSTOP');
    await writers.waitForWrite(2_000);
    assert.notEqual(await handOver(t, ensemble, method), null);
    replica.server.signal('SIGCONT');
    await writers.assertNoLoss();
    assert.doesNotMatch(await master.redis('INFO commandstats'), /client\|pause/);
  });

  test(`${method} loses no write if a replica freezes during the pause`, { skip }, async (t) => {
    const ensemble = await startSentinels(t, {
      downAfterMs: MIN_DOWN_AFTER_MS,
      settings: ['', '', 'replica-priority 0'],
    });
    const [master, , replica] = ensemble.members;
    const writers = await startWriters(t, ensemble);
    const result = handOver(t, ensemble, method);
    await waitForPause(master);
    replica.server.signal('SIGSTOP');
    t.diagnostic((await result) ?? 'the role has moved');
    replica.server.signal('SIGCONT');
    await writers.assertNoLoss();
  });

  test(`${method} loses no write of a cluster's master`, { skip }, async (t) => {
    const ensemble = await startCluster(t, 6);
    const writers = await startWriters(t, ensemble);
    assert.equal(await handOver(t, ensemble, method), null);
    await waitForReply(ensemble.members[0].redis, 'INFO replication', /role:slave/);
    await writers.assertNoLoss();
  });
}

for (const signals of [
  ['SIGINT', 'SIGINT', 'SIGQUIT'],
  ['SIGHUP', 'SIGHUP'],
  ['SIGKILL'],
] as const) {
  test(`the writes resume after rollout gets ${signals.join(', ')} in a handover`, {
    skip,
  }, async (t) => {
    const ensemble = await startSentinels(t);
    const [master] = ensemble.members;
    const writers = await startWriters(t, ensemble);
    const rollout = await startCommand(
      t,
      ensemble,
      'rollout',
      ensemble.loginArgument,
      '--failover',
      '--yes',
      '--only=redis-sentinel-0',
    );
    await Promise.race([waitForPause(master), rollout.result.then(assert.fail)]);
    rollout.closeOutput();
    for (const signal of signals) {
      rollout.signal(signal);
      // The kernel merges equal signals that are pending at the same time.
      await delay(100);
    }
    const result = await rollout.result;
    if (signals[0] === 'SIGKILL') return await writers.waitForWrite(PAUSE_MS + 2_000);
    assert.match(result, /exit 130$/);
    await writers.assertNoLoss();
    await waitForReply(master.redis, 'INFO replication', /role:slave/);
  });
}
