import type { Link } from '../../../../common/model/link.ts';
import { getConditionAge, hasConditionLasted, isOneShotScan } from '../../conditions.ts';
import {
  getSocketsFirstSeenMs,
  isConnectionSeenInTwoScans,
  isConnectUnanswered,
  isPeerConnectionUsable,
  isPendingConnect,
} from '../../connections/peer-connections.ts';
import {
  countConnectedPeers,
  listQuorumLinks,
  type QuorumRuleInput,
} from '../../connections/peer-table.ts';
import { hasNeighborPod } from '../../members/neighbor-pod.ts';
import { findMemberByAddress, type Member } from '../../members/resolve-members.ts';
import {
  createUnknownMembership,
  IN_QUORUM,
  OUT_OF_QUORUM,
  type RoleAndQuorumMembership,
} from '../in-quorum.ts';
import { getPeerReport } from '../peer-report.ts';
import { getFreshServerStatus } from '../server-faults.ts';

const BASIS = 'member';

/**
 * How long a member without any connection stays out after it has lost its last peer. The sockets
 * cannot distinguish a crashed peer from one that was decommissioned, and the StatefulSet
 * controller removes a decommissioned pod only while the remaining pods are ready.
 */
const LOST_PEERS_TIMEOUT_MS = 300_000;

/** Returns true if a member of a gossip cluster has had a working peer, and has none now. */
export function hasLostLastPeer({ settings, history, peerTable }: QuorumRuleInput): boolean {
  return (
    settings.profile.quorum.kind === 'gossip' &&
    history.flags.has('had-peer') &&
    countConnectedPeers(peerTable) === 0
  );
}

/**
 * Returns true if a peer is certainly missing, although there is no member list. A host that has connected
 * since the loss may be its replacement, and without a size the ensemble may have been scaled down.
 */
export function isLostPeerUnreplaced(input: QuorumRuleInput): boolean {
  if (!hasLostLastPeer(input)) return false;
  const { history, peerTable, size } = input;
  const { sinceMs } = getConditionAge(history, 'lost-peers');
  const isExpected = size === null ? history.nowMs - sinceMs < LOST_PEERS_TIMEOUT_MS : size > 1;
  const isNew = (link: Link): boolean =>
    getSocketsFirstSeenMs(link.rows, history) >= sinceMs && isPeerConnectionUsable(link, history);
  return isExpected && ![...peerTable.clientLinks].some(isNew);
}

/**
 * Returns true if the server has recently lost its last peer, although another member's pod still
 * exists. After a scale-down to one member, DNS no longer publishes the other pods.
 */
function hasLostAllPeers(input: QuorumRuleInput): boolean {
  const { history, members } = input;
  return (
    hasLostLastPeer(input) &&
    history.nowMs - getConditionAge(history, 'lost-peers').sinceMs < LOST_PEERS_TIMEOUT_MS &&
    members.some((member) => !member.self && isPublished(member))
  );
}

/** A member that has served for this long was the first one, and its peers came later. */
const FIRST_MEMBER_AFTER_MS = 10_000;
/** The time that a starting peer may need from its first connection to its first heartbeat. */
const PEER_START_MS = 30_000;

/**
 * Returns true if the server is connected to peers but hears no heartbeat of theirs, for example because
 * it has another cluster name. The first member of a cluster gives its peers time to start.
 */
export function isIgnoredByPeers({ observation, history, peerTable }: QuorumRuleInput): boolean {
  if (getFreshServerStatus(observation)?.status.livePeers !== 0) return false;
  const isFirstMember =
    !isOneShotScan(history) &&
    hasConditionLasted(history, `in-quorum ${BASIS}`, FIRST_MEMBER_AFTER_MS);
  return listQuorumLinks(peerTable).some(
    (link) =>
      link.direction === 'outbound' &&
      isPeerConnectionUsable(link, history) &&
      (!isFirstMember ||
        history.nowMs - getSocketsFirstSeenMs(link.rows, history) >= PEER_START_MS),
  );
}

/** Returns true if a member without a working connection has evidence that it is not the first to start. */
function hasRunningPeers(input: QuorumRuleInput): boolean {
  const { observation, history, members, peerTable, hasServiceAddresses } = input;
  const isClusterReported = members.some(({ name }) => {
    const report = getPeerReport(observation, name);
    return report?.inQuorum && report.peers.entries.some(({ status }) => status === 'linked');
  });
  // A pod that does not exist yet has no DNS record, and one whose server is starting refuses connections.
  const doAllPodsExist =
    !hasServiceAddresses && members.every((member) => member.self || isPublished(member));
  // The server pauses between its attempts, so the remembered timeouts count too.
  const silent = [
    ...listQuorumLinks(peerTable).flatMap((link) =>
      isConnectUnanswered(link, history) ? (link.peer ?? []) : [],
    ),
    ...history.connectFailures.map(({ address }) => address),
  ];
  const isMemberSilent = silent.some(
    (address) => findMemberByAddress(members, address) !== undefined,
  );
  const hasFailingHandshake = history.connectFailures.some(({ kind }) => kind === 'handshake');
  return hasFailingHandshake || isClusterReported || (doAllPodsExist && isMemberSilent);
}

function isPublished({ literal, answer }: Member): boolean {
  return literal || answer?.kind === 'published';
}

/**
 * Decides whether the local member is part of a gossip-based cluster, which needs no majority. The
 * member is out if it has connections or connection attempts and none of them works, or if it has
 * recently lost all its peers.
 *
 * Unless other members are known to run, any other member without a connection is assumed to be the first
 * to start or the last to stop. A member that has never had a working connection then also counts as the
 * first to start, because it may be connecting to outdated addresses.
 */
export function evaluateGossipMembership(input: QuorumRuleInput): RoleAndQuorumMembership {
  const { sockets, history, peerTable } = input;
  // The output of `ss` or `netstat` may lack retransmission counts. For such input, any outbound
  // connection that is not established counts as a failing attempt.
  const isCommandOutput = sockets.coverage.kind === 'listing';
  // Check whether the local server has, or tries to open, any connection to a member. An attempt
  // with a retransmitted SYN counts immediately, because it may be gone before a second scan can
  // confirm it.
  const hasLinks = listQuorumLinks(peerTable).some(
    (link) =>
      (isPendingConnect(link) && link.rows.some(({ retransmits }) => retransmits > 0)) ||
      (isCommandOutput && link.direction === 'outbound' && link.state !== 'up') ||
      (link.state !== 'closing' && isConnectionSeenInTwoScans(link, history)),
  );
  const isInCluster =
    countConnectedPeers(peerTable) > 0 ||
    ((!hasLinks || !history.everLinked) && !hasRunningPeers(input));
  const isOut = !isInCluster || hasLostAllPeers(input) || isIgnoredByPeers(input);
  // Without a size, nothing shows whether the other pods should be this member's peers, or have yet to start.
  const isInDoubt =
    countConnectedPeers(peerTable) === 0 && hasNeighborPod(input.settings, input.observation);
  const unlessOut = isInDoubt ? createUnknownMembership('other-pods') : IN_QUORUM;
  const inQuorum = isOut ? OUT_OF_QUORUM : unlessOut;
  return { role: 'member', inQuorum, votes: null, unmatched: 0, basis: BASIS };
}
