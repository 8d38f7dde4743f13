import {
  type ConnectionDirection,
  isLinkEstablished,
  type Link,
} from '../../../../common/model/link.ts';
import type { QuorumRule } from '../../../../common/model/profile.ts';
import { isOneShotScan } from '../../conditions.ts';
import {
  getSocketAge,
  isConnectionSeenInTwoScans,
  isConnectUnanswered,
  isPeerConnectionUsable,
  isPendingConnect,
} from '../../connections/peer-connections.ts';
import { listQuorumLinks, type QuorumRuleInput } from '../../connections/peer-table.ts';
import type { PeerConnectionHistory } from '../../input.ts';
import { isLocalMemberObserver } from '../../members/resolve-members.ts';
import { countVotesAndCheckQuorum, recheckQuorumWithVoteCount } from '../count-votes.ts';
import {
  createUnknownMembership,
  IN_QUORUM,
  LOOKING_FOR_LEADER_RESULT,
  OUT_OF_QUORUM,
  type RoleAndQuorumMembership,
} from '../in-quorum.ts';
import { isLeaderByServerStatus, listReportedLeaderAddresses } from '../server-faults.ts';

type StarRule = Extract<QuorumRule, { kind: 'star' }>;

/**
 * A change of this value would restart the pod's readiness delay. Leaders and followers therefore
 * share one value, so that pods stay ready when the leader changes.
 */
const BASIS = 'star';

/**
 * A connection counts as idle if it has received no data for this long. An active replication
 * connection receives data many times within this period.
 */
const IDLE_AFTER_MS = 10_000;

/**
 * A follower that fetches from its leader receives a response at least twice within this period. The
 * responses to a candidate's vote requests are further apart.
 */
const FETCHING_WITHIN_MS = 1_000;

interface LeaderFollowerLinks {
  /** The connections with other members that have existed for at least two consecutive scans. */
  readonly links: readonly Link[];
  /** Peers that have not answered a connection attempt. */
  readonly unansweredPeers: ReadonlySet<Link['peer']>;
  /**
   * The established connections on which the peer appears to be the leader, based on which side
   * opened them.
   */
  readonly withLeader: readonly Link[];
  /**
   * The established connections on which the peer appears to be a follower, based on which side
   * opened them.
   */
  readonly withFollowers: readonly Link[];
}

/**
 * Determines the local member's role and quorum membership in a system where every voter listens on
 * the same port and most connections join the leader with a follower (quorum rule `star`).
 * `rule.dials` states which side opens these connections, so their direction indicates the role.
 */
export function evaluateLeaderFollowerQuorum(
  input: QuorumRuleInput,
  rule: StarRule,
): RoleAndQuorumMembership {
  const links = listQuorumLinks(input.peerTable).filter((link) =>
    isConnectionSeenInTwoScans(link, input.history),
  );
  const open = dropIdleLinks(links.filter(isLinkEstablished));
  const leaderDirection: ConnectionDirection = rule.dials === 'followers' ? 'inbound' : 'outbound';
  const star: LeaderFollowerLinks = {
    links,
    unansweredPeers: new Set(links.filter(isPendingConnect).map(({ peer }) => peer)),
    withLeader: open.filter((link) => link.direction !== leaderDirection),
    withFollowers: open.filter((link) => link.direction === leaderDirection),
  };
  const isReportedLeader = isLeaderByServerStatus(input);
  if (!(isReportedLeader ?? appearsToLead(input, rule, star))) {
    return followReportedLeader(input, rule) ?? evaluateFollower(input, rule, star);
  }
  const result = evaluateLeader(input, rule, star);
  if (isReportedLeader || rule.dials === 'followers' || result.role !== 'leader') return result;
  // Report the generic role `member` unless all voters are connected. An election candidate also
  // connects to the voters that it can reach, so connections to only some of them do not prove that
  // this member is the leader.
  return input.size !== null && (result.votes ?? 0) < input.size
    ? { ...result, role: 'member' }
    : result;
}

/**
 * Determines whether this follower is in the quorum from its connections to the leader that the
 * local server reports. Returns null if the server reports no leader or no active connection to
 * that leader is visible.
 */
