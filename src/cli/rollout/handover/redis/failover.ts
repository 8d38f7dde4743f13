/** Moves the role of a Redis master to a replica without losing an acknowledged write. */

import { createRedisClient } from '../../../../collectors/redis/adapter.ts';
import {
  getRedisErrorCode,
  type RedisCommand,
  type RedisReply,
  readInfoField,
  readMapValue,
} from '../../../../collectors/redis/resp.ts';
import type { ServerTarget } from '../../../../collectors/server/connection.ts';
import { MIN_DOWN_AFTER_MS } from '../../../../profiles/redis-sentinel.ts';
import type { HandoverDependencies, HandoverFailure, HandoverSide } from '../procedure.ts';

/** Redis ends the pause by itself after this time, even if this process has been killed. */
export const PAUSE_MS = 20_000;
/** A replica acknowledges its offset once a second. */
export const CATCH_UP_MS = 3_000;
/** Redis Cluster gives up a manual failover after five seconds, and a sentinel needs about two. */
export const PROMOTION_MS = 10_000;
export const SHORT_DOWN_AFTER = `the sentinels would start a second failover during the pause, which loses writes; set down-after-milliseconds to at least ${MIN_DOWN_AFTER_MS} on every sentinel`;
const POLL_INTERVAL_MS = 100;
/** A sentinel answers with this error until it has seen a restarted replica. */
const TEMPORARY_ERROR = 'NOGOODSLAVE';

/** Resolves to undefined if the reply was lost. */
type Send = (...command: RedisCommand) => Promise<RedisReply | undefined>;

interface Link {
  /** Repeats the command once if its reply is lost. */
  readonly send: Send;
  readonly sendOnce: Send;
  close(): void;
}

/** Ctrl-C also ends `kubectl port-forward`, so a link opens a new path after each failure. */
function createLink({ openTarget }: HandoverDependencies, side: HandoverSide): Link {
  const client = createRedisClient();
  let target: ServerTarget | null = null;
  const sendOnce: Send = async (...command) => {
    try {
      target ??= await openTarget(side);
      const [reply] = await (await client.connect(target))([command]);
      return reply;
    } catch {
      target = null;
      return undefined;
    }
  };
  return {
    sendOnce,
    send: async (...command) => (await sendOnce(...command)) ?? sendOnce(...command),
    close: client.close,
  };
}

/** Polls until `read` returns a result. Resolves to null after the timeout. */
async function waitFor<Result>(
  { clock, delay }: HandoverDependencies,
  timeoutMs: number,
  read: () => Promise<Result | false>,
): Promise<Result | null> {
  for (const endMs = clock() + timeoutMs; clock() < endMs; await delay(POLL_INTERVAL_MS)) {
    const result = await read();
    if (result !== false) return result;
  }
  return null;
}

function explainReply(command: string, reply: RedisReply | undefined): HandoverFailure {
  const code = getRedisErrorCode(reply);
  if (code === null)
    return { reason: `the server gave no usable answer to ${command}`, isTemporary: true };
  const hint = code === 'NOPERM' ? '; use a login that may run this command' : '';
  return {
    reason: `the server rejected ${command} with ${code}${hint}`,
    isTemporary: code === TEMPORARY_ERROR,
  };
}

/** With `CLUSTER FAILOVER`, the master itself pauses its clients until the replica has all writes. */
export async function moveClusterMaster(
  dependencies: HandoverDependencies,
): Promise<HandoverFailure | null> {
  const replica = createLink(dependencies, 'partner');
  try {
    const reply = await replica.sendOnce('CLUSTER', 'FAILOVER');
    if (reply !== 'OK') return explainReply('CLUSTER FAILOVER', reply);
    const isPromoted = await waitFor(
      dependencies,
      PROMOTION_MS,
      async () => readInfoField(await replica.send('INFO', 'replication'), 'role') === 'master',
    );
    return isPromoted ? null : { reason: 'the replica has not been elected', isTemporary: true };
  } finally {
    replica.close();
  }
}

/**
 * `SENTINEL FAILOVER` promotes a replica without telling the master, which then accepts writes for about
 * ten more seconds and loses them. The master therefore stays paused until it is a replica.
 */
export async function moveSentinelMaster(
  dependencies: HandoverDependencies,
): Promise<HandoverFailure | null> {
  const master = createLink(dependencies, 'primary');
  const sentinel = createLink(dependencies, 'partner');
  try {
    const monitored = await identifyMaster(master, sentinel);
    if ('reason' in monitored) return monitored;
    // A pause that waits for a stalled replica would look like an outage to the sentinels.
    const obstacle =
      (await checkPermissions(master)) ?? (await waitForReplicas(master, dependencies));
    if (obstacle !== null) return obstacle;
    const failure =
      (await pauseWrites(master, dependencies)) ?? (await startFailover(sentinel, monitored));
    if (failure === null || (await isFailoverExpected(sentinel, monitored)))
      return await demoteMaster(master, sentinel, monitored, dependencies);
    await master.send('CLIENT', 'UNPAUSE');
    return failure;
  } finally {
    master.close();
    sentinel.close();
  }
}

interface MonitoredMaster {
  readonly name: string;
  readonly address: readonly string[];
}

