import { isLinkSeenTwice, isPendingConnect } from '../links.ts';
import { IN_QUORUM, OUT_OF_QUORUM, type RuleResult } from '../membership.ts';
import { countConnectedPeers, listPeerLinks, type RuleInput } from '../peers.ts';

/**
 * The `gossip` rule needs no majority. A member is out only if it has links and none of them works. A member without
 * links is the first to start or the last to stop. A member that has never had a working link also counts as the
 * first to start, because it may be dialing outdated addresses.
 */
export function applyGossipRule({ sockets, history, quorumPeers }: RuleInput): RuleResult {
  // A pasted listing may lack timers, so the socket state alone must show a failing connection attempt.
  const isListing = sockets.coverage.kind === 'listing';
  // A connection attempt may end before the second scan, so one retransmitted SYN is enough to count it.
  const hasLinks = listPeerLinks(quorumPeers.members).some(
    (link) =>
      (isPendingConnect(link) && link.rows.some(({ retransmits }) => retransmits > 0)) ||
      (isListing && link.direction === 'outbound' && link.state !== 'up') ||
      (link.state !== 'closing' && isLinkSeenTwice(link, history)),
  );
  const isInCluster =
    !hasLinks || !history.everLinked || countConnectedPeers(quorumPeers.members) > 0;
  const inQuorum = isInCluster ? IN_QUORUM : OUT_OF_QUORUM;
  return { role: 'member', inQuorum, votes: null, unmatched: 0, basis: 'member' };
}
