import { groupBy } from '../../model/collections.ts';
import type { Direction, Link } from '../../model/link.ts';
import { getPortSpec, type PortSpec, type QuorumRule } from '../../model/profile.ts';
import { isOneShot } from '../conditions.ts';
import {
  getRowAge,
  isConnectUnanswered,
  isLinkSeenTwice,
  isPendingConnect,
  isUsable,
} from '../links.ts';
import { getQuorumVerifier, isObserver, listRequiredPorts } from '../members.ts';
import {
  createUnknownMembership,
  IN_QUORUM,
  isListening,
  OUT_OF_QUORUM,
  type RuleResult,
} from '../membership.ts';
import { countConnectedPeers, listPeerLinks, type RuleInput } from '../peers.ts';
import {
  countVotes,
  estimateVotesAfterFailovers,
  replaceVoteCount,
  verifiedMembership,
} from '../votes.ts';

const NO_BASIS = 'none';
const ABSENT: RuleResult = { role: 'absent', inQuorum: OUT_OF_QUORUM, basis: NO_BASIS };
/** Whoever leads: a member that takes the lead, or has another leader at once, has not left the quorum. */
const IN_A_STAR = 'star';
const LOOKING: RuleResult = { role: 'looking', inQuorum: OUT_OF_QUORUM, basis: NO_BASIS };

/** Role and membership in the quorum by the profile's quorum rule. */
export function outcomeOf(given: RuleInput): RuleResult {
  const rule = given.settings.profile.quorum;
  if (rule.kind !== 'hub' && !anyRequiredListens(given)) return ABSENT;
  switch (rule.kind) {
    case 'hub':
      return hubStanding(given, rule);
    case 'star':
      return starStanding(given, rule);
    case 'pairwise':
      return pairwiseStanding(given, rule);
    case 'gossip':
      return gossipStanding(given);
    case 'none':
      return { role: 'member', inQuorum: IN_QUORUM, votes: null, unmatched: 0, basis: 'member' };
  }
}

/**
 * The rule `hub`: the leader alone listens on the quorum port and learners dial it, while everybody
 * listens on the election port and, in every state, on the client port.
 */
function hubStanding(
  given: RuleInput,
  rule: { readonly port: string; readonly election: string },
): RuleResult {
  const { sockets, size, history, settings } = given;
  const peers = given.quorumPeers.members;
  if (isListening(sockets, rule.port)) {
    const judged = countVotes(given, peers, getPortSpec(settings.profile, rule.port), 1);
    const verifier = getQuorumVerifier(settings.ensemble);
    const inQuorum =
      verifier === null ? judged.inQuorum : verifiedMembership(given, verifier, judged.votes ?? 1);
    return { role: 'leader', basis: 'leader', ...judged, inQuorum };
  }
  const dialled = listPeerLinks(peers).filter((link) => link.direction === 'outbound');
  const usable = dialled.find((link) => isUsable(link, history));
  const held = usable ?? dialled.find((link) => isLinkSeenTwice(link, history));
  if (held !== undefined) {
    const inQuorum = usable === undefined ? OUT_OF_QUORUM : IN_QUORUM;
    return { role: 'learner', inQuorum, basis: `learner ${held.key}`, leader: held };
  }
  if (isListening(sockets, rule.election)) return LOOKING;
  if (sockets.listeners.length === 0) return ABSENT;
  if (size === 1) return { role: 'standalone', inQuorum: IN_QUORUM, basis: 'standalone' };
  const inQuorum = size === null ? createUnknownMembership('ensemble-size') : OUT_OF_QUORUM;
  return { role: 'unknown', inQuorum, basis: NO_BASIS };
}

/**
 * The rule `star`: every voter listens on one port, and most links are between the leader and the others.
 * Where the followers dial, they fetch from the leader there, which dials them only to announce itself: so
 * most links come in to the leader, and most go out elsewhere. Where the leader dials, it is the reverse.
 */