/** Finds the master among those that the sentinel monitors. The run ID identifies it under any address. */
async function identifyMaster(
  master: Link,
  sentinel: Link,
): Promise<MonitoredMaster | HandoverFailure> {
  const info = await master.send('INFO');
  const runId = readInfoField(info, 'run_id');
  if (runId === undefined) return explainReply('INFO', info);
  const list = await sentinel.send('SENTINEL', 'MASTERS');
  if (!Array.isArray(list)) return explainReply('SENTINEL MASTERS', list);
  const entry = list.find(
    (one) => readMapValue(one, 'runid') === runId && readMapValue(one, 'flags') === 'master',
  );
  const name = readMapValue(entry, 'name');
  if (name === undefined || readInfoField(info, 'role') !== 'master')
    return {
      reason: 'the sentinel does not regard this server as a working master',
      isTemporary: true,
    };
  if (Number(readMapValue(entry, 'down-after-milliseconds') ?? 0) < MIN_DOWN_AFTER_MS)
    return { reason: SHORT_DOWN_AFTER, isTemporary: false };
  const address = await sentinel.send('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
  return Array.isArray(address)
    ? { name, address: address.map(String) }
    : explainReply('SENTINEL GET-MASTER-ADDR-BY-NAME', address);
}

/** These commands do nothing on a working master. They show in time whether it could be demoted and resumed. */
async function checkPermissions(master: Link): Promise<HandoverFailure | null> {
  const demotion = await master.send('REPLICAOF', 'NO', 'ONE');
  if (demotion !== 'OK') return explainReply('REPLICAOF', demotion);
  const resumption = await master.send('CLIENT', 'UNPAUSE');
  return resumption === 'OK'
    ? null
    : explainReply('CLIENT UNPAUSE (Redis 6.2 or later)', resumption);
}

async function pauseWrites(
  master: Link,
  dependencies: HandoverDependencies,
): Promise<HandoverFailure | null> {
  const reply = await master.send('CLIENT', 'PAUSE', String(PAUSE_MS), 'WRITE');
  if (reply !== 'OK') return explainReply('CLIENT PAUSE WRITE', reply);
  return await waitForReplicas(master, dependencies);
}

/** The sentinel chooses the replica, so all replicas must have every write that the master has now. */
async function waitForReplicas(
  master: Link,
  dependencies: HandoverDependencies,
): Promise<HandoverFailure | null> {
  let endOffset: string | undefined;
  const haveCaughtUp = await waitFor(dependencies, CATCH_UP_MS, async () => {
    const info = await master.sendOnce('INFO', 'replication');
    endOffset ??= readInfoField(info, 'master_repl_offset');
    const replicas = [...String(info).matchAll(/^slave\d+:.*,offset=(\d+)/gm)];
    return (
      replicas.length > 0 && replicas.every(([, offset]) => Number(offset) >= Number(endOffset))
    );
  });
  return haveCaughtUp
    ? null
    : { reason: 'a replica has not received all writes', isTemporary: true };
}

/** If the reply is lost, the failover may have started, so only a rejection counts as a failure. */
async function startFailover(
  sentinel: Link,
  { name, address: oldAddress }: MonitoredMaster,
): Promise<HandoverFailure | null> {
  // The first command replaces a path that has failed, because the second must not be repeated.
  const address = await sentinel.send('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
  if (!Array.isArray(address)) return explainReply('SENTINEL GET-MASTER-ADDR-BY-NAME', address);
  // If the sentinels have promoted a replica by themselves, another failover would lose its writes.
  if (address.join() !== oldAddress.join()) return null;
  const reply = await sentinel.sendOnce('SENTINEL', 'FAILOVER', name);
  const code = getRedisErrorCode(reply);
  // A failover that somebody else has just started needs the pause too.
  return code === null || code === 'INPROG' ? null : explainReply('SENTINEL FAILOVER', reply);
}

/** If the pause outlasts `down-after-milliseconds`, the sentinels replace the master without being asked. */
async function isFailoverExpected(
  sentinel: Link,
  { name, address }: MonitoredMaster,
): Promise<boolean> {
  const list = await sentinel.send('SENTINEL', 'MASTERS');
  const entry = Array.isArray(list) && list.find((one) => readMapValue(one, 'name') === name);
  if (!entry) return false;
  return (
    /s_down|failover_in_progress/.test(readMapValue(entry, 'flags') ?? '') ||
    ['ip', 'port'].some((key, index) => readMapValue(entry, key) !== address[index])
  );
}

/**
 * The pause also blocks the sentinels' connections to the old master, so they would demote it only after
 * it had acknowledged the waiting writes. These are the commands of `sentinelSendSlaveOf`.
 */
async function demoteMaster(
  master: Link,
  sentinel: Link,
  { name, address }: MonitoredMaster,
  dependencies: HandoverDependencies,
): Promise<HandoverFailure | null> {
  const promoted = await waitFor(dependencies, PROMOTION_MS, async () => {
    const latest = await sentinel.sendOnce('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
    return Array.isArray(latest) && latest.join() !== address.join() && latest.map(String);
  });
  const reply = promoted && (await master.send('REPLICAOF', ...promoted));
  // The clients then ask a sentinel for the master again, and their waiting writes are never acknowledged.
  for (const type of ['normal', 'pubsub']) await master.send('CLIENT', 'KILL', 'TYPE', type);
  if (typeof reply !== 'string') {
    const cause =
      promoted === null
        ? 'the sentinel has not promoted a replica in time'
        : explainReply('REPLICAOF', reply).reason;
    return {
      reason: `${cause}; the failover may still complete, so the old master stays paused for the rest of ${PAUSE_MS / 1_000} s`,
      isTemporary: false,
    };
  }
  await master.send('CLIENT', 'UNPAUSE');
  await master.send('CONFIG', 'REWRITE');
  return null;
}
