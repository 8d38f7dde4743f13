/** Detects connection attempts that fail at once. They leave no socket, so only the kernel's counter shows them. */
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { isConnectionSeenInTwoScans } from '../../quorum/connections/peer-connections.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { FindingWithoutSeverity } from './finding.ts';
import { getEndOfElectionGraceMs, hasOutageExceededGracePeriod } from './grace-period.ts';
import { formatFilteredPorts } from './mesh/remedies.ts';
import { explainMesh } from './quorum-causes/mesh.ts';

/** A server without a quorum may retry each peer only once a minute, and the sidecar keeps two minutes of the counter's values. */
const MIN_FAILED_ATTEMPTS = 2;

/**
 * The counter covers every connection of the pod. The finding therefore needs a member that has no quorum, and
 * no current or recent peer connection that would show another cause.
 */
export function detectRefusedAttempts(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, observation, counterSamples, peerTable, peerEndings, history } = evaluation;
  if (quorumStatus.role !== 'looking' && quorumStatus.role !== 'member') return null;
  if (quorumStatus.inQuorumByLinks.kind !== 'out' || !hasOutageExceededGracePeriod(evaluation))
    return null;
  if (peerTable.links.some((link) => isConnectionSeenInTwoScans(link, history))) return null;
  // Ignore the first seconds of the outage, because a normal leader election also closes and refuses connections.
  const sinceMs = getEndOfElectionGraceMs(evaluation);
  if (peerEndings.values().some(({ seenMs }) => seenMs >= sinceMs)) return null;
  const oldest = counterSamples.find(({ atMs }) => atMs >= sinceMs);
  if (oldest === undefined || oldest.counters.attemptFails === null) return null;
  const failed = (observation.counters.attemptFails ?? 0) - oldest.counters.attemptFails;
  if (failed < MIN_FAILED_ATTEMPTS) return null;
  const mesh = explainMesh(evaluation);
  const cause =
    "Either the other servers are not running, or a firewall or network policy rejects this pod's peer traffic.";
  return {
    code: 'peers-refuse-connections',
    certainty: 'suspected',
    summary: 'This member has no connection to any peer, and its connection attempts fail at once.',
    evidence: [
      `the kernel's TCP counter AttemptFails rose by ${failed} in the last ${formatDuration(observation.nowMs - oldest.atMs)}`,
      'no connection attempt to a peer is waiting for a response',
    ],
    cause: mesh === null ? cause : `${cause} ${mesh.cause}`,
    remedy:
      mesh?.remedy ??
      formatFindingRemedy('peers-refuse-connections', {
        PEER_PORTS: formatFilteredPorts(evaluation),
      }),
  };
}

/** Drops the finding if the mesh proxy forwards to a closed loopback port, because the failed attempts are then the proxy's own. */
export function omitExplainedRefusals(
  drafts: readonly FindingWithoutSeverity[],
): readonly FindingWithoutSeverity[] {
  return drafts.some(({ code }) => code === 'mesh-loopback-delivery')
    ? drafts.filter(({ code }) => code !== 'peers-refuse-connections')
    : drafts;
}
