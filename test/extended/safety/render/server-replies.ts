/** Derives what a server says about itself. Like a real server, it notices silent faults late. */
import { findMaster, hasTimedOut } from '../world/advance.ts';
import {
  findUnreadableEvidence,
  hasFault,
  type Member,
  type Ports,
  type VoterList,
  type World,
} from '../world/model.ts';
import {
  areCompatible,
  isQuorum,
  isSynced,
  listSessionMembers,
  speaksProtocol,
} from '../world/reach.ts';
import type { NodeReplies } from './cassandra-wire.ts';
import type { ControllerReplies } from './kafka-wire.ts';
import { listListeners } from './sockets.ts';
import { describeZooKeeper, type ZooKeeperReplies } from './zookeeper-replies.ts';

export type ServerReplies =
  | { readonly protocol: 'refused' | 'silent' | 'closed' | 'garbage' }
  | ZooKeeperReplies
  | NodeReplies
  | ControllerReplies
  /** The response bodies by path, or null if the server rejects the login. */
  | { readonly protocol: 'http'; readonly bodies: Readonly<Record<string, string>> | null }
  /** The replies by command, or null if the server rejects the login. */
  | {
      readonly protocol: 'redis';
      readonly replies: Readonly<Record<string, string>> | null;
      readonly onFailover?: () => void;
    };

/** A release without a status request rejects that request on its client port. */
export function getStatusPort({ system, ports }: World, { server }: Member): number {
  if (system.statusPort === 'peer') return system.peerPort + (server?.ports ?? ports).peerOffset;
  return typeof system.statusPort === 'number'
    ? system.statusPort
    : (server?.ports ?? ports).client;
}

export function describeServer(world: World, member: Member, port: number): ServerReplies {
  const isListening = listListeners(world, member).some(({ local }) => local.port === port);
  if (!isListening || port !== getStatusPort(world, member)) return { protocol: 'refused' };
  if (hasFault(world, 'hang', member) || hasFault(world, 'status-silent', member))
    return { protocol: 'silent' };
  const failure = findUnreadableEvidence(world, 'status', member);
  if (failure !== null)
    return failure === 'rejected' ? describeRejection(world, member) : { protocol: failure };
  switch (world.system.name) {
    case 'cassandra':
      return describeCassandra(world, member, false);
    case 'etcd':
      return describeEtcd(world, member);
    case 'kafka-kraft':
      return describeKafka(world, member);
    case 'redis-cluster':
      return describeRedis(world, member);
    case 'nifi': {
      const state = speaksProtocol(member) && isSynced(member) ? 'CONNECTED' : 'CONNECTING';
      return { protocol: 'http', bodies: { '/health/cluster': `Cluster Status: ${state}` } };
    }
    default:
      return describeZooKeeperRole(world, member);
  }
}

/** Returns the role in which the server believes that it serves, or null if it does not serve. */
function findServingRole(world: World, member: Member): string | null {
  const { leader } = world;
  if (member.server?.revision.defect === 'standalone') return 'standalone';
  if (!leader?.server || member.server === null) return null;
  const synced = listSessionMembers(world).filter(isSynced);
  if (!synced.includes(member) || !isQuorum(leader.server.revision.list, synced)) return null;
  if (member === leader) return 'leader';
  return member.server.revision.list.observers.includes(member.id) ? 'observer' : 'follower';
}

function describeZooKeeperRole(world: World, member: Member): ServerReplies {
  const { server } = member;
  const role = findServingRole(world, member);
  if (server === null || role === null || (role === 'leader' && !world.doesLeaderServe))
    return describeZooKeeper(world, member, null, '');
  const lines = formatServerLines(world, server.revision.list, server.ports);
  const configNode = role === 'standalone' ? '' : [...lines, 'version=0'].join('\n');
  return describeZooKeeper(world, member, role, configNode);
}

function describeCassandra(world: World, member: Member, rejectsLogin: boolean): ServerReplies {
  const gossip = world.system.statusPort === null ? null : (member.server?.gossip ?? null);
  return { protocol: 'cassandra', ownAddress: member.address, gossip, rejectsLogin };
}

/** Describes how the server rejects a client without valid credentials. */
function describeRejection(world: World, member: Member): ServerReplies {
  switch (world.system.name) {
    case 'cassandra':
      return describeCassandra(world, member, true);
    case 'kafka-kraft':
      return { ...describeKafka(world, member), requiresSasl: true };
    case 'redis-cluster':
      return { protocol: 'redis', replies: null };
    case 'etcd':
    case 'nifi':
      return { protocol: 'http', bodies: null };
    default:
      return describeZooKeeper(world, member, null, '');
  }
}

/** Formats the `server.N`, `group.N` and `weight.N` lines of a ZooKeeper configuration. */
export function formatServerLines(world: World, list: VoterList, { peerOffset }: Ports): string[] {
  const ports = `${world.system.peerPort + peerOffset}:${(world.system.electionPort ?? 0) + peerOffset}`;
  const servers = listMembersOf(world, list).map(
    ({ id, host }) =>
      `server.${id + 1}=${host}:${ports}:${list.voters.includes(id) ? 'participant' : 'observer'}`,
  );
  const groups = (list.groups ?? []).flatMap((group, index) => [
    `group.${index + 1}=${[...group.keys()].map((id) => id + 1).join(':')}`,
    ...[...group].map(([id, weight]) => `weight.${id + 1}=${weight}`),
  ]);
  return [...servers, ...groups];
}

