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
 * Decides whether the local member is part of a gossip-based cluster, which needs no majority. The
 * member is out only if it has connections or connection attempts and none of them works.
 *
 * A member without any connection is assumed to be the first to start or the last to stop. A member
 * that has never had a working connection also counts as the first to start, because it may be
 * connecting to outdated addresses.
 */
export function evaluateGossipMembership({
  sockets,
  history,
  quorumPeers,
}: QuorumRuleInput): RoleAndQuorumMembership {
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
  const inQuorum = isInCluster ? IN_QUORUM : OUT_OF_QUORUM;
  return { role: 'member', inQuorum, votes: null, unmatched: 0, basis: 'member' };
}
