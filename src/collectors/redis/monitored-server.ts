/** Queries the Redis server that shares a pod with a sentinel. */
import { createServerStatus, type ServerStatus } from '../../model/server-status.ts';
import { convertUnexpectedReplyToStatus, type RedisCommandSender } from './adapter.ts';
import { parseReplication } from './replication.ts';
import { readInfoField } from './resp.ts';
import { type ErrorCounter, findWriteRefusal, findWriteRisk } from './writes.ts';

/** What a sentinel knows about the replicas of the only master that it monitors. */
export interface ReplicaCounts {
  readonly working: number;
  /** The working replicas whose `replica-priority` is not 0. Null if the user may not list them. */
  readonly candidates: number | null;
}

export async function queryMonitoredServer(
  send: RedisCommandSender,
  replicas: ReplicaCounts | null,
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
