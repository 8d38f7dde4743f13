import { getConditionAge, type TrackedConditionKey } from '../../conditions.ts';
import {
  isConnectionSeenInTwoScans,
  isPendingConnect,
} from '../../connections/peer-connections.ts';
import {
  countConnectedPeers,
  listConnectionsOfPeers,
  type QuorumRuleInput,
} from '../../connections/quorum-peers.ts';
import { IN_QUORUM, OUT_OF_QUORUM, type RoleAndQuorumMembership } from '../in-quorum.ts';

/**
 * How long a member without any connection stays out after it has lost its last peer. The sockets
 * cannot distinguish a crashed peer from one that was decommissioned, and the StatefulSet
 * controller removes a decommissioned pod only while the remaining pods are ready.
 */
const LOST_PEERS_TIMEOUT_MS = 300_000;

/** Lists the conditions that record whether the running server has, or has had, a working peer. */
export function listGossipConditions({
  settings,
  history: { conditions },
  quorumPeers,
}: QuorumRuleInput): TrackedConditionKey[] {
  if (settings.profile.quorum.kind !== 'gossip') return [];
  if (countConnectedPeers(quorumPeers.members) > 0) return ['has-peer'];
  return conditions.has('has-peer') || conditions.has('lost-peers') ? ['lost-peers'] : [];
}

/**
 * Returns true if the server has recently lost its last peer, although another member's pod still
 * exists. After a scale-down to one member, DNS no longer publishes the other pods.
 */
function hasLostAllPeers(input: QuorumRuleInput): boolean {
  const { history, members } = input;
  return (
    listGossipConditions(input).includes('lost-peers') &&
    history.nowMs - getConditionAge(history, 'lost-peers').sinceMs < LOST_PEERS_TIMEOUT_MS &&
    members.some(({ self, literal, answer }) => !self && (literal || answer?.kind === 'published'))
  );
}

/**
 * Decides whether the local member is part of a gossip-based cluster, which needs no majority. The
 * member is out if it has connections or connection attempts and none of them works, or if it has
 * recently lost all its peers.
 *
 * Any other member without a connection is assumed to be the first to start or the last to stop. A member
 * that has never had a working connection also counts as the first to start, because it may be
 * connecting to outdated addresses.
 */
export function evaluateGossipMembership(input: QuorumRuleInput): RoleAndQuorumMembership {
  const { sockets, history, quorumPeers } = input;
  // The output of `ss` or `netstat` may lack retransmission counts. For such input, any outbound
  // connection that is not established counts as a failing attempt.
  const isCommandOutput = sockets.coverage.kind === 'listing';
  // Check whether the local server has, or tries to open, any connection to a member. An attempt
  // with a retransmitted SYN counts immediately, because it may be gone before a second scan can
  // confirm it.
  const hasLinks = listConnectionsOfPeers(quorumPeers.members).some(
    (link) =>
      (isPendingConnect(link) && link.rows.some(({ retransmits }) => retransmits > 0)) ||
      (isCommandOutput && link.direction === 'outbound' && link.state !== 'up') ||
      (link.state !== 'closing' && isConnectionSeenInTwoScans(link, history)),
  );
  const isInCluster =
    !hasLinks || !history.everLinked || countConnectedPeers(quorumPeers.members) > 0;
  const inQuorum = isInCluster && !hasLostAllPeers(input) ? IN_QUORUM : OUT_OF_QUORUM;
  return { role: 'member', inQuorum, votes: null, unmatched: 0, basis: 'member' };
}
