import type { Observation } from '../../../common/model/observation.ts';
import {
  isReadable,
  MIN_TIMEOUTS,
  type TrackedServerStatus,
} from '../../../common/model/server-status.ts';
import type { Address } from '../../../common/model/socket.ts';
import type { ServerFault } from '../../../common/model/vocabulary.ts';
import { getConditionAge } from '../conditions.ts';
import { getAcceptQueueKey, isQueueStuck } from '../connections/queues.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { doesLeaderServeClients, findMemberByAddress } from '../members/resolve-members.ts';
import type { ListenerState, RoleAndQuorumMembership } from './in-quorum.ts';
import { isSyncingAccordingToLeader } from './lagging-voters.ts';
import { namesOnlyWrongPrimaries } from './watched-primaries.ts';

const STATUS_VALID_MS = 10_000;
/**
 * Commits count as stalled if the local server has had pending client requests for this long
 * without committing any transaction.
 */
const COMMIT_STALL_MS = 3_000;

/** Returns the local server's latest status, or null if it is not queried or the status is outdated. */
export function getFreshServerStatus({
  nowMs,
  queryResults: { server },
}: Observation): TrackedServerStatus | null {
  if (server === null) return null;
  // A failed request does not expire, because it decides nothing and is repeated only rarely.
  const hasFailed = server.status.state === 'unknown' || server.status.state === 'unauthorized';
  return hasFailed || nowMs - server.atMs <= STATUS_VALID_MS ? server : null;
}

/** Returns true if the server has answered a status request since the sidecar saw it start. */
export function hasServerAnswered({ observation, history }: QuorumEvaluationInput): boolean {
  const status = getFreshServerStatus(observation)?.status;
  return (
    history.flags.has('server-answered') || isReadable(status) || status?.state === 'unauthorized'
  );
}

/** Returns true if the server may be hung or stalled, and only further responses can tell. */
export function isServerFaultUnconfirmed({
  status,
  consecutive,
  stalledMs,
}: TrackedServerStatus): boolean {
  if (status.state === 'unresponsive') return consecutive < MIN_TIMEOUTS;
  if (consecutive === 1) return (status.commits?.pending ?? 0) > 0;
  return stalledMs > 0 && stalledMs < COMMIT_STALL_MS;
}

/**
 * Returns the IP addresses of the current leader according to the local server's status response.
 */
export function listReportedLeaderAddresses(observation: Observation): readonly Address[] {
  const leader = getFreshServerStatus(observation)?.status.leader ?? null;
  return leader === null ? [] : (observation.names.get(leader)?.addresses ?? [leader]);
}

/** Returns whether the local server reports that it is the serving leader, or null if its status does not tell. */
export function isLeaderByServerStatus({
  observation,
  sockets,
  members,
}: QuorumEvaluationInput): boolean | null {
  const status = getFreshServerStatus(observation)?.status;
  if (status?.state !== 'serving') return status?.state === 'not-serving' ? false : null;
  if (status.role !== null) return status.role === 'leader' || status.role === 'standalone';
  const addresses = listReportedLeaderAddresses(observation);
  if (addresses.some((address) => sockets.podAddresses.includes(address))) return true;
  return (
    addresses.flatMap((address) => findMemberByAddress(members, address) ?? [])[0]?.self ?? null
  );
}

/** The kernel keeps the connections of a hung server open, but nobody accepts new ones. */
export function hasStuckAcceptQueue({ sockets, history }: QuorumEvaluationInput): boolean {
  return sockets.listeners.some(({ port }) => isQueueStuck(history, getAcceptQueueKey(port)));
}

/**
 * Returns true if a queue has not shrunk since the sidecar first saw the server. A new sidecar cannot
 * know how long that has lasted, so the server may be hung although no queue counts as stuck yet.
 */
export function mayHaveHungBeforeFirstScan({ history }: QuorumEvaluationInput): boolean {
  const firstSeenMs = getConditionAge(history, 'server-running').sinceMs;
  return [...history.queues].some(
    ([name, { sinceMs }]) => sinceMs <= firstSeenMs && !isQueueStuck(history, name),
  );
}

/**
 * Detects a fault of the local server, such as a hang, a closed port or stalled commits, which can
 * exist even if its connections form a quorum. A status response that is unavailable or cannot be
 * parsed is not a fault by itself.
 */
export function detectServerFault(
  input: QuorumEvaluationInput,
  result: RoleAndQuorumMembership,
  servingPorts: ListenerState,
): ServerFault | null {
  const { observation, settings, history } = input;
  if (result.role === 'absent') return 'not-running';
  if (servingPorts === 'closed') return 'port-closed';
  const server = getFreshServerStatus(observation);
  const state = server?.status.state;
  if (state === 'unresponsive' && (server?.consecutive ?? 0) >= MIN_TIMEOUTS) return 'hung';
  if (server?.status.isAwaitingPeer && hasStuckAcceptQueue(input)) return 'hung';
  if (history.isServerHung && result.inQuorum.kind === 'out') return 'hung';
  if (
    settings.profile.quorum.kind === 'star' &&
    result.inQuorum.kind === 'in' &&
    isLeaderByServerStatus(input) !== true &&
    isSyncingAccordingToLeader(input)
  )
    return 'syncing';
  if (state === 'serving' && namesOnlyWrongPrimaries(input)) return 'wrong-primary';
  if (state === 'serving')
    return (server?.stalledMs ?? 0) >= COMMIT_STALL_MS ? 'commits-stalled' : null;
  if (
    result.role === 'learner' &&
    result.inQuorum.kind === 'in' &&
    settings.profile.quorum.kind === 'hub'
  ) {
    return state === 'not-serving' ||
      (result.leader !== null && history.syncingLinks.has(result.leader))
      ? 'syncing'
      : null;
  }
  // Do not treat "not serving" as a fault on a leader that is configured not to serve clients,
  // because it always reports that status.
  const refusesByDesign = result.role === 'leader' && !doesLeaderServeClients(settings);
  return state === 'not-serving' && !refusesByDesign ? 'not-serving' : null;
}
