import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redisSentinel } from '../../../../src/systems/redis-sentinel/profile.ts';
import { PASSWORD } from '../harness/credentials.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { startSentinels, waitForReply } from '../systems/redis/with-password.ts';

const skip = await checkRequirements(NEEDS.sentinel);

test('after the advised rotation, a failover works without the old password', {
  skip,
}, async (t) => {
  const { members } = await startSentinels(t, { downAfterMs: 5_000 });
  const [master, second, third] = members;
  for (const [, quoted = ''] of (redisSentinel.advice.rejectedLogin ?? '').matchAll(/`(.+?)`/g)) {
    const command = quoted.replaceAll("'", '').replace('MASTER-NAME', 'lab');
    for (const { redis, sentinel } of members) {
      if (!command.startsWith('SENTINEL')) assert.equal(await redis(command), 'OK');
      if (!command.startsWith('CONFIG')) assert.equal(await sentinel(command), 'OK');
    }
  }

  // A replaced pod knows only the new password, and its peers must log in again.
  for (const send of members.flatMap(({ redis, sentinel }) => [redis, sentinel])) {
    assert.equal(await send(`ACL SETUSER default <${PASSWORD}`), 'OK');
    assert.match(await send('CLIENT KILL USER default'), /^\d+$/);
  }
  await master.redis('SET rotated yes');
  await waitForReply(second.redis, 'GET rotated', /yes/);

  // A short timeout lets the sentinels vote again soon after a split vote.
  for (const { sentinel } of members) await sentinel('SENTINEL SET lab failover-timeout 4000');
  await master.server.stop('SIGKILL');
  const replicas = new RegExp(`^(${second.pod.address}|${third.pod.address}),`);
  await waitForReply(second.sentinel, 'SENTINEL GET-MASTER-ADDR-BY-NAME lab', replicas);
});
