/**
 * Moves the role of a master that sentinels monitor. `SENTINEL FAILOVER` promotes a replica without telling the
 * master, which then accepts writes for about ten more seconds and loses them. The master therefore stays paused
 * until it is a replica.
 */

import type { HandoverObstacle, HandoverOutcome } from '../../shared/failover.ts';
import { guardFailover } from '../../shared/redis/failover/preconditions.ts';
import {
  convertToFailure,
  explainReply,
  PROMOTION_MS,
  waitFor,
} from '../../shared/redis/failover/session.ts';
import { getRedisErrorCode, readMapValue } from '../../shared/redis/status/resp.ts';
import {
  checkLag,
  findEntry,
  readSentinelContext,
  SENTINEL_PRECONDITIONS,
  type SentinelContext,
} from './preconditions.ts';

/** Redis ends the pause by itself after this time, even if this process has been killed. */
export const PAUSE_MS = 20_000;
/** This last part of the pause is reserved for demoting the master and disconnecting its clients. */
const DEMOTION_MS = 3_000;

export const SENTINEL_FAILOVER = guardFailover({
  read: readSentinelContext,
  preconditions: SENTINEL_PRECONDITIONS,
  move: moveMaster,
});

async function moveMaster(context: SentinelContext): Promise<HandoverOutcome> {
  const { master, clock } = context;
  // This command has no form that must fail, so the preconditions cannot test it for every login.
  const resumption = await master.send('CLIENT', 'UNPAUSE');
  if (resumption !== 'OK')
    return convertToFailure(explainReply(master, 'CLIENT UNPAUSE', resumption));
  const pauseEndMs = clock() + PAUSE_MS;
  const obstacle = (await pauseWrites(context)) ?? (await startFailover(context, pauseEndMs));
  if (obstacle === null || (await isFailoverExpected(context)))
    return await demoteMaster(context, pauseEndMs);
  await master.send('CLIENT', 'UNPAUSE');
  return convertToFailure(obstacle);
}

async function pauseWrites(context: SentinelContext): Promise<HandoverObstacle | null> {
  const { master } = context;
  const reply = await master.send('CLIENT', 'PAUSE', String(PAUSE_MS), 'WRITE');
  if (reply !== 'OK') return explainReply(master, 'CLIENT PAUSE WRITE', reply);
  return (await checkLag(context))[0] ?? null;
}

/** If the reply is lost, the failover may have started, so only a rejection counts as a failure. */
async function startFailover(
  { partner, name, address: oldAddress, clock }: SentinelContext,
  pauseEndMs: number,
): Promise<HandoverObstacle | null> {
  // The first command replaces a path that has failed, because the second must not be repeated.
  const address = await partner.send('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
  if (!Array.isArray(address))
    return explainReply(partner, 'SENTINEL GET-MASTER-ADDR-BY-NAME', address);
  // If the sentinels have promoted a replica by themselves, another failover would lose its writes.
  if (address.join() !== oldAddress.join()) return null;
  if (clock() + PROMOTION_MS > pauseEndMs)
    return {
      kind: 'temporary',
      reason: 'the servers answered too slowly for the failover to finish within the pause',
    };
  const reply = await partner.sendOnce('SENTINEL', 'FAILOVER', name);
  const code = getRedisErrorCode(reply);
  // A failover that somebody else has just started needs the pause too.
  return code === null || code === 'INPROG'
    ? null
    : explainReply(partner, 'SENTINEL FAILOVER', reply);
}

/** If the pause outlasts `down-after-milliseconds`, the sentinels replace the master without being asked. */
async function isFailoverExpected({ partner, name, address }: SentinelContext): Promise<boolean> {
  const entry = findEntry(await partner.send('SENTINEL', 'MASTERS'), 'name', name);
  if (entry === undefined) return false;
  return (
    /s_down|failover_in_progress/.test(readMapValue(entry, 'flags') ?? '') ||
    ['ip', 'port'].some((key, index) => readMapValue(entry, key) !== address[index])
  );
}

/** Asks the other sentinels only if the partner does not answer, because they learn of the promotion later. */
async function readPromotedAddress({ entries, name }: SentinelContext): Promise<string[] | false> {
  for (const { link, reply: entry } of entries) {
    const latest = await link.sendOnce('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
    const earlier = ['ip', 'port'].map((key) => readMapValue(entry, key));
    if (Array.isArray(latest)) return latest.join() !== earlier.join() && latest.map(String);
  }
  return false;
}

/**
 * The pause also blocks the sentinels' connections to the old master, so they would demote it only after
 * it had acknowledged the waiting writes. These are the commands of `sentinelSendSlaveOf`.
 */
async function demoteMaster(
  context: SentinelContext,
  pauseEndMs: number,
): Promise<HandoverOutcome> {
  const { master, partner, clock } = context;
  const promoted = await waitFor(context, pauseEndMs - DEMOTION_MS - clock(), () =>
    readPromotedAddress(context),
  );
  const reply =
    promoted &&
    (await waitFor(
      context,
      pauseEndMs - clock(),
      async () => (await master.send('REPLICAOF', ...promoted)) ?? false,
    ));
  // The clients then ask a sentinel for the master again, and their waiting writes are never acknowledged.
  for (const type of ['normal', 'pubsub']) await master.send('CLIENT', 'KILL', 'TYPE', type);
  if (typeof reply !== 'string') {
    const cause =
      promoted === null
        ? `the sentinel of ${partner.pod} has not reported a promotion in time, so read its log`
        : explainReply(master, 'REPLICAOF', reply).reason;
    return {
      kind: 'failed',
      reason: `${cause}; the failover may still complete, so the old master stays paused for the rest of ${PAUSE_MS / 1_000} s, and writes that it accepts afterwards can be lost`,
      isTemporary: false,
    };
  }
  await master.send('CLIENT', 'UNPAUSE');
  await master.send('CONFIG', 'REWRITE');
  return { kind: 'moved' };
}
