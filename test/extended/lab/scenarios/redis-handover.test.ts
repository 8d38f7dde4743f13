import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { startSentinels, waitForReply } from '../systems/redis/with-password.ts';
import { handOver, METHODS, startWriters } from './shared/redis-handover.ts';

const skip = await checkRequirements(NEEDS.sentinel);

for (const method of METHODS) {
  test(`${method} loses no write of a Sentinel master`, { skip }, async (t) => {
    const ensemble = await startSentinels(t);
    const [master] = ensemble.members;
    const writers = await startWriters(t, ensemble);
    for (const command of ['replicaof', 'client|pause', 'client|unpause']) {
      await master.redis(`ACL SETUSER default -${command}`);
      assert.match((await handOver(t, ensemble, method)) ?? '', /NOPERM/, command);
      await writers.waitForWrite(2_000);
      await master.redis('ACL SETUSER default +@all');
    }
    assert.equal(await handOver(t, ensemble, method), null);
    await waitForReply(master.redis, 'INFO replication', /role:slave/);
    assert.notEqual(await handOver(t, ensemble, method), null, 'a second run must fail');
    await writers.assertNoLoss();
  });
}
