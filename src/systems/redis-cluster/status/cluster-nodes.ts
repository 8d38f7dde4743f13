/** Parses `CLUSTER NODES`, and derives from it whether a node's hash slots have another copy. */

import type { ServerMember } from '../../../common/model/server-status.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import { countSyncedReplicas } from '../../shared/redis/status/replication.ts';
import { extractHost } from '../../shared/status/hosts.ts';

/** One line of `CLUSTER NODES`. */
export interface ClusterNode {
  readonly id: string;
  readonly masterId: string;
  readonly isFailing: boolean;
  /** True for a master without slots that has failed, which is how a failover leaves the old master. */
  readonly wasFailedOver: boolean;
  /** True if the node has `cluster-replica-no-failover yes`, so that it never promotes itself. */
  readonly isFailoverDisabled: boolean;
  /** The slots that are migrating from or to this node. Only the node's own line lists them. */
  readonly openSlots: readonly number[];
  readonly member: ServerMember;
}

/** Returns the ID of the master whose slots the node holds, or `-` if it holds none. */
export function getShardId({ id, masterId, member }: ClusterNode): string {
  return member.voter ? id : masterId;
}

export function listShardPeers(nodes: readonly ClusterNode[], self: ClusterNode): ClusterNode[] {
  const shardId = getShardId(self);
  return nodes.filter(
    (node) =>
      node !== self && shardId !== '-' && (node.id === shardId || node.masterId === shardId),
  );
}

/**
 * Returns a warning if stopping this Redis node would leave its hash slots without a working copy,
 * and null otherwise. A master that never had a replica gets no warning, because delaying its shutdown
 * would not make the shutdown safer.
 */
export function describeStopRisk(
  nodes: readonly ClusterNode[],
  replication: string,
): string | null {
  // `INFO replication` is checked too, because `CLUSTER NODES` shows a restarted replica as healthy
  // long before the replica has copied the master's data.
  const lacksSyncedReplica =
    replication.includes('role:master') && countSyncedReplicas(replication) === 0;
  const self = nodes.find(({ member }) => member.self);
  if (self === undefined) {
    return lacksSyncedReplica
      ? 'this master has no synced replica, and its list of nodes could not be read'
      : null;
  }
  const shardPeers = listShardPeers(nodes, self);
  // After a failover, the old master belongs to no shard until it returns as a replica. A master
  // without a replica may then be the node that took over from it.
  const isLastCopy =
    shardPeers.length === 0
      ? self.member.voter && nodes.some(({ wasFailedOver }) => wasFailedOver)
      : lacksSyncedReplica || shardPeers.every(({ isFailing }) => isFailing);
  return isLastCopy ? 'this node is the last working copy of its hash slots' : null;
}

/**
 * Returns true if every synced replica may be one that never promotes itself. The replicas are counted
 * instead of matched, because `INFO` and `CLUSTER NODES` can list them under different addresses.
 */
export function needsManualFailover(
  replicas: readonly ClusterNode[],
  replication: string,
): boolean {
  const working = replicas.filter(({ isFailing }) => !isFailing);
  const disabled = working.filter(({ isFailoverDisabled }) => isFailoverDisabled).length;
  return disabled > 0 && disabled >= Math.min(countSyncedReplicas(replication), working.length);
}

/** Parses `ID IP:PORT@BUS[,HOSTNAME] FLAGS MASTER PING PONG EPOCH LINK SLOT...`. */
export function parseNode(line: string): ClusterNode[] {
  const [id = '', endpoint = '', flagList = '', masterId = '', , , , link, ...slots] = line
    .trim()
    .split(' ');
  const flags = flagList.split(',');
  if (link === undefined || flags.includes('handshake')) return [];
  // In Redis Cluster, only masters that own a hash slot vote (`clusterUpdateState` in the Redis
  // source). A slot in brackets does not count, because it is still being migrated.
  const voter = flags.includes('master') && slots.some((slot) => !slot.startsWith('['));
  const self = flags.includes('myself');
  const [address = '', hostname] = endpoint.split(',');
  const hosts = [address.slice(0, address.lastIndexOf(':')), hostname].flatMap(
    (host) => extractHost(host) ?? [],
  );
  if (hosts.length === 0 && !voter && !self) return [];
  const isFailing = link !== 'connected' || flags.some((flag) => flag.startsWith('fail'));
  const wasFailedOver = isFailing && !voter && flags.includes('master');
  const isFailoverDisabled = flags.includes('nofailover');
  const openSlots = slots.flatMap((slot) => parseCount(/^\[(\d+)-[<>]-/.exec(slot)?.[1]) ?? []);
  return [
    {
      id,
      masterId,
      isFailing,
      wasFailedOver,
      isFailoverDisabled,
      openSlots,
      member: { hosts, voter, self },
    },
  ];
}
