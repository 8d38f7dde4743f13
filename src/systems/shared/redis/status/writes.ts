/**
 * Reads whether a Redis master accepts writes and keeps them. A restricted user may not run `CONFIG GET`,
 * so that command is sent only if `INFO` leaves a question open.
 */

import type { Replication, ServerStatus } from '../../../../common/model/server-status.ts';
import { parseCount } from '../../../../common/util/pure/numbers.ts';
import type { RedisCommandSender } from './adapter.ts';
import { type RedisReply, readInfoField, readMapValue } from './resp.ts';

/** The buffers of clients count too, so a full server rejects writes while it reports slightly less. */
const FULL_MEMORY_RATIO = 0.99;
/** Large values are rejected earlier, so the errors are counted from this ratio on. */
const WATCHED_MEMORY_RATIO = 0.9;

async function querySetting(send: RedisCommandSender, name: string): Promise<string | undefined> {
  const [reply] = await send([['CONFIG', 'GET', name]]);
  return readMapValue(reply, name);
}

type WriteRefusal = Pick<ServerStatus, 'warning' | 'refusal'>;

/** Takes a reading of the server's count of OOM errors, and returns true if that count has grown recently. */
export type ErrorCounter = (count: number) => boolean;

/** The time for which an OOM error shows that writes fail. */
const RECENT_ERROR_MS = 30_000;

/** Redis counts its errors since its start, so only the difference between two readings says anything about the present. */
export function createErrorCounter(clock: () => number): ErrorCounter {
  let previous: { readonly count: number; readonly atMs: number } | null = null;
  let grewAtMs = Number.NEGATIVE_INFINITY;
  return (count) => {
    const atMs = clock();
    if (previous !== null && count > previous.count && atMs - previous.atMs < RECENT_ERROR_MS)
      grewAtMs = atMs;
    previous = { count, atMs };
    return atMs - grewAtMs < RECENT_ERROR_MS;
  };
}

/** Explains why a master rejects writes, by the conditions of `processCommand`. Resolves to null if none applies. */
export async function findWriteRefusal(
  send: RedisCommandSender,
  replication: string,
  persistence: RedisReply | undefined,
  hasNewErrors: ErrorCounter = () => false,
): Promise<WriteRefusal | null> {
  if (readInfoField(replication, 'role') !== 'master') return null;
  if (readInfoField(persistence, 'loading') === '1')
    return { warning: 'the master is loading its data set', refusal: 'loading' };
  if (hasSaveFailed(persistence)) {
    // PING gets the same error as a write, unless `stop-writes-on-bgsave-error` is off.
    const [pong] = await send([['PING']]);
    if (pong !== 'PONG')
      return {
        warning: 'the master cannot save its data, which makes Redis reject writes with MISCONF',
        refusal: 'save-failed',
      };
  }
  const fullMemory = await findFullMemory(send, hasNewErrors);
  if (fullMemory?.refusal) return fullMemory;
  const goodReplicas = countGoodReplicas(replication);
  return goodReplicas !== null && goodReplicas < ((await queryRequiredReplicas(send)) ?? 1)
    ? {
        warning:
          'the master has fewer replicas than min-replicas-to-write, so it rejects writes with NOREPLICAS',
        refusal: 'replicas-missing',
      }
    : fullMemory;
}

function hasSaveFailed(persistence: RedisReply | undefined): boolean {
  return ['rdb_last_bgsave_status', 'aof_last_write_status'].some(
    (name) => readInfoField(persistence, name) === 'err',
  );
}