export function listMembersOf({ members }: World, { voters, observers }: VoterList): Member[] {
  return members.filter(({ id }) => voters.includes(id) || observers.includes(id));
}

/** A controller names its leader even while it catches up. Only the leader knows who is behind. */
function describeKafka(world: World, member: Member): ControllerReplies {
  const { leader } = world;
  const inSession = listSessionMembers(world);
  const voters = (leader?.server?.revision.list.voters ?? []).map((id) => ({
    id,
    isCaughtUp: inSession.some((one) => one.id === id && isSynced(one)),
  }));
  return {
    protocol: 'kafka',
    requiresSasl: false,
    hosts: world.members.map(({ host }) => host),
    leaderId: leader !== null && inSession.includes(member) ? leader.id : -1,
    voters: member === leader ? voters : null,
  };
}

function describeEtcd(world: World, member: Member): ServerReplies {
  const role = findServingRole(world, member);
  const { observers } = world.template.list;
  const formatId = ({ id }: Member): string => String(1_000 + id);
  const status = {
    header: { cluster_id: '7', member_id: formatId(member) },
    ...(world.leader && { leader: formatId(world.leader) }),
    ...(role === 'observer' && { isLearner: true }),
  };
  const members = world.members.map((one) => ({
    ID: formatId(one),
    name: one.name,
    peerURLs: [`http://${one.host}:${world.system.peerPort}`],
    ...(observers.includes(one.id) && { isLearner: true }),
  }));
  return {
    protocol: 'http',
    bodies: {
      '/health': JSON.stringify({ health: String(role !== null) }),
      '/v3/maintenance/status': JSON.stringify(status),
      '/v3/cluster/member/list': JSON.stringify({ members }),
    },
  };
}

const SLOT_RANGES = ['0-5460', '5461-10922', '10923-16383'];

function describeRedis(world: World, member: Member): ServerReplies {
  const hasFailed = (other: Member): boolean =>
    other !== member && hasTimedOut(world, member, other);
  const isConnected = (other: Member): boolean =>
    other === member || (areCompatible(member, other) && !hasFailed(other));
  const formatId = ({ id }: Member): string => String(id + 1).repeat(40);
  const nodes = world.members.map((node) => {
    // A master that was replaced in a failover is listed as a master without slots until it
    // returns. The first three nodes started as masters.
    const isListedAsMaster = node.isMaster || (node.id < SLOT_RANGES.length && hasFailed(node));
    const master = findMaster(world, node);
    const flags = [
      node === member && 'myself',
      isListedAsMaster ? 'master' : 'slave',
      hasFailed(node) && 'fail',
    ];
    return [
      formatId(node),
      `${node.address}:${world.system.clientPort}@${world.system.peerPort}`,
      flags.filter(Boolean).join(','),
      isListedAsMaster || master === undefined ? '-' : formatId(master),
      '0 0 1',
      isConnected(node) ? 'connected' : 'disconnected',
      ...(node.isMaster ? [SLOT_RANGES[node.shard]] : []),
      ...(node === member && node.isMaster && node.shard === world.migratingShard
        ? [`[7->-${'f'.repeat(40)}]`]
        : []),
    ].join(' ');
  });
  const failedMasters = world.members.filter((node) => node.isMaster && hasFailed(node)).length;
  const shardPeers = world.members.filter(
    (node) => node !== member && node.shard === member.shard && isConnected(node),
  );
  const replication = member.isMaster
    ? [
        'role:master',
        'master_repl_offset:1',
        `connected_slaves:${shardPeers.length}`,
        ...shardPeers.map(
          (node, index) =>
            `slave${index}:ip=${node.address},port=${world.system.clientPort},state=${isSynced(node) ? 'online' : 'wait_bgsave'},offset=1,lag=0`,
        ),
      ]
    : [
        'role:slave',
        `slave_repl_offset:${isSynced(member) ? 1 : 0}`,
        `master_link_status:${isSynced(member) && shardPeers.length > 0 ? 'up' : 'down'}`,
        `master_sync_in_progress:${isSynced(member) ? 0 : 1}`,
      ];
  return {
    protocol: 'redis',
    replies: {
      'CLUSTER INFO': `cluster_state:${failedMasters === 0 ? 'ok' : 'fail'}\r\ncluster_slots_assigned:16384\r\ncluster_slots_fail:${failedMasters * 5_461}\r\n`,
      'CLUSTER NODES': `${nodes.join('\n')}\n`,
      'INFO PERSISTENCE': `# Persistence\r\nloading:0\r\naof_enabled:${world.isInMemory ? 0 : 1}\r\n`,
      'INFO REPLICATION': `# Replication\r\n${replication.join('\r\n')}\r\n`,
    },
  };
}
