/** Queries the Redis server that shares a pod with a sentinel. */
import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import { parseCount } from '../../util/pure/numbers.ts';
import { extractHost } from '../server/hosts.ts';
import { convertUnexpectedReplyToStatus, type RedisCommandSender } from './adapter.ts';
import type { MonitoredMaster } from './monitored-masters.ts';
import { parseReplication } from './replication.ts';
import { readInfoField } from './resp.ts';
import { type ErrorCounter, findWriteRefusal, findWriteRisk } from './writes.ts';

/** What a sentinel knows about the replicas of one master. */
export interface ReplicaCounts {
  readonly working: number;
  /** The working replicas whose `replica-priority` is not 0. Null without a reply to `SENTINEL REPLICAS`. */
  readonly candidates: number | null;
}

/**
 * `masters` are all masters that the sentinel monitors. If there is exactly one, the caller has already
 * counted its replicas in `listed`. Otherwise `listed` is null.
 */
export async function queryMonitoredServer(
  send: RedisCommandSender,
  masters: readonly MonitoredMaster[],
  listed: ReplicaCounts | null,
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
  const replicas = listed ?? countKnownReplicas(info, masters);
  if (replication.role === 'primary' || replication.problem !== null || replicas === null)
    return createServerStatus('serving', { replication, ...rejection });
  const { working, candidates } = replicas;
  const isLastCandidate =
    working > 1 && candidates === 1 && readInfoField(info, 'slave_priority') !== '0';
  return createServerStatus('serving', {
    replication: {
      ...replication,
      ...(await findWriteRisk(send, info, working - 1)),
      ...(isLastCandidate && { isLastCandidate }),
    },
  });
}

/**
 * Returns the number of replicas that the sentinel knows for this replica's master. The replica may use
 * another address for that master than the sentinel does. If no address matches, the function takes the
 * master with the fewest replicas, so that a wrong guess can only refuse a stop.
 */
function countKnownReplicas(
  info: string,
  masters: readonly MonitoredMaster[],
): ReplicaCounts | null {
  const port = parseCount(readInfoField(info, 'master_port'));
  const address = `${extractHost(readInfoField(info, 'master_host'))}:${port}`;
  const named = masters.filter(({ primary }) => primary.address === address);
  const counts = (named.length > 0 ? named : masters).map(({ knownReplicas }) => knownReplicas);
  return counts.length === 0 ? null : { working: Math.min(...counts), candidates: null };
}
