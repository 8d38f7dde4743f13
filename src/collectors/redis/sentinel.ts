import { parseCount } from '../../model/numbers.ts';
import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import type { ServerStatusAdapter } from '../server/adapter.ts';
import {
  convertUnexpectedReplyToStatus,
  createRedisClient,
  queryRedis,
  type RedisCommandSender,
  testNewRedisConnection,
} from './adapter.ts';
import {
  describeFailover,
  formatMasterName,
  type MonitoredMaster,
  parseMasters,
} from './monitored-masters.ts';
import { queryMonitoredServer, type ReplicaCounts } from './monitored-server.ts';
import { describeUnreadReplication } from './replication.ts';
import { getRedisErrorCode, type RedisReply, readMapValue } from './resp.ts';
import { createErrorCounter } from './writes.ts';

/**
 * Creates an adapter that also asks the Redis server in the same pod. A sentinel's own view of a replica
 * is up to ten seconds old, and its announced address does not always show which pod it belongs to.
 */
export function createSentinelAdapter(
  { clock } = { clock: () => performance.now() },
): ServerStatusAdapter {
  const sentinel = createRedisClient();
  const redis = createRedisClient();
  const hasNewErrors = createErrorCounter(clock);
  return {
    async query(target) {
      const { dataServer } = target;
      const known: { replicas: ReplicaCounts | null; group?: string } = { replicas: null };
      const status = await queryRedis(sentinel, target, async (send) => {
        const [list, info] = await send([
          ['SENTINEL', 'MASTERS'],
          ['INFO', 'sentinel'],
        ]);
        const masters = parseMasters(list);
        if (masters === null) return convertUnexpectedReplyToStatus('SENTINEL MASTERS', list);
        const [master, second] = masters;
        if (dataServer !== undefined && master !== undefined && second === undefined) {
          known.replicas = await countReplicas(send, master);
          if (/^[!-~]{1,128}$/.test(master.name)) known.group = master.name;
        }
        return await queryQuorum(send, masters, info);
      });
      if (dataServer === undefined) return { status, srvr: null };
      // Redis can be a working master although its sentinel has failed, so it is asked in any case.
      const { replicas, ...group } = known;
      const data = await queryRedis(redis, { ...target, ...dataServer }, (send) =>
        queryMonitoredServer(send, replicas, hasNewErrors),
      );
      const replication = { ...(data.replication ?? describeUnreadReplication(data)), ...group };
      return {
        status: {
          ...status,
          warning: data.warning ?? status.warning,
          ...(data.refusal && { refusal: data.refusal }),
          replication,
        },
        srvr: null,
      };
    },
    async testNewConnection(target, { replication }) {
      if (target.dataServer === undefined) return null;
      const isAnswering = replication !== undefined && replication.role !== 'unknown';
      return await testNewRedisConnection({ ...target, ...target.dataServer }, isAnswering);
    },
    close() {
      sentinel.close();
      redis.close();
    },
  };
}

/** A sentinel lists every replica that it has ever seen, so its reply could exceed the size limit. */
const MAX_LISTED_REPLICAS = 64;

async function countReplicas(
  send: RedisCommandSender,
  { name, knownReplicas }: MonitoredMaster,
): Promise<ReplicaCounts> {
  const isListUseful = knownReplicas > 1 && knownReplicas <= MAX_LISTED_REPLICAS;
  const [list] = isListUseful ? await send([['SENTINEL', 'REPLICAS', name]]) : [];
  if (!Array.isArray(list)) return { working: knownReplicas, candidates: null };
  const working = list.filter((entry) => readMapValue(entry, 'flags') === 'slave');
  const candidates = working.filter((entry) => readMapValue(entry, 'slave-priority') !== '0');
  return { working: working.length, candidates: candidates.length };
}

async function queryQuorum(
  send: RedisCommandSender,
  masters: readonly MonitoredMaster[],
  info: RedisReply | undefined,
): Promise<ServerStatus> {
  if (masters.length === 0)
    return createServerStatus('unknown', { reason: 'the sentinel does not monitor a master' });
  const replies = await send(masters.map(({ name }) => ['SENTINEL', 'CKQUORUM', name]));
  const unexpected = replies.find(
    (reply) => parseUsableCount(reply) === null && getRedisErrorCode(reply) !== 'NOQUORUM',
  );
  if (unexpected !== undefined)
    return convertUnexpectedReplyToStatus('SENTINEL CKQUORUM', unexpected);

  const usable = replies.map(parseUsableCount);
  const lost = masters.find((_, index) => usable[index] === null);
  const problem =
    lost === undefined ? null : `${describeRequirement(lost)}, but fewer than that are reachable`;
  const failover = describeFailover(masters);
  if (usable.every((count) => count === null))
    return createServerStatus('not-serving', { reason: problem, failover });
  const atRisk = masters.find(
    ({ requiredSentinels }, index) => usable[index] === requiredSentinels,
  );
  return createServerStatus('serving', {
    warning: problem,
    stopRisk:
      atRisk === undefined
        ? null
        : `${describeRequirement(atRisk)}, and only that many are reachable`,
    failover,
    ...readTiltMode(info),
  });
}

/** `CKQUORUM` counts a sentinel in TILT mode, although it never confirms that a master is down. */
function readTiltMode(info: RedisReply | undefined): Partial<ServerStatus> {
  const tilt = typeof info === 'string' ? /^sentinel_tilt:([01])$/m.exec(info)?.[1] : undefined;
  if (tilt === undefined) {
    const { state, reason } = convertUnexpectedReplyToStatus('INFO', info);
    return {
      unreadStopRisk: `it is unknown whether the sentinel is in TILT mode (${reason})`,
      ...(state === 'unauthorized' && { isPermissionMissing: true }),
    };
  }
  const warning =
    'the sentinel is in TILT mode, in which it does not act on the failure of a master';
  return tilt === '1' ? { warning, isVoteSuspended: true } : {};
}

function parseUsableCount(reply: RedisReply): number | null {
  return typeof reply === 'string' ? parseCount(/^OK (\S+) usable/.exec(reply)?.[1]) : null;
}

function describeRequirement({ name, knownSentinels, requiredSentinels }: MonitoredMaster): string {
  return `a failover of ${formatMasterName(name)} needs ${requiredSentinels} of the ${knownSentinels} known sentinels`;
}