function followReportedLeader(
  { observation, peerTable, history }: QuorumRuleInput,
  rule: StarRule,
): RoleAndQuorumMembership | null {
  const addresses = listReportedLeaderAddresses(observation);
  const peer = peerTable.rows.find(
    ({ address, links }) => links.length > 0 && addresses.includes(address ?? ''),
  );
  // A follower that must fetch receives no data on a connection that the leader has opened. After a
  // network partition, that connection can work for seconds before the follower's own one does.
  const canReplicate = (link: Link): boolean =>
    rule.dials === 'leader' || link.direction === 'outbound';
  const leader = peer?.links.find(
    (link) => canReplicate(link) && isPeerConnectionUsable(link, history) && !isIdle(link),
  );
  if (peer === undefined || leader === undefined) return null;
  return {
    role: 'learner',
    inQuorum: peer.status === 'linked' ? IN_QUORUM : OUT_OF_QUORUM,
    basis: BASIS,
    leader,
  };
}

function appearsToLead(
  { size, history, peerTable, members }: QuorumRuleInput,
  rule: StarRule,
  { withLeader, withFollowers, unansweredPeers }: LeaderFollowerLinks,
): boolean {
  if (isLocalMemberObserver(members)) return false;
  // The connections that an election leaves behind count as active for a while. A member that
  // fetches, and from which no peer fetches, is a follower regardless of those connections.
  const onlyFetches =
    rule.dials === 'followers' &&
    withLeader.some(hasJustReceivedData) &&
    !withFollowers.some(hasJustReceivedData);
  if (onlyFetches) return false;
  // Non-voting nodes also replicate from the leader. Their connections therefore identify the local
  // server as the leader even if it has lost all voting followers.
  const servesNonVoters =
    rule.dials === 'followers' &&
    withLeader.length + withFollowers.length === 0 &&
    [...peerTable.clientLinks].some((link) => isPeerConnectionUsable(link, history));
  // In some server versions, the leader and each follower both open a connection, so the direction
  // does not reveal the leader. The leader is then the member that exchanges data with several
  // peers.
  const followers = new Set(withFollowers.filter(isActive).map(({ peer }) => peer));
  const hasSeveralPeers = followers.size > 0 && followers.size + unansweredPeers.size > 1;
  // The connections with an unreachable peer are left over, and they become idle at different times.
  const countLive = (links: readonly Link[]): number =>
    links.filter(({ peer }) => rule.dials === 'leader' || !unansweredPeers.has(peer)).length;
  const surplus = countLive(withFollowers) - countLive(withLeader);
  return surplus > 0 || (surplus === 0 && hasSeveralPeers) || servesNonVoters || size === 1;
}

function evaluateLeader(
  input: QuorumRuleInput,
  rule: StarRule,
  { unansweredPeers, withFollowers }: LeaderFollowerLinks,
): RoleAndQuorumMembership {
  const { size, majority } = input;
  // Do not count a peer as a follower if it does not answer a connection attempt. Its other
  // connections may look established although the peer is gone.
  const following = new Set(withFollowers.map(({ peer }) => peer));
  const followers = input.peerTable.rows.filter(
    ({ address }) => following.has(address) && !unansweredPeers.has(address),
  );
  const count = countVotesAndCheckQuorum(input, followers, rule.port, 1);
  // Subtract the unreachable peers from the maximum number of votes. If a mesh proxy hides source
  // addresses, their leftover inbound connections would otherwise still be counted.
  const maxVotes = size === null ? Number.POSITIVE_INFINITY : size - unansweredPeers.size;
  const votes = count.votes === null ? null : Math.min(count.votes, maxVotes);
  const result = recheckQuorumWithVoteCount(count, votes, majority);
  // Pending connection attempts without a majority indicate an election, because a candidate keeps
  // retrying unreachable peers whereas a leader soon gives up.
  if (result.inQuorum.kind === 'out' && unansweredPeers.size > 0) return LOOKING_FOR_LEADER_RESULT;
  return { role: 'leader', basis: BASIS, ...result };
}