async function findFullMemory(
  send: RedisCommandSender,
  hasNewErrors: ErrorCounter,
): Promise<WriteRefusal | null> {
  const [memory] = await send([['INFO', 'memory']]);
  const readBytes = (name: string): number => parseCount(readInfoField(memory, name)) ?? 0;
  const limitBytes = readBytes('maxmemory');
  const usedBytes = readBytes('used_memory') - readBytes('mem_not_counted_for_evict');
  if (limitBytes === 0 || usedBytes < WATCHED_MEMORY_RATIO * limitBytes) return null;
  if (await mayEvictKeys(send, readInfoField(memory, 'maxmemory_policy') ?? '')) return null;
  const isNearlyFull = usedBytes >= FULL_MEMORY_RATIO * limitBytes;
  const errorCount = await queryOomErrorCount(send);
  // The last percent of a large server can last for days, so only new errors show that it rejects writes.
  const isRejecting = errorCount === null ? isNearlyFull : hasNewErrors(errorCount);
  if (isRejecting || usedBytes >= limitBytes)
    return {
      warning:
        'the master has reached maxmemory and may evict no key, so it rejects writes with OOM',
      refusal: 'memory-full',
    };
  return isNearlyFull
    ? { warning: 'the master is within 1 % of maxmemory and may evict no key' }
    : null;
}

/** A `volatile-*` policy evicts only keys with an expiry. A cache that can evict is full by design. */
async function mayEvictKeys(send: RedisCommandSender, policy: string): Promise<boolean> {
  if (policy === 'noeviction') return false;
  const [keyspace] = await send([['INFO', 'keyspace']]);
  if (typeof keyspace !== 'string' || !keyspace.includes('# Keyspace')) return true;
  return (policy.startsWith('volatile-') ? /\bexpires=[1-9]/ : /\bkeys=[1-9]/).test(keyspace);
}

/** Resolves to null before Redis 6.2, which does not count its errors, and if too many kinds of errors have ended the counting. */
async function queryOomErrorCount(send: RedisCommandSender): Promise<number | null> {
  const [errors] = await send([['INFO', 'errorstats']]);
  if (typeof errors !== 'string' || !errors.includes('# Errorstats')) return null;
  if (errors.includes('errorstat_ERRORSTATS_DISABLED')) return null;
  return parseCount(/^errorstat_OOM:count=(\d+)/m.exec(errors)?.[1]) ?? 0;
}

/** Returns null unless `min-replicas-to-write` is in effect. */
function countGoodReplicas(replication: string): number | null {
  return parseCount(readInfoField(replication, 'min_slaves_good_slaves'));
}

async function queryRequiredReplicas(send: RedisCommandSender): Promise<number | null> {
  return parseCount(await querySetting(send, 'min-replicas-to-write'));
}

/** Checks whether the master needs this replica. The pods share a template, so the replica's setting stands for the master's. */
export async function findWriteRisk(
  send: RedisCommandSender,
  replication: string,
  otherReplicas: number,
): Promise<Pick<Replication, 'writeRisk'>> {
  if (countGoodReplicas(replication) === null) return {};
  const required = (await queryRequiredReplicas(send)) ?? 1;
  return otherReplicas >= required
    ? {}
    : {
        writeRisk:
          'its master would reject writes without it, so add a replica or lower min-replicas-to-write',
      };
}

export async function queryPersistence(
  send: RedisCommandSender,
  persistence: RedisReply | undefined,
): Promise<Pick<Replication, 'isPersistent'>> {
  if (hasSaveFailed(persistence)) return { isPersistent: false };
  if (readInfoField(persistence, 'aof_enabled') === '1') return { isPersistent: true };
  // A server with any save point writes a snapshot when it gets SIGTERM (`finishShutdown`).
  const savePoints = await querySetting(send, 'save');
  if (savePoints === undefined) return {};
  const onSigterm = (await querySetting(send, 'shutdown-on-sigterm'))?.split(' ') ?? [];
  return {
    isPersistent:
      onSigterm.includes('save') || (savePoints !== '' && !onSigterm.includes('nosave')),
  };
}

export async function queryDataFolder(
  send: RedisCommandSender,
): Promise<Pick<Replication, 'dataFolder'>> {
  const dataFolder = await querySetting(send, 'dir');
  return dataFolder !== undefined && /^\/[ -~]{0,255}$/.test(dataFolder) ? { dataFolder } : {};
}
