/** The conditions under which `CLUSTER FAILOVER` finishes without harm (https://valkey.io/commands/cluster-failover). */

import type { HandoverObstacle } from '../../shared/failover.ts';
import {
  askEach,
  checkPermission,
  checkWritability,
  INVALID_ARGUMENT,
} from '../../shared/redis/failover/preconditions.ts';
import {
  CATCH_UP_MS,
  explainReply,
  type Reply,
  type Session,
  waitFor,
} from '../../shared/redis/failover/session.ts';
import { readInfoField } from '../../shared/redis/status/resp.ts';
import { type ClusterNode, parseNode } from '../status/cluster-nodes.ts';

export const OPEN_SLOT_REMEDY =
  'let the resharding finish, or close the slot with redis-cli --cluster fix';

export interface ClusterContext extends Session {
  readonly masterId: string;
  readonly replicaId: string;
  /** The cluster as the replica sees it. */
  readonly nodes: readonly ClusterNode[];
}

/** The slots are checked last, because a resharding can open one while the check of the lag waits. */
export const CLUSTER_PRECONDITIONS = {
  'commands-allowed': ({ partner }: ClusterContext) =>
    checkPermission(partner, 'CLUSTER FAILOVER', INVALID_ARGUMENT),
  'successor-writable': ({ master, partner }: ClusterContext) =>
    checkWritability(master, [partner]),
  'replica-known-to-majority': checkElectorate,
  'replica-caught-up': checkLag,
  'no-open-slot': checkOpenSlots,
};

export async function readClusterContext(
  session: Session,
): Promise<ClusterContext | HandoverObstacle[]> {
  const { master, partner } = session;
  const answers = await askEach([master, partner], 'CLUSTER', 'NODES');
  const [own, replica] = answers.map(({ reply }) => findSelf(reply));
  if (own === undefined || replica === undefined)
    return answers.flatMap(({ link, reply }) =>
      findSelf(reply) ? [] : explainReply(link, 'CLUSTER NODES', reply),
    );
  if (!own.member.voter || replica.masterId !== own.id)
    return [
      { kind: 'temporary', reason: `${partner.pod} is no longer a replica of ${master.pod}` },
    ];
  return {
    ...session,
    masterId: own.id,
    replicaId: replica.id,
    nodes: parseNodes(answers[1]?.reply),
  };
}

function parseNodes(reply: Reply): ClusterNode[] {
  return typeof reply === 'string' ? reply.split('\n').flatMap(parseNode) : [];
}

function findSelf(reply: Reply): ClusterNode | undefined {
  return parseNodes(reply).find(({ member }) => member.self);
}

/** A master votes only for a node that it knows as a replica. A master outside the StatefulSet counts if the replica reaches it. */
async function checkElectorate({
  voters,
  partner,
  nodes,
  masterId,
  replicaId,
}: ClusterContext): Promise<HandoverObstacle[]> {
  const unaware = (await askEach(voters, 'CLUSTER', 'NODES'))
    .filter(
      ({ reply }) =>
        !parseNodes(reply).some((node) => node.id === replicaId && node.masterId === masterId),
    )
    .map(({ reply }) => findSelf(reply)?.id);
  const masters = nodes.filter(({ member }) => member.voter);
  const votes = masters.filter(({ id, isFailing }) => !isFailing && !unaware.includes(id)).length;
  const reason = `only ${votes} of the ${masters.length} masters are connected to ${partner.pod} and know it as a replica`;
  return votes > masters.length / 2 ? [] : [{ kind: 'temporary', reason }];
}

/** The master pauses its clients until the replica has applied every write, or for five seconds. */
async function checkLag(context: ClusterContext): Promise<HandoverObstacle[]> {
  const { master, partner } = context;
  const info = await master.send('INFO', 'replication');
  const endOffset = readInfoField(info, 'master_repl_offset');
  if (endOffset === undefined) return [explainReply(master, 'INFO', info)];
  const hasCaughtUp = await waitFor(context, CATCH_UP_MS, async () => {
    const own = await partner.sendOnce('INFO', 'replication');
    return (
      readInfoField(own, 'master_link_status') === 'up' &&
      Number(readInfoField(own, 'slave_repl_offset')) >= Number(endOffset)
    );
  });
  const reason = `the replica ${partner.pod} lags more than ${CATCH_UP_MS / 1_000} s behind ${master.pod}; check its load and its log`;
  return hasCaughtUp ? [] : [{ kind: 'temporary', reason }];
}

/**
 * A promoted replica of Redis does not know of its master's migrations, so the keys that have moved become unreadable.
 * Valkey 8 replicates them, but a failover during a migration has not been tested there.
 * Each node lists only its own side of a migration, and an interrupted resharding can leave just one side open.
 */
async function checkOpenSlots({
  master,
  voters,
  masterId,
}: ClusterContext): Promise<HandoverObstacle[]> {
  const answers = await askEach([...new Set([master, ...voters])], 'CLUSTER', 'NODES');
  return answers.flatMap(({ link, reply }): HandoverObstacle[] => {
    const self = findSelf(reply);
    if (self === undefined) return [explainReply(link, 'CLUSTER NODES', reply)];
    const slot = self.openSlots.find(
      (one) =>
        link === master ||
        ['>', '<'].some((arrow) => String(reply).includes(`[${one}-${arrow}-${masterId}]`)),
    );
    if (slot === undefined) return [];
    const reason = `slot ${slot} is migrating from or to ${master.pod}, and some of its keys can become unreadable; ${OPEN_SLOT_REMEDY}`;
    return [{ kind: 'servers', reason }];
  });
}