function evaluateFollower(
  input: QuorumRuleInput,
  rule: StarRule,
  { links, unansweredPeers, withLeader, withFollowers }: LeaderFollowerLinks,
): RoleAndQuorumMembership {
  const { size, majority, history, peerTable } = input;
  // If the cluster size is unknown, a server without peer connections may be either disconnected or
  // a healthy single-member cluster.
  if (size === null && links.length === 0 && isOneShotScan(history)) {
    return { role: 'unknown', inQuorum: createUnknownMembership('ensemble-size'), basis: 'none' };
  }
  const linked = new Set(
    peerTable.rows.filter(({ status }) => status === 'linked').map(({ address }) => address),
  );
  const isWorking = (link: Link): boolean =>
    linked.has(link.peer) && isPeerConnectionUsable(link, history) && !isIdle(link);
  // Find the most likely leader from the direction of each connection. A peer gains a point for
  // each connection on which it acts as a leader, and loses a point for each opposite connection.
  const leaders = Map.groupBy(withLeader, ({ peer }) => peer);
  const followers = Map.groupBy(withFollowers, ({ peer }) => peer);
  const countSurplus = ({ peer }: Link): number =>
    (leaders.get(peer)?.length ?? 0) - (followers.get(peer)?.length ?? 0);
  const working = withLeader.filter(isWorking);
  const [leader] = (working.length > 0 ? working : withLeader).toSorted(
    (a, b) => countSurplus(b) - countSurplus(a),
  );
  if (leader === undefined) return LOOKING_FOR_LEADER_RESULT;
  // A connection attempt from an election stays pending until its timeout, which can be long after
  // the member has found a leader. It is therefore no sign of an election while the member fetches.
  const isFetching =
    rule.dials === 'followers' &&
    working.some((link) => link.peer === leader.peer && hasJustReceivedData(link));
  if (!isFetching) {
    // A member that keeps trying to connect to other peers has no leader. Its established
    // connections are only left over from an election.
    if (rule.dials === 'followers' && hasLongPendingConnect(links, history))
      return LOOKING_FOR_LEADER_RESULT;
    if (unansweredPeers.size > 0 && countSurplus(leader) <= 0) return LOOKING_FOR_LEADER_RESULT;
  }
  const unreachable = new Set(
    links.filter((link) => isConnectUnanswered(link, history)).map(({ peer }) => peer),
  );
  if (isFetching) unreachable.delete(leader.peer);
  if (size !== null && majority !== null && size - unreachable.size < majority)
    return LOOKING_FOR_LEADER_RESULT;
  const inQuorum = isWorking(leader) ? IN_QUORUM : OUT_OF_QUORUM;
  return { role: 'learner', inQuorum, basis: BASIS, leader };
}

/**
 * Returns true if a connection attempt has been pending for longer than `history.persistMs`, which
 * indicates an election. Shorter attempts are ignored because a follower may briefly retry its
 * previous leader.
 */
function hasLongPendingConnect(links: readonly Link[], history: PeerConnectionHistory): boolean {
  return links
    .filter(isPendingConnect)
    .flatMap(({ rows }) => rows)
    .some((row) => history.nowMs - getSocketAge(history, row).sinceMs > history.persistMs);
}

/**
 * Removes the idle connections if at least one connection is active. A candidate that lost an
 * election keeps idle connections to the other voters, which could make it look like the leader.
 */
function dropIdleLinks(links: readonly Link[]): readonly Link[] {
  return links.some(isActive) ? links.filter((link) => !isIdle(link)) : links;
}

/**
 * Returns the time since the connection last received data, or null if the kernel's `tcp_info`
 * statistics are unavailable.
 */
function getIdleMs({ rows }: Link): number | null {
  const ages = rows.flatMap(({ tcpInfo }) => tcpInfo?.lastHeardMs ?? []);
  return ages.length === 0 ? null : Math.min(...ages);
}

function hasJustReceivedData(link: Link): boolean {
  return (getIdleMs(link) ?? Number.POSITIVE_INFINITY) <= FETCHING_WITHIN_MS;
}

function isActive(link: Link): boolean {
  return (getIdleMs(link) ?? Number.POSITIVE_INFINITY) <= IDLE_AFTER_MS;
}

function isIdle(link: Link): boolean {
  return (getIdleMs(link) ?? 0) > IDLE_AFTER_MS;
}
