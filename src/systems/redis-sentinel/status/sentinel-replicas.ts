/** Reads from `SENTINEL REPLICAS` whether a replica could take over from each master. */
import type { Failover } from '../../../common/model/server-status.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import {
  convertUnexpectedReplyToStatus,
  type RedisCommandSender,
} from '../../shared/redis/status/adapter.ts';
import { type RedisReply, readMapValue } from '../../shared/redis/status/resp.ts';
import {
  formatMasterName,
  type MonitoredMaster,
  readInstanceAddress,
} from './monitored-masters.ts';
import type { ReplicaCounts } from './monitored-server.ts';

/** A sentinel lists every replica that it has ever seen, so its reply could exceed the size limit. */
const MAX_LISTED_REPLICAS = 64;
/** A sentinel itself asks its replicas only this often (`SENTINEL_INFO_PERIOD`). */
const INTERVAL_MS = 10_000;
const MAX_RISKS = 8;

export type FailoverRisks = Pick<Failover, 'obstacles' | 'dataRisks'>;

interface SurveyResult {
  readonly atMs: number;
  readonly obstacle: string | null;
  readonly dataRisk: string | null;
}

interface ReplicaSurvey {
  /** Counts the replicas of one master now. */
  count(send: RedisCommandSender, master: MonitoredMaster): Promise<ReplicaCounts>;
  /**
   * Counts the replicas of the master with this address. A replica may know its master by another address than the
   * sentinel does. In that case every master is counted, so that a wrong guess can only refuse a stop.
   */
  countByAddress(
    send: RedisCommandSender,
    masters: readonly MonitoredMaster[],
    address: string,
  ): Promise<readonly ReplicaCounts[]>;
  /** Explains each master that no replica, or one without its data, would replace. One call lists the replicas of at most one master. */
  listRisks(send: RedisCommandSender, masters: readonly MonitoredMaster[]): Promise<FailoverRisks>;
}

export function createReplicaSurvey(clock: () => number): ReplicaSurvey {
  const results = new Map<string, SurveyResult>();

  function getAgeMs({ name }: MonitoredMaster): number {
    const result = results.get(name);
    return result === undefined ? Number.MAX_SAFE_INTEGER : clock() - result.atMs;
  }

  async function queryReplicas(
    send: RedisCommandSender,
    master: MonitoredMaster,
  ): Promise<RedisReply | undefined> {
    const { name, knownReplicas } = master;
    const isListed = knownReplicas > 0 && knownReplicas <= MAX_LISTED_REPLICAS;
    const [reply] = isListed ? await send([['SENTINEL', 'REPLICAS', name]]) : [];
    const list = Array.isArray(reply) ? reply : [];
    results.set(name, {
      atMs: clock(),
      obstacle: describeObstacle(master, list),
      dataRisk: describeDataRisk(master, list),
    });
    return reply;
  }

  async function count(send: RedisCommandSender, master: MonitoredMaster): Promise<ReplicaCounts> {
    const { name, knownReplicas } = master;
    if (knownReplicas <= 1) return { working: knownReplicas, candidates: null };
    if (knownReplicas > MAX_LISTED_REPLICAS)
      return describeUnlisted(
        master,
        `the sentinel remembers more than ${MAX_LISTED_REPLICAS} replicas of ${formatMasterName(name)}`,
      );
    const reply = await queryReplicas(send, master);
    if (!Array.isArray(reply)) {
      const { state, reason } = convertUnexpectedReplyToStatus('SENTINEL REPLICAS', reply);
      return describeUnlisted(master, reason, state === 'unauthorized');
    }
    const working = reply.filter(isReachable);
    return { working: working.length, candidates: working.filter(mayBePromoted).length };
  }

  return {
    count,
    async countByAddress(send, masters, address) {
      const named = masters.filter(({ primary }) => primary.address === address);
      const counts: ReplicaCounts[] = [];
      for (const master of named.length > 0 ? named : masters)
        counts.push(
          // This runs during the query of the Redis server, so an uncaught error would be blamed on that server.
          await count(send, master).catch(() =>
            describeUnlisted(master, 'the sentinel has not answered SENTINEL REPLICAS'),
          ),
        );
      return counts;
    },
    async listRisks(send, masters) {
      // A failed master and its failover have findings of their own.
      const working = masters.filter(({ primary }) => primary.state === 'working');
      const names = new Set(working.map(({ name }) => name));
      for (const name of results.keys()) if (!names.has(name)) results.delete(name);
      const [oldest] = working.toSorted((a, b) => getAgeMs(b) - getAgeMs(a));
      if (oldest !== undefined && getAgeMs(oldest) >= INTERVAL_MS)
        await queryReplicas(send, oldest);
      const list = (kind: 'obstacle' | 'dataRisk'): string[] =>
        working.flatMap(({ name }) => results.get(name)?.[kind] ?? []).slice(0, MAX_RISKS);
      const [obstacles, dataRisks] = [list('obstacle'), list('dataRisk')];
      return {
        ...(obstacles.length > 0 && { obstacles }),
        ...(dataRisks.length > 0 && { dataRisks }),
      };
    },
  };
}

