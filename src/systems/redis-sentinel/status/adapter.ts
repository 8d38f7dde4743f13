import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import { parseCount } from '../../../common/util/pure/numbers.ts';
import {
  convertUnexpectedReplyToStatus,
  createStatusClient,
  type RedisCommandSender,
} from '../../shared/redis/status/adapter.ts';
import { describeUnreadReplication } from '../../shared/redis/status/replication.ts';
import { getRedisErrorCode, type RedisReply } from '../../shared/redis/status/resp.ts';
import { createErrorCounter } from '../../shared/redis/status/writes.ts';
import type { ServerStatusAdapter } from '../../shared/status/adapter.ts';
import { createMasterIdentifier } from './master-identity.ts';
import {
  describeFailover,
  formatMasterName,
  type MonitoredMaster,
  parseMasters,
} from './monitored-masters.ts';
import { queryMonitoredServer, type ReplicaCounter } from './monitored-server.ts';
import { createReplicaSurvey, type FailoverRisks } from './sentinel-replicas.ts';

/** The results of a sentinel's query that the query of its Redis server needs. */
interface SentinelKnowledge {
  masters: readonly MonitoredMaster[] | null;
  countReplicas: ReplicaCounter | null;
  group?: string;
}

/**
 * Creates an adapter that also asks the Redis server in the same pod. A sentinel's own view of a replica
 * is up to ten seconds old, and its announced address does not always show which pod it belongs to.
 */
export function createSentinelAdapter(
  { clock } = { clock: () => performance.now() },
): ServerStatusAdapter {
  const sentinel = createStatusClient(clock);
  const redis = createStatusClient(clock);
  const hasNewErrors = createErrorCounter(clock);
  const identifyMaster = createMasterIdentifier();
  const survey = createReplicaSurvey(clock);
  return {
    async query(target) {
      const { dataServer } = target;
      const known: SentinelKnowledge = { masters: null, countReplicas: null };
      const status = await sentinel.query(target, async (send) => {
        const [list, info] = await send([
          ['SENTINEL', 'MASTERS'],
          ['INFO', 'sentinel'],
        ]);
        const masters = parseMasters(list);
        if (masters === null) return convertUnexpectedReplyToStatus('SENTINEL MASTERS', list);
        known.masters = masters;
        const [master, second] = masters;
        if (dataServer !== undefined && master !== undefined && second === undefined) {
          const counts = await survey.count(send, master);
          known.countReplicas = async () => [counts];
          if (/^[!-~]{1,128}$/.test(master.name)) known.group = master.name;
        }
        const risks = await survey.listRisks(send, masters);
        const quorum = await queryQuorum(send, masters, info, risks);
        // With several masters, the replicas are counted later, after the Redis server has named its master.
        // That needs this connection, which the client closes if the sentinel has denied a request.
        if (quorum.state !== 'unauthorized')
          known.countReplicas ??= (address) => survey.countByAddress(send, masters, address);
        return quorum;
      });
      if (dataServer === undefined) return { status, srvr: null };
      // Redis can be a working master although its sentinel has failed, so it is asked in any case.
      const { masters, countReplicas, ...group } = known;
      const data = await redis.query({ ...target, ...dataServer }, async (send) => {
        const server = await queryMonitoredServer(send, countReplicas, hasNewErrors);
        const identity = await identifyMaster(send, server, masters);
        return {
          ...server,
          replication: server.replication && { ...server.replication, ...identity },
        };
      });
      const replication = { ...(data.replication ?? describeUnreadReplication(data)), ...group };
      const { unreadStopRisk, isPermissionMissing } = data;
      return {
        status: {
          ...(unreadStopRisk !== undefined && { unreadStopRisk }),
          ...(isPermissionMissing && { isPermissionMissing }),
          ...status,
          warning: data.warning ?? status.warning,
          ...(data.refusal && { refusal: data.refusal }),
          replication,
        },
        srvr: null,
      };
    },
    async testNewConnection(target, { status: latest }) {
      const role = latest.replication?.role ?? 'unknown';
      const [own, data = null] = await Promise.all([
        sentinel.testNewConnection(target),
        target.dataServer && redis.testNewConnection({ ...target, ...target.dataServer }),
      ]);
      // A master's refusal blocks writes by itself, whereas clients can ask any sentinel for the master.
      if (own === null || (data !== null && role !== 'replica')) return data;
      return { code: 'member-refuses-connections', reason: `${own.reason} on the sentinel port` };
    },
    close() {
      sentinel.close();
      redis.close();
    },
  };
}

async function queryQuorum(
  send: RedisCommandSender,
  masters: readonly MonitoredMaster[],
  info: RedisReply | undefined,
  risks: FailoverRisks,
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
  const incomplete = masters.flatMap(({ knownSentinels }, index) =>
    (usable[index] ?? 0) < knownSentinels ? knownSentinels : [],
  );
  const failover = {
    ...describeFailover(masters),
    ...risks,
    ...(incomplete.length > 0 && { knownVoters: Math.max(...incomplete) }),
  };
  const knownMembers = Math.max(...masters.map(({ knownSentinels }) => knownSentinels));
  const known = { knownMembers, ...(knownMembers === 1 && { isAlone: true }) };
  if (usable.every((count) => count === null))
    return createServerStatus('not-serving', { reason: problem, failover, ...known });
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
    ...known,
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

function parseUsableCount(reply: RedisReply): number | null {
  return typeof reply === 'string' ? parseCount(/^OK (\S+) usable/.exec(reply)?.[1]) : null;
}

function describeRequirement({ name, knownSentinels, requiredSentinels }: MonitoredMaster): string {
  return `a failover of ${formatMasterName(name)} needs ${requiredSentinels} of the ${knownSentinels} known sentinels`;
}
