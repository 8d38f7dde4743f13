import { hasConditionLasted } from '../conditions.ts';
import type { HeartbeatsByPeer } from '../connections/heartbeat.ts';
import { groupPortSocketsByPeer } from '../connections/peer-connections.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { getFreshServerStatus } from './server-faults.ts';

/** A follower's report counts only after this time, because it may still describe the previous leader. */
const MIN_LEADING_MS = 3_000;

/**
 * Returns true if the local leader is configured not to serve clients, although no setting of the
 * sidecar says so. Such a leader has the same status as one that is still syncing its followers.
 * However, followers answer heartbeats and become ready only after the leader has finished that.
 */
export function isDedicatedLeader(
  input: QuorumEvaluationInput,
  heartbeats: HeartbeatsByPeer,
): boolean {
  const { settings, observation, sockets, members, history } = input;
  const { profile, ensemble, leaderServes } = settings;
  const stated = leaderServes ?? (ensemble.kind === 'members' ? ensemble.leaderServes : undefined);
  if (stated !== undefined || profile.quorum.kind !== 'hub') return false;
  if (getFreshServerStatus(observation)?.status.state !== 'not-serving') return false;
  if (!hasConditionLasted(history, 'in-quorum leader', MIN_LEADING_MS)) return false;
  if ([...heartbeats.values()].some(({ steadySinceMs }) => steadySinceMs === null)) return true;
  const connected = groupPortSocketsByPeer(sockets, profile.quorum.port);
  return members.some(({ name, addresses }) => {
    const response = observation.queryResults.peers?.answer.answers.get(name);
    if (response?.kind !== 'answered') return false;
    const { role, inQuorum, ready } = response.report;
    const isConnected = addresses.some((address) => connected.has(address));
    return isConnected && role === 'learner' && inQuorum === true && ready === true;
  });
}
