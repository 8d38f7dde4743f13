/** Decides whether the local server is the one that takes the clients' writes. */
import type { MemberReport } from '../../../common/model/evidence.ts';
import type { SharedQuorumFields } from '../../../common/model/member-report.ts';
import { holdsShards, listOptionalDataPorts } from '../../../common/model/profile.ts';
import { isStoppedByLostShard, type ServerStatus } from '../../../common/model/server-status.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import type { QuorumStatus } from './quorum-status.ts';
import { areRivalWriters, readWriterClaim } from './rival-writers.ts';
import { getFreshServerStatus, isLeaderByServerStatus } from './server-faults.ts';

/** A member that is cut off does not speak for the ensemble, because the others may have replaced it. */
export function isCutOff(
  input: QuorumEvaluationInput,
  { inQuorumByLinks, isolation, fault }: QuorumStatus,
): boolean {
  if (inQuorumByLinks.kind !== 'out' && isolation.kind !== 'isolated') return false;
  const status = getFreshServerStatus(input.observation)?.status;
  if (isStoppedByLostShard(status)) return false;
  const replication = status?.replication;
  const hasVoterFailed = fault === 'not-running' || fault === 'port-closed' || fault === 'hung';
  if (!hasVoterFailed || replication === undefined) return true;
  // The connections of a failed voter say nothing about the data server beside it, but the replicas do.
  const isFollowed = replication.role === 'primary' && replication.problem === null;
  return !isFollowed && !areAllPeersReplicas(input);
}

/** Returns true if no other member takes the writes of this member's ensemble or shard. */
export function isOnlyWriter(input: QuorumEvaluationInput, { role, fault }: QuorumStatus): boolean {
  const status = getFreshServerStatus(input.observation)?.status;
  const dataRole = status?.replication?.role ?? 'unknown';
  if (dataRole === 'replica' || dataRole === 'unassigned') return false;
  if (holdsShards(input.settings.profile.quorum))
    return dataRole === 'primary' || isListedAsShardPrimary(input, status);
  if (status?.replication === undefined)
    return role === 'leader' || role === 'standalone' || isLeaderByServerStatus(input) === true;
  if (fault === 'wrong-primary') return false;
  if (dataRole === 'unknown') return areAllPeersReplicas(input) || isNamedByAddress(input, status);
  // A former primary keeps its role until it has loaded its data and the voters have demoted it.
  return status.replication.isNamedPrimary ?? !hasSuccessor(input, status);
}

function listPeerReports({ observation }: QuorumEvaluationInput): MemberReport[] {
  const responses = [...(observation.queryResults.peers?.answer.answers.values() ?? [])];
  return responses.flatMap((one) => (one.kind === 'answered' ? one.report : []));
}

function areAllPeersReplicas(input: QuorumEvaluationInput): boolean {
  const replicas = listPeerReports(input).filter(
    ({ dataServer }) => dataServer?.role === 'replica',
  );
  return (
    replicas.length > 0 &&
    replicas.length === input.observation.queryResults.peers?.answer.answers.size
  );
}

function hasSuccessor(input: QuorumEvaluationInput, status: ServerStatus): boolean {
  const claim = readWriterClaim({ ...status, refusal: undefined });
  return listPeerReports(input).some((peer) => areRivalWriters(claim, peer));
}

/** Lists the names and addresses by which other servers and sidecars may know this member. */
function listOwnHosts({ members, sockets }: QuorumEvaluationInput): string[] {
  return [...members.flatMap(({ self, name }) => (self ? name : [])), ...sockets.podAddresses];
}

function isNamedByAddress(input: QuorumEvaluationInput, { failover }: ServerStatus): boolean {
  const ports = listOptionalDataPorts(input.settings.profile);
  const own = listOwnHosts(input).flatMap((host) => ports.map((port) => `${host}:${port}`));
  return failover?.primaries?.some(({ address }) => own.includes(address)) === true;
}

/** If a server no longer states its role, the lists of the working peers or its own last list show it. */
function isListedAsShardPrimary(
  input: QuorumEvaluationInput,
  status: ServerStatus | undefined,
): boolean {
  const peers = listPeerReports(input).filter(
    ({ votersStated, evidence }) => votersStated && evidence === 'server',
  );
  const own = listOwnHosts(input);
  if (peers.length > 0)
    return peers.every(({ voters }) => voters?.some((name) => own.includes(name)));
  return status?.members?.some(({ self, voter }) => self && voter) ?? input.size === 1;
}

/** `--ensemble-size 1` declares that the server shares no data with the other pods. */
function isIndependent({ configuredEnsemble, size }: QuorumEvaluationInput): boolean {
  return configuredEnsemble.kind === 'size' && configuredEnsemble.voters === 1 && size === 1;
}

/**
 * States whose writes the server accepts, so that a second member with the same claim means a split
 * brain. A system with shards has several writers by design.
 */
export function describeLocalWriter(
  input: QuorumEvaluationInput,
  quorumStatus: QuorumStatus,
): Pick<SharedQuorumFields, 'primary' | 'primaryOf'> {
  const { quorum } = input.settings.profile;
  if (quorum.kind === 'none' || holdsShards(quorum) || isIndependent(input)) return {};
  const status = getFreshServerStatus(input.observation)?.status;
  const claim = readWriterClaim(status);
  const { primaryOf } = claim;
  if (primaryOf === undefined) {
    const isElected =
      status?.replication === undefined &&
      quorumStatus.inQuorum.kind === 'in' &&
      isOnlyWriter(input, quorumStatus);
    return claim.primary || isElected ? { primary: true } : {};
  }
  // The alert counts `primary` across the ensemble, so the writers of different groups must not set it.
  const groups = listPeerReports(input).flatMap((peer) => peer.primaryOf ?? []);
  const isCounted = groups.length === 0 ? claim.primary : groups.includes(primaryOf);
  return { ...(isCounted && { primary: true }), primaryOf };
}
