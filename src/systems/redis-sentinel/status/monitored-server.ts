/** Queries the Redis server that shares a pod with a sentinel. */
import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import {
  convertUnexpectedReplyToStatus,
  type RedisCommandSender,
} from '../../shared/redis/status/adapter.ts';
import { parseReplication } from '../../shared/redis/status/replication.ts';
import { readInfoField } from '../../shared/redis/status/resp.ts';
import {
  type ErrorCounter,
  findWriteRefusal,
  findWriteRisk,
} from '../../shared/redis/status/writes.ts';
import { extractHost } from '../../shared/status/hosts.ts';

/** What a sentinel knows about the replicas of one master. */
export interface ReplicaCounts {
  readonly working: number;
  /** The working replicas whose `replica-priority` is not 0. Null without a reply to `SENTINEL REPLICAS`. */
  readonly candidates: number | null;
  /** Why `SENTINEL REPLICAS` gave no list. `working` is then only an upper bound, because it includes dead replicas. */
  readonly gap?: Pick<ServerStatus, 'unreadStopRisk' | 'isPermissionMissing'>;
}

/**
 * Asks the sentinel about the replicas of the master at this address. If the sentinel knows no master by
 * that address, the result has one entry for each master that it monitors.
 */
export type ReplicaCounter = (masterAddress: string) => Promise<readonly ReplicaCounts[]>;

/**
 * Reads the server's role and, for a synced replica, whether its master depends on it. `countReplicas` is null
 * if the sentinel cannot be asked, and the second check is then left out.
 */
export async function queryMonitoredServer(
  send: RedisCommandSender,
  countReplicas: ReplicaCounter | null,
  hasNewErrors: ErrorCounter,
): Promise<ServerStatus> {
  const [info, persistence] = await send([
    ['INFO', 'replication'],
    ['INFO', 'persistence'],
  ]);
  const replication = typeof info === 'string' ? parseReplication(info) : null;
  if (typeof info !== 'string' || replication === null)
    return convertUnexpectedReplyToStatus('INFO', info);
  const rejection = await findWriteRefusal(send, info, persistence, hasNewErrors);
  const port = parseCount(readInfoField(info, 'master_port'));
  const masterAddress = `${extractHost(readInfoField(info, 'master_host'))}:${port}`;
  const isSyncedReplica = replication.role === 'replica' && replication.problem === null;
  const groups = isSyncedReplica && countReplicas ? await countReplicas(masterAddress) : [];
  if (groups.length === 0) return createServerStatus('serving', { replication, ...rejection });
  const otherReplicas = Math.min(...groups.map(({ working }) => working)) - 1;
  const isLastCandidate =
    groups.some(({ working, candidates }) => working > 1 && candidates === 1) &&
    readInfoField(info, 'slave_priority') !== '0';
  return createServerStatus('serving', {
    replication: {
      ...replication,
      ...(await findWriteRisk(send, info, otherReplicas)),
      ...(isLastCandidate && { isLastCandidate }),
    },
    ...groups.find(({ gap }) => gap !== undefined)?.gap,
  });
}