function starStanding(given: RuleInput, rule: Extract<QuorumRule, { kind: 'star' }>): RuleResult {
  const { size, history, quorumPeers } = given;
  const links = listPeerLinks(quorumPeers.members).filter((link) => isLinkSeenTwice(link, history));
  const held = withoutLeftovers(
    links.filter((link) => link.state === 'up' || link.state === 'stalled'),
  );
  const leading: Direction = rule.dials === 'followers' ? 'inbound' : 'outbound';
  const withFollowers = held.filter((link) => link.direction === leading);
  const withLeader = held.filter((link) => link.direction !== leading);
  const tried = new Set(links.filter(isPendingConnect).map(({ peer }) => peer));
  // Whoever has no vote fetches from the leader as well, so that it shows one whom no member follows.
  const isFetchedFrom =
    rule.dials === 'followers' &&
    held.length === 0 &&
    quorumPeers.clientLinks.some((link) => isUsable(link, history));
  // In some releases the leader dials each voter too: it has as many links of either kind, with several peers, or with one
  // while it dials another in vain. A follower has them with its leader alone.
  const followers = new Set(withFollowers.filter(isInUse).map(({ peer }) => peer));
  const surplus = withFollowers.length - withLeader.length;
  const hasMany = followers.size > 0 && followers.size + tried.size > 1;
  const leads = surplus > 0 || (surplus === 0 && hasMany) || isFetchedFrom || size === 1;
  // One who fetches may still try the leader before for a moment. Who lost the leader alone asks the others for votes meanwhile.
  const { nowMs, persistMs } = history;
  const triesOn =
    rule.dials === 'followers' &&
    links
      .filter(isPendingConnect)
      .flatMap(({ rows }) => rows)
      .some((row) => nowMs - getRowAge(history, row).sinceMs > persistMs);
  const star = { links, tried, triesOn, withLeader, withFollowers };
  return leads && !isObserver(given.members)
    ? asLeader(given, getPortSpec(given.settings.profile, rule.port), star)
    : asFollower(given, star);
}

/** The settled links of a star, by what a member on either side of them would be. */
interface StarLinks {
  readonly links: readonly Link[];
  /** Peers that are dialled and have not answered. */
  readonly tried: ReadonlySet<Link['peer']>;
  /** Whether one of them is dialled for so long that this member has no leader. */
  readonly triesOn: boolean;
  readonly withLeader: readonly Link[];
  readonly withFollowers: readonly Link[];
}

/** What a member is with whom most links are a follower's. */
function asLeader(
  given: RuleInput,
  spec: PortSpec,
  { tried, withFollowers }: StarLinks,
): RuleResult {
  const { size, majority } = given;
  // A peer that has to be dialled and does not answer at once is no follower: what comes in from it
  // may be the leftover of a link that its end knows no more.
  const following = new Set(withFollowers.map(({ peer }) => peer));
  const followers = given.quorumPeers.members.filter(
    ({ address }) => following.has(address) && !tried.has(address),
  );
  const judged = countVotes(given, followers, spec, 1);
  // Where a mesh hides whose links come in, those that are dialled are none of them all the same.
  const most = size === null ? Number.POSITIVE_INFINITY : size - tried.size;
  const votes = judged.votes === null ? null : Math.min(judged.votes, most);
  const leading = replaceVoteCount(judged, votes, majority);
  // Who leads stops trying the others soon; who looks for a leader never does.
  if (leading.inQuorum.kind === 'out' && tried.size > 0) return LOOKING;
  return { role: 'leader', basis: IN_A_STAR, ...leading };
}

