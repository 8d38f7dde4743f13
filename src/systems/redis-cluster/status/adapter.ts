import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import {
  convertUnexpectedReplyToStatus,
  createStatusClient,
  type RedisCommandSender,
} from '../../shared/redis/status/adapter.ts';
import {
  describeUnreadReplication,
  parseReplication,
} from '../../shared/redis/status/replication.ts';
import type { RedisReply } from '../../shared/redis/status/resp.ts';
import {
  createErrorCounter,
  type ErrorCounter,
  findWriteRefusal,
  findWriteRisk,
  queryDataFolder,
  queryPersistence,
} from '../../shared/redis/status/writes.ts';
import {
  type ServerStatusAdapter,
  validateReportedMemberList,
} from '../../shared/status/adapter.ts';
import { toRequestError } from '../../shared/status/connection.ts';
import {
  type ClusterNode,
  describeStopRisk,
  getShardId,
  listShardPeers,
  needsManualFailover,
  parseNode,
} from './cluster-nodes.ts';

const SLOT_COUNT = 16_384;

/** A command whose reply was an error or was not understood, and the status that the reply implies. */
interface FailedCommand {
  readonly command: string;
  readonly status: ServerStatus;
}

/** Only a command that knows the pod's volumes has a use for the data folder, and such a command queries once. */
export function createRedisClusterAdapter(
  { isOneShot, clock } = { isOneShot: false, clock: () => performance.now() },
): ServerStatusAdapter {
  const client = createStatusClient(clock);
  const hasNewErrors = createErrorCounter(clock);
  return {
    async query(target) {
      const status = await client.query(target, (send) =>
        queryCluster(send, isOneShot, hasNewErrors),
      );
      return { status, srvr: null };
    },
    testNewConnection: client.testNewConnection,
    close: client.close,
  };
}

async function queryCluster(
  send: RedisCommandSender,
  readsDataFolder: boolean,
  hasNewErrors: ErrorCounter,
): Promise<ServerStatus> {
  const [info, replication, persistence] = await send([
    ['CLUSTER', 'INFO'],
    ['INFO', 'replication'],
    ['INFO', 'persistence'],
  ]);
  if (typeof info !== 'string' || !/^cluster_state:(?:ok|fail)$/m.test(info)) {
    return convertUnexpectedReplyToStatus('CLUSTER INFO', info);
  }
  // Valkey and Redis 8 answer `CLUSTER INFO` while they load their data, whereas older releases
  // reply with the error LOADING.
  if (typeof persistence === 'string' && /^loading:1$/m.test(persistence))
    return createServerStatus('not-serving', { reason: 'the server is loading its data set' });
  const nodeList = await queryNodes(send);
  const failures = [
    ...checkReply('INFO replication', replication, /^role:(?:master|slave)$/m),
    ...checkReply('INFO persistence', persistence, /^loading:0$/m),
    ...nodeList.failures,
  ];
  const outage = failures.find(({ status }) => status.state === 'not-serving');
  if (outage !== undefined) return outage.status;
  const replies = {
    nodes: nodeList.nodes,
    replication: typeof replication === 'string' ? replication : '',
    persistence,
  };
  const status = {
    ...deriveStatus(info, replies.nodes, replies.replication),
    ...(/^cluster_known_nodes:1$/m.test(info) && { isAlone: true }),
  };
  const failure = failures.find((one) => one.status.state === 'unauthorized') ?? failures[0];
  if (failure !== undefined) return { ...status, ...describeFailure(failure) };
  const shard = await queryShard(send, replies, readsDataFolder);
  const rejection = await findWriteRefusal(send, replies.replication, persistence, hasNewErrors);
  return { ...status, ...shard, ...(status.refusal === undefined && rejection) };
}

interface NodeReplies {
  readonly nodes: readonly ClusterNode[];
  readonly replication: string;
  readonly persistence: RedisReply | undefined;
}

/** Describes the node's part in its shard. `stopRisk` says whether the other copies work. */
async function queryShard(
  send: RedisCommandSender,
  { nodes, replication, persistence }: NodeReplies,
  readsDataFolder: boolean,
): Promise<Pick<ServerStatus, 'replication' | 'redundancy'>> {
  const self = nodes.find(({ member }) => member.self);
  const open = self?.openSlots.length ? { openSlots: self.openSlots } : {};
  if (self === undefined || getShardId(self) === '-')
    return {
      replication: { role: 'unassigned', problem: null, ...open },
      redundancy: 'replicated',
    };
  const peers = listShardPeers(nodes, self);
  const redundancy = peers.length > 0 ? 'replicated' : 'unreplicated';
  const group = /^\w{1,40}$/.exec(getShardId(self))?.[0];
  if (self.member.voter) {
    const details = {
      ...open,
      ...(needsManualFailover(peers, replication) && { needsManualFailover: true }),
      ...(await queryPersistence(send, persistence)),
      ...(readsDataFolder && (await queryDataFolder(send))),
    };
    return { replication: { role: 'primary', problem: null, group, ...details }, redundancy };
  }
  const link = parseReplication(replication);
  const problem = link?.problem ?? null;
  const others = peers.filter(({ member, isFailing }) => !member.voter && !isFailing);
  const risk = problem === null && (await findWriteRisk(send, replication, others.length));
  return { replication: { ...link, role: 'replica', problem, group, ...risk }, redundancy };
}

