import { parseCount } from '../../model/numbers.ts';
import { createServerStatus, type Failover, type ServerStatus } from '../../model/server-status.ts';
import type { ServerStatusAdapter } from '../server/adapter.ts';
import {
  convertUnexpectedReplyToStatus,
  createRedisClient,
  queryRedis,
  type RedisCommandSender,
} from './adapter.ts';
import { queryMonitoredServer, type ReplicaCounts } from './monitored-server.ts';
import { describeUnreadReplication } from './replication.ts';
import { getRedisErrorCode, type RedisReply, readMapValue } from './resp.ts';

interface MonitoredMaster {
  readonly name: string;
  readonly port: number;
  readonly flags: readonly string[];
  readonly knownReplicas: number;
  /**
   * The number of sentinels known to monitor this master. It includes dead sentinels until
   * `SENTINEL RESET` is run, so they still raise the size of the majority.
   */
  readonly knownSentinels: number;
  /**
   * The number of sentinels that a failover of this master needs: the configured quorum or a
   * majority of the known sentinels, whichever is larger.
   */
  readonly requiredSentinels: number;
}

/** The flags of a master that forbid a stop (`addReplySentinelRedisInstance`), and what they say about it. */
const FAILOVER_FLAGS = [
  ['failover_in_progress', 'is being failed over'],
  ['o_down', 'is down'],
  ['s_down', 'is down'],
  ['disconnected', 'is unreachable'],
] as const;

/**
 * Creates an adapter that also asks the Redis server in the same pod. A sentinel's own view of a replica
 * is up to ten seconds old, and its announced address does not always show which pod it belongs to.
 */
export function createSentinelAdapter(): ServerStatusAdapter {
  const sentinel = createRedisClient();
  const redis = createRedisClient();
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
        queryMonitoredServer(send, replicas),
      );
      const replication = { ...(data.replication ?? describeUnreadReplication(data)), ...group };
      return {
        status: {
          ...status,
          warning: data.warning ?? status.warning,
          ...(data.blocksWrites && { blocksWrites: true }),
          replication,
        },
        srvr: null,
      };
    },
    close() {
      sentinel.close();
      redis.close();
    },
  };
}

/** Returns null unless every entry is understood, because any master's failover may depend on this sentinel. */
function parseMasters(list: RedisReply | undefined): MonitoredMaster[] | null {
  if (!Array.isArray(list)) return null;
  const masters = list.flatMap(parseMaster);
  return masters.length === list.length ? masters : null;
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

function describeFailover(masters: readonly MonitoredMaster[]): Failover {
  const [activity = null] = masters.flatMap(({ name, flags }) =>
    FAILOVER_FLAGS.filter(([flag]) => flags.includes(flag)).map(
      ([, state]) => `the master ${formatName(name)} ${state}`,
    ),
  );
  return {
    activity,
    ...(masters.some(({ flags }) => flags.includes('o_down')) && { isPrimaryDown: true }),
    ports: [...new Set(masters.map(({ port }) => port))],
  };
}

function formatName(name: string): string {
  return name.slice(0, 64).replace(/[^\w.-]/g, '?');
}

function parseUsableCount(reply: RedisReply): number | null {
  return typeof reply === 'string' ? parseCount(/^OK (\S+) usable/.exec(reply)?.[1]) : null;
}

/**
 * Parses one entry of the reply to `SENTINEL MASTERS`, which is a list of alternating keys and
 * values.
 */
function parseMaster(entry: RedisReply): MonitoredMaster[] {
  const getValue = (key: string) => readMapValue(entry, key);
  const name = getValue('name');
  const otherSentinels = parseCount(getValue('num-other-sentinels'));
  const quorum = parseCount(getValue('quorum'));
  if (typeof name !== 'string' || otherSentinels === null || quorum === null) return [];
  const port = parseCount(getValue('port'));
  const flags = getValue('flags');
  if (port === null || typeof flags !== 'string') return [];
  const knownSentinels = otherSentinels + 1;
  const requiredSentinels = Math.max(quorum, Math.floor(knownSentinels / 2) + 1);
  const knownReplicas = parseCount(getValue('num-slaves')) ?? 0;
  return [
    { name, port, flags: flags.split(','), knownReplicas, knownSentinels, requiredSentinels },
  ];
}

function describeRequirement({ name, knownSentinels, requiredSentinels }: MonitoredMaster): string {
  return `a failover of ${formatName(name)} needs ${requiredSentinels} of the ${knownSentinels} known sentinels`;
}