/** What any other member is: a learner where one of its links is with a leader. */
function asFollower(
  given: RuleInput,
  { links, tried, triesOn, withLeader, withFollowers }: StarLinks,
): RuleResult {
  const { size, majority, history, quorumPeers } = given;
  const linked = new Set(
    quorumPeers.members.filter(({ status }) => status === 'linked').map(({ address }) => address),
  );
  const carries = (link: Link): boolean =>
    linked.has(link.peer) && isUsable(link, history) && !isLeftover(link);
  // By how many the links of a peer that a leader would have exceed those that a follower would.
  const leaders = groupBy(withLeader, ({ peer }) => peer);
  const followers = groupBy(withFollowers, ({ peer }) => peer);
  const surplusOf = ({ peer }: Link): number =>
    (leaders.get(peer)?.length ?? 0) - (followers.get(peer)?.length ?? 0);
  const carrying = withLeader.filter(carries);
  const [leader] = (carrying.length > 0 ? carrying : withLeader).toSorted(
    (a, b) => surplusOf(b) - surplusOf(a),
  );
  // Whoever is seen once without any company may be the only server, which leads.
  if (size === null && links.length === 0 && isOneShot(history)) {
    return { role: 'unknown', inQuorum: createUnknownMembership('ensemble-size'), basis: NO_BASIS };
  }
  // What is left of an election is no link with a leader: one who has a leader dials nobody else.
  if (leader === undefined || triesOn || (tried.size > 0 && surplusOf(leader) <= 0)) return LOOKING;
  // Nor is one in the company of fewer than a majority: those who do not even refuse are not there.
  const unanswered = links.filter((link) => isConnectUnanswered(link, history));
  const silent = new Set(unanswered.map(({ peer }) => peer)).size;
  if (size !== null && majority !== null && size - silent < majority) return LOOKING;
  const inQuorum = carries(leader) ? IN_QUORUM : OUT_OF_QUORUM;
  return { role: 'learner', inQuorum, basis: IN_A_STAR, leader };
}

/** A link that carries entries or fetches is heard many times in this time. */
const LEFTOVER_MS = 10_000;

/**
 * A lost election leaves idle connections with those who were asked for their vote, often more than a follower
 * has with its leader. Where it is known when data last came, they do not count beside links that are in use.
 */
function withoutLeftovers(held: readonly Link[]): readonly Link[] {
  return held.some(isInUse) ? held.filter((link) => !isLeftover(link)) : held;
}

/** `null` where the kernel does not say it. */
function heardMsAgo({ rows }: Link): number | null {
  const ages = rows.flatMap(({ vitals }) => vitals?.lastHeardMs ?? []);
  return ages.length === 0 ? null : Math.min(...ages);
}

function isInUse(link: Link): boolean {
  return (heardMsAgo(link) ?? Number.POSITIVE_INFINITY) <= LEFTOVER_MS;
}

function isLeftover(link: Link): boolean {
  return (heardMsAgo(link) ?? 0) > LEFTOVER_MS;
}

/** Every voter is linked with every other, and a majority of them is what counts. */
function pairwiseStanding(
  given: RuleInput,
  rule: Extract<QuorumRule, { kind: 'pairwise' }>,
): RuleResult {
  const { members, quorumPeers, settings, majority } = given;
  const own = isObserver(members) ? 0 : 1;
  const judged = countVotes(
    given,
    quorumPeers.members,
    getPortSpec(settings.profile, rule.port),
    own,
  );
  const votes =
    rule.voters === 'fixed' ? judged.votes : estimateVotesAfterFailovers(given, judged.votes);
  return { role: 'member', basis: 'member', ...replaceVoteCount(judged, votes, majority) };
}

/**
 * Without a majority a member belongs to the cluster unless it holds or tries links and none of them
 * carries. One that has no link at all is alone: the first to start, or the last to run. So is one that
 * has never had a link that carried, whomever it tries: the first to start knows dead addresses of others.
 */
function gossipStanding({ sockets, history, quorumPeers }: RuleInput): RuleResult {
  // A listing may have no timers: that this server tries another is then shown by the state alone.
  const isListed = sockets.coverage.kind === 'listing';
  // An attempt is this server's own, and may end before a second reading: its second segment tells.
  const hasLinks = listPeerLinks(quorumPeers.members).some(
    (link) =>
      (isPendingConnect(link) && link.rows.some(({ retransmits }) => retransmits > 0)) ||
      (isListed && link.direction === 'outbound' && link.state !== 'up') ||
      (link.state !== 'closing' && isLinkSeenTwice(link, history)),
  );
  const belongs = !hasLinks || !history.everLinked || countConnectedPeers(quorumPeers.members) > 0;
  const inQuorum = belongs ? IN_QUORUM : OUT_OF_QUORUM;
  return { role: 'member', inQuorum, votes: null, unmatched: 0, basis: 'member' };
}

function anyRequiredListens({ sockets, settings, members }: RuleInput): boolean {
  const required = listRequiredPorts(settings.profile, members);
  // Where nothing must be open, whatever is open shows that the server runs.
  return required.length === 0
    ? sockets.listeners.length > 0
    : required.some(({ role }) => isListening(sockets, role));
}