function describeUnlisted(
  { knownReplicas }: MonitoredMaster,
  reason: string | null,
  isPermissionMissing = false,
): ReplicaCounts {
  const unreadStopRisk = `it is unknown whether the master needs this replica (${reason})`;
  return {
    working: knownReplicas,
    candidates: null,
    gap: { unreadStopRisk, ...(isPermissionMissing && { isPermissionMissing }) },
  };
}

function isReachable(replica: RedisReply): boolean {
  return readMapValue(replica, 'flags') === 'slave';
}

function mayBePromoted(replica: RedisReply): boolean {
  return readMapValue(replica, 'slave-priority') !== '0';
}

/** Returns null unless every known replica is shown to be unfit. The list omits those with `replica-announced no`. */
function describeObstacle(
  { primary, knownReplicas }: MonitoredMaster,
  replicas: readonly RedisReply[],
): string | null {
  const faults = replicas.flatMap((replica) => describeUnfitReplica(replica) ?? []);
  if (faults.length < Math.max(knownReplicas, replicas.length)) return null;
  return `no replica could take over from the master ${primary.group} (${formatNameList(faults) || 'the sentinel knows none'})`;
}

/** Follows `sentinelSelectSlave`, which also skips a replica whose link has been down for long. */
function describeUnfitReplica(replica: RedisReply): string | null {
  if (!isReachable(replica)) return `${readInstanceAddress(replica)} is unreachable`;
  if (!mayBePromoted(replica)) return `${readInstanceAddress(replica)} has replica-priority 0`;
  return readMapValue(replica, 'master-link-status') === 'err' && !hasNeverSynced(replica)
    ? `${readInstanceAddress(replica)} does not replicate`
    : null;
}

/**
 * A replica that has not synced since its start reports a downtime of -1 s (`genRedisInfoString`), so
 * `sentinelSelectSlave` never finds its data too old.
 */
function hasNeverSynced(replica: RedisReply): boolean {
  return readMapValue(replica, 'master-link-down-time')?.startsWith('-') === true;
}

function readPriority(replica: RedisReply): number {
  return parseCount(readMapValue(replica, 'slave-priority')) ?? Number.POSITIVE_INFINITY;
}

/** `compareSlavesForPromotion` prefers the lowest priority value, and only then the most data. */
function describeDataRisk(
  { primary }: MonitoredMaster,
  replicas: readonly RedisReply[],
): string | null {
  const candidates = replicas.filter((replica) => describeUnfitReplica(replica) === null);
  const lowest = Math.min(...candidates.map(readPriority));
  const preferred = candidates.filter((replica) => readPriority(replica) === lowest);
  if (preferred.length === 0 || !preferred.every(hasNeverSynced)) return null;
  return `a failover of the master ${primary.group} would promote a replica that has not synced since it started (${formatNameList(preferred.map(readInstanceAddress))})`;
}
