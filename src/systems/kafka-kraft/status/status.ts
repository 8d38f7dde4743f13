import {
  createServerStatus,
  type ServerMember,
  type ServerStatus,
} from '../../../common/model/server-status.ts';
import { isLoopback } from '../../../common/model/socket.ts';
import { MAX_SERVER_MEMBERS } from '../../../common/model/vocabulary.ts';
import type {
  ClusterDescription,
  Controller,
  FinalizedFeatures,
  QuorumDescription,
  VoterProgress,
} from './protocol.ts';

const NOT_LEADER_OR_FOLLOWER = 6;
const CLUSTER_AUTHORIZATION_FAILED = 31;

/**
 * A voter lags if it lacks committed records and has not had the whole log for this long. A healthy
 * follower fetches at least twice a second.
 */
const MAX_LAG_MS = 5_000;

/**
 * A new leader does not know when a voter last had the whole log. Until it has led for `MAX_LAG_MS`,
 * only a voter that lacks more than this many records lags.
 */
const MAX_LAG_RECORDS = 100;

/** The level of 3.7-IV0, with which controllers began to register (`MetadataVersion.java`). */
const MIN_METADATA_VERSION = 15;

/**
 * Returns the status of a controller that would reject DescribeCluster, or null if it accepts that
 * request (`ControllerApis.handleDescribeCluster`).
 */
export function deriveStatusFromFeatures({
  epoch,
  metadataVersion,
}: FinalizedFeatures): ServerStatus | null {
  // A controller loads the metadata only after it has caught up with a leader (`MetadataLoader`).
  if (epoch < 0) {
    return createServerStatus('not-serving', {
      reason: 'the controller has not loaded the cluster metadata since it started',
    });
  }
  if (metadataVersion !== null && metadataVersion >= MIN_METADATA_VERSION) return null;
  return createServerStatus('unknown', {
    reason: 'a controller reports its status only if metadata.version is 3.7 or later',
    unsupportedRemedy:
      'Raise metadata.version with kafka-features.sh upgrade once all nodes run the new release and you no longer need to roll back, because Kafka may not be able to lower it again.',
  });
}

export function convertErrorCodeToStatus(request: string, errorCode: number): ServerStatus {
  return errorCode === CLUSTER_AUTHORIZATION_FAILED
    ? createServerStatus('unauthorized', { reason: `the server's ACLs deny ${request}` })
    : createServerStatus('unknown', {
        reason: `the server rejected ${request} with error code ${errorCode}`,
      });
}

/**
 * Derives a controller's status from its responses. `epochAgeMs` is how long the controller has been
 * seen in its current epoch.
 */
export function deriveControllerStatus(
  cluster: ClusterDescription,
  quorum: QuorumDescription,
  epochAgeMs: number,
): ServerStatus {
  const { clusterId } = cluster;
  // Only the leader answers DescribeQuorum without an error.
  if (quorum.errorCode === 0) {
    const findHost = (id: number): string | null =>
      findUniqueHost(quorum.controllers, id) ?? findUniqueHost(cluster.controllers, id);
    const members = listMembers(cluster, quorum);
    return createServerStatus('serving', {
      role: 'leader',
      leader: findHost(quorum.leaderId),
      clusterId,
      ...(members && { members, isMemberListLeaderOnly: true }),
      laggingVoters: listLaggingVoters(quorum, epochAgeMs)
        .slice(0, MAX_SERVER_MEMBERS)
        .flatMap(({ id }) => findHost(id) ?? []),
    });
  }
  if (quorum.errorCode !== NOT_LEADER_OR_FOLLOWER)
    return convertErrorCodeToStatus('DescribeQuorum', quorum.errorCode);
  if (cluster.leaderId >= 0) {
    const leader = findUniqueHost(cluster.controllers, cluster.leaderId);
    return createServerStatus('serving', { role: 'follower', leader, clusterId });
  }
  // Kafka names only a leader that has registered, so an empty list does not prove that there is none.
  return cluster.controllers.length === 0
    ? createServerStatus('unknown', { reason: 'no controller has registered yet' })
    : createServerStatus('not-serving', { reason: 'the controller has no leader', clusterId });
}

/**
 * Lists the voters and the controllers that only observe. Returns null if a voter has no host that
 * identifies it, because a list without that voter would give a wrong majority.
 */
function listMembers(
  cluster: ClusterDescription,
  quorum: QuorumDescription,
): ServerMember[] | null {
  const voterIds = new Set(quorum.voters.map(({ id }) => id));
  const size = voterIds.size + cluster.controllers.length;
  if (!voterIds.has(quorum.leaderId) || size > MAX_SERVER_MEMBERS) return null;
  // A registration outlives its controller, and brokers observe too. A controller without a vote is
  // therefore a member only if it has registered and fetches the log.
  const fetchingIds = new Set(quorum.observerIds);
  const registered = cluster.controllers.filter(
    ({ id }) => voterIds.has(id) || fetchingIds.has(id),
  );
  const members = [...new Set([...voterIds, ...registered.map(({ id }) => id)])].map((id) => {
    const endpoint = findUniqueHost(quorum.controllers, id);
    const otherVoters = quorum.controllers.filter((other) => other.id !== id);
    const registration = findUniqueHost([...registered, ...otherVoters], id);
    const hosts = [...new Set([endpoint, registration])].filter((host) => host !== null);
    return { hosts, voter: voterIds.has(id), self: id === quorum.leaderId };
  });
  return members.some(({ hosts, voter }) => voter && hosts.length === 0)
    ? null
    : members.filter(({ hosts }) => hosts.length > 0);
}

/**
 * Lists the voters that are behind the leader. The list includes voters that are down, so that they
 * do not count as votes between their return and the next status request.
 */
function listLaggingVoters(
  { leaderId, highWatermark, voters }: QuorumDescription,
  epochAgeMs: number,
): VoterProgress[] {
  const leader = voters.find(({ id }) => id === leaderId);
  if (leader === undefined) return [];
  const requiredOffset = highWatermark < 0 ? leader.logEndOffset : highWatermark;
  return voters.filter(({ logEndOffset, caughtUpAtMs }) => {
    if (logEndOffset >= requiredOffset) return false;
    // The leader's own entry holds its current time, so the probe's clock plays no part.
    if (caughtUpAtMs >= 0) return leader.caughtUpAtMs - caughtUpAtMs > MAX_LAG_MS;
    const isFarBehind = logEndOffset >= 0 && requiredOffset - logEndOffset > MAX_LAG_RECORDS;
    return isFarBehind || epochAgeMs > MAX_LAG_MS;
  });
}

/**
 * Returns a controller's host, or null if the host does not identify it. A controller without an
 * advertised listener can register `localhost` or the name of a shared machine.
 */
function findUniqueHost(controllers: readonly Controller[], id: number): string | null {
  const host = controllers.find((controller) => controller.id === id)?.host ?? null;
  if (host === null || host === 'localhost' || isLoopback(host)) return null;
  return controllers.some((other) => other.id !== id && other.host === host) ? null : host;
}