function checkReply(
  command: string,
  reply: RedisReply | undefined,
  expected: RegExp,
): FailedCommand[] {
  return typeof reply === 'string' && expected.test(reply)
    ? []
    : [{ command, status: convertUnexpectedReplyToStatus(command, reply) }];
}

/** `CLUSTER INFO` still decides the state if another command fails, but the risk of a stop is then unknown. */
function describeFailure({ command, status }: FailedCommand): Partial<ServerStatus> {
  const replication = describeUnreadReplication(status);
  const unreadStopRisk = `${status.reason}, so this node may be the last working copy of its hash slots`;
  if (status.state !== 'unauthorized') return { replication, unreadStopRisk };
  return {
    replication,
    unreadStopRisk: `${unreadStopRisk}; the user needs the ACL permissions +info and +cluster|nodes`,
    isPermissionMissing: true,
    deniedRequest: command,
  };
}

function deriveStatus(
  info: string,
  nodes: readonly ClusterNode[],
  replicationInfo: string,
): ServerStatus {
  const members = validateReportedMemberList(nodes.map(({ member }) => member));
  const slotProblem = describeSlotProblem(info);
  const stopRisk = describeStopRisk(nodes, replicationInfo);
  if (/^cluster_state:ok$/m.test(info)) {
    if (isCopyingFromMaster(nodes, replicationInfo)) {
      const reason = 'the replica has not copied the data of its master yet';
      return createServerStatus('not-serving', { members, stopRisk, reason });
    }
    // If `cluster-require-full-coverage` is off, Redis reports `ok` even though some hash slots are
    // unavailable, so those slots are reported as a warning.
    return createServerStatus('serving', {
      members,
      warning: slotProblem,
      ...(slotProblem !== null && { refusal: 'shard-unavailable' }),
      stopRisk,
    });
  }
  const cause = slotProblem ?? 'the node has not rejoined a majority of the masters';
  // A node that reaches no other node does not know of their failovers.
  const isIsolated = nodes.every(({ member, isFailing }) => member.self || isFailing);
  const masters = nodes.filter(({ member }) => member.voter);
  const hasMajority = 2 * masters.filter(({ isFailing }) => !isFailing).length > masters.length;
  return createServerStatus('not-serving', {
    members,
    stopRisk: isIsolated ? null : stopRisk,
    reason: `Redis reports cluster_state:fail because ${cause}`,
    ...(slotProblem !== null &&
      hasMajority && { warning: slotProblem, refusal: 'shard-unavailable' }),
  });
}

/**
 * Returns the cluster's nodes, and the failure if they could not be read. The command is sent
 * separately, because an oversized reply discards all replies of its pipeline.
 */
async function queryNodes(
  send: RedisCommandSender,
): Promise<{ nodes: readonly ClusterNode[]; failures: readonly FailedCommand[] }> {
  const command = 'CLUSTER NODES';
  const fail = (status: ServerStatus) => ({ nodes: [], failures: [{ command, status }] });
  try {
    const [reply] = await send([['CLUSTER', 'NODES']]);
    const nodes = typeof reply === 'string' ? reply.split('\n').flatMap(parseNode) : [];
    return nodes.some(({ member }) => member.self)
      ? { nodes, failures: [] }
      : fail(convertUnexpectedReplyToStatus(command, reply));
  } catch (error) {
    if (toRequestError(error).reason !== 'too-long') throw error;
    return fail(createServerStatus('unknown', { reason: `the reply to ${command} is too large` }));
  }
}

function describeSlotProblem(info: string): string | null {
  const assigned = parseCount(/^cluster_slots_assigned:(.*)/m.exec(info)?.[1]);
  if (assigned !== null && assigned < SLOT_COUNT)
    return `no master owns ${SLOT_COUNT - assigned} of the ${SLOT_COUNT} hash slots`;
  const failed = parseCount(/^cluster_slots_fail:(.*)/m.exec(info)?.[1]);
  return failed !== null && failed > 0
    ? `failed masters own ${failed} of the ${SLOT_COUNT} hash slots`
    : null;
}

/** Returns true for a replica whose master works, but whose replication link is not up. */
function isCopyingFromMaster(nodes: readonly ClusterNode[], replication: string): boolean {
  if (replication.includes('master_sync_in_progress:1')) return true;
  const masterId = nodes.find(({ member }) => member.self)?.masterId;
  return (
    replication.includes('master_link_status:down') &&
    nodes.some(({ id, isFailing }) => id === masterId && !isFailing)
  );
}
