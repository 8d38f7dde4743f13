/** Moves the role of a master in Redis Cluster, which itself pauses its clients until the replica has all writes. */

import type { HandoverOutcome } from '../../shared/failover.ts';
import { guardFailover } from '../../shared/redis/failover/preconditions.ts';
import {
  CATCH_UP_MS,
  convertToFailure,
  explainReply,
  type Link,
  PROMOTION_MS,
  type Session,
  waitFor,
} from '../../shared/redis/failover/session.ts';
import { readInfoField } from '../../shared/redis/status/resp.ts';
import { CLUSTER_PRECONDITIONS, readClusterContext } from './preconditions.ts';

export const CLUSTER_FAILOVER = guardFailover({
  read: readClusterContext,
  preconditions: CLUSTER_PRECONDITIONS,
  move: moveMaster,
});

async function moveMaster(session: Session): Promise<HandoverOutcome> {
  const { partner } = session;
  const reply = await partner.sendOnce('CLUSTER', 'FAILOVER');
  // If the reply is lost, the failover may have started.
  if (reply !== 'OK' && reply !== undefined)
    return convertToFailure(explainReply(partner, 'CLUSTER FAILOVER', reply));
  if (!(await waitFor(session, PROMOTION_MS, () => hasRole(partner, 'master'))))
    return {
      kind: 'failed',
      reason: `the replica ${partner.pod} has not been elected; its log has the cause`,
      isTemporary: true,
    };
  await resumeClients(session);
  return { kind: 'moved' };
}

/** Redis 6.2 keeps the clients of the old master paused for ten seconds. A rejection here only leaves that pause. */
async function resumeClients(session: Session): Promise<void> {
  const { master } = session;
  const version = readInfoField(await master.sendOnce('INFO', 'server'), 'redis_version');
  if (
    version?.startsWith('6.2.') &&
    (await waitFor(session, CATCH_UP_MS, () => hasRole(master, 'slave')))
  )
    await master.send('CLIENT', 'UNPAUSE');
}

async function hasRole(link: Link, role: string): Promise<boolean> {
  return readInfoField(await link.sendOnce('INFO', 'replication'), 'role') === role;
}
