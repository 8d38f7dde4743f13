import { groupBy } from '../model/indexes.ts';
import type { Direction, Link } from '../model/link.ts';
import { type PortSpec, type QuorumRule, specOf } from '../model/profile.ts';
import { isOnlyLook } from './held.ts';
import { heldOfRow, isAttempt, isLinkSeenTwice, isUnanswered, isUsable } from './links.ts';
import { isObserver, requiredPorts, verifierOf } from './members.ts';
import { IN, isListening, OUT, type Outcome, unknownFor } from './membership.ts';
import { countLinked, type LookWithPeers, linksOf } from './peers.ts';
import { judgeVotes, movingVotes, verifiedMembership, withVotes } from './votes.ts';

const NO_BASIS = 'none';
const ABSENT: Outcome = { role: 'absent', inQuorum: OUT, basis: NO_BASIS };
/** Whoever leads: a member that takes the lead, or has another leader at once, has not left the quorum. */
const IN_A_STAR = 'star';
const LOOKING: Outcome = { role: 'looking', inQuorum: OUT, basis: NO_BASIS };

/** Role and membership in the quorum by the profile's quorum rule. */
export function outcomeOf(given: LookWithPeers): Outcome {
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
      return { role: 'member', inQuorum: IN, votes: null, unmatched: 0, basis: 'member' };
  }
}

/**
 * The rule `hub`: the leader alone listens on the quorum port and learners dial it, while everybody
 * listens on the election port and, in every state, on the client port.
 */
function hubStanding(
  given: LookWithPeers,
  rule: { readonly port: string; readonly election: string },
): Outcome {
  const { folded, size, persistence, settings } = given;
  const peers = given.quorumPeers.asMembers;
  if (isListening(folded, rule.port)) {
    const judged = judgeVotes(given, peers, specOf(settings.profile, rule.port), 1);
    const verifier = verifierOf(settings.ensemble);
    const inQuorum =
      verifier === null ? judged.inQuorum : verifiedMembership(given, verifier, judged.votes ?? 1);
    return { role: 'leader', basis: 'leader', ...judged, inQuorum };
  }
  const dialled = linksOf(peers).filter((link) => link.direction === 'outbound');
  const usable = dialled.find((link) => isUsable(link, persistence));
  const held = usable ?? dialled.find((link) => isLinkSeenTwice(link, persistence));
  if (held !== undefined) {
    const inQuorum = usable === undefined ? OUT : IN;
    return { role: 'learner', inQuorum, basis: `learner ${held.key}`, leader: held };
  }
  if (isListening(folded, rule.election)) return LOOKING;
  if (folded.listeners.length === 0) return ABSENT;
  if (size === 1) return { role: 'standalone', inQuorum: IN, basis: 'standalone' };
  const inQuorum = size === null ? unknownFor('ensemble-size') : OUT;
  return { role: 'unknown', inQuorum, basis: NO_BASIS };
}

/**
 * The rule `star`: every voter listens on one port, and most links are between the leader and the others.
 * Where the followers dial, they fetch from the leader there, which dials them only to announce itself: so
 * most links come in to the leader, and most go out elsewhere. Where the leader dials, it is the reverse.
 */
function starStanding(given: LookWithPeers, rule: Extract<QuorumRule, { kind: 'star' }>): Outcome {
  const { size, persistence, quorumPeers } = given;
  const links = linksOf(quorumPeers.asMembers).filter((link) => isLinkSeenTwice(link, persistence));
  const held = withoutLeftovers(
    links.filter((link) => link.state === 'up' || link.state === 'stalled'),
  );
  const leading: Direction = rule.dials === 'followers' ? 'inbound' : 'outbound';
  const withFollowers = held.filter((link) => link.direction === leading);
  const withLeader = held.filter((link) => link.direction !== leading);
  const tried = new Set(links.filter(isAttempt).map(({ peer }) => peer));
  // Whoever has no vote fetches from the leader as well, so that it shows one whom no member follows.
  const isFetchedFrom =
    rule.dials === 'followers' &&
    held.length === 0 &&
    quorumPeers.others.some((link) => isUsable(link, persistence));
  // In some releases the leader dials each voter too: it has as many links of either kind, with several peers, or with one
  // while it dials another in vain. A follower has them with its leader alone.
  const followers = new Set(withFollowers.filter(isInUse).map(({ peer }) => peer));
  const surplus = withFollowers.length - withLeader.length;
  const hasMany = followers.size > 0 && followers.size + tried.size > 1;
  const leads = surplus > 0 || (surplus === 0 && hasMany) || isFetchedFrom || size === 1;
  // One who fetches may still try the leader before for a moment. Who lost the leader alone asks the others for votes meanwhile.
  const { nowMs, persistMs } = persistence;
  const triesOn =
    rule.dials === 'followers' &&
    links
      .filter(isAttempt)
      .flatMap(({ rows }) => rows)
      .some((row) => nowMs - heldOfRow(persistence, row).sinceMs > persistMs);
  const star = { links, tried, triesOn, withLeader, withFollowers };
  return leads && !isObserver(given.members)
    ? asLeader(given, specOf(given.settings.profile, rule.port), star)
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
  given: LookWithPeers,
  spec: PortSpec,
  { tried, withFollowers }: StarLinks,
): Outcome {
  const { size, majority } = given;
  // A peer that has to be dialled and does not answer at once is no follower: what comes in from it
  // may be the leftover of a link that its end knows no more.
  const following = new Set(withFollowers.map(({ peer }) => peer));
  const followers = given.quorumPeers.asMembers.filter(
    ({ address }) => following.has(address) && !tried.has(address),
  );
  const judged = judgeVotes(given, followers, spec, 1);
  // Where a mesh hides whose links come in, those that are dialled are none of them all the same.
  const most = size === null ? Number.POSITIVE_INFINITY : size - tried.size;
  const votes = judged.votes === null ? null : Math.min(judged.votes, most);
  const leading = withVotes(judged, votes, majority);
  // Who leads stops trying the others soon; who looks for a leader never does.
  if (leading.inQuorum.kind === 'out' && tried.size > 0) return LOOKING;
  return { role: 'leader', basis: IN_A_STAR, ...leading };
}

/** What any other member is: a learner where one of its links is with a leader. */
function asFollower(
  given: LookWithPeers,
  { links, tried, triesOn, withLeader, withFollowers }: StarLinks,
): Outcome {
  const { size, majority, persistence, quorumPeers } = given;
  const linked = new Set(
    quorumPeers.asMembers.filter(({ status }) => status === 'linked').map(({ address }) => address),
  );
  const carries = (link: Link): boolean =>
    linked.has(link.peer) && isUsable(link, persistence) && !isLeftover(link);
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
  if (size === null && links.length === 0 && isOnlyLook(persistence)) {
    return { role: 'unknown', inQuorum: unknownFor('ensemble-size'), basis: NO_BASIS };
  }
  // What is left of an election is no link with a leader: one who has a leader dials nobody else.
  if (leader === undefined || triesOn || (tried.size > 0 && surplusOf(leader) <= 0)) return LOOKING;
  // Nor is one in the company of fewer than a majority: those who do not even refuse are not there.
  const unanswered = links.filter((link) => isUnanswered(link, persistence));
  const silent = new Set(unanswered.map(({ peer }) => peer)).size;
  if (size !== null && majority !== null && size - silent < majority) return LOOKING;
  const inQuorum = carries(leader) ? IN : OUT;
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
  given: LookWithPeers,
  rule: Extract<QuorumRule, { kind: 'pairwise' }>,
): Outcome {
  const { members, quorumPeers, settings, majority } = given;
  const own = isObserver(members) ? 0 : 1;
  const judged = judgeVotes(given, quorumPeers.asMembers, specOf(settings.profile, rule.port), own);
  const votes = rule.voters === 'fixed' ? judged.votes : movingVotes(given, judged.votes);
  return { role: 'member', basis: 'member', ...withVotes(judged, votes, majority) };
}

/**
 * Without a majority a member belongs to the cluster unless it holds or tries links and none of them
 * carries. One that has no link at all is alone: the first to start, or the last to run. So is one that
 * has never had a link that carried, whomever it tries: the first to start knows dead addresses of others.
 */
function gossipStanding({ folded, persistence, quorumPeers }: LookWithPeers): Outcome {
  // A listing may have no timers: that this server tries another is then shown by the state alone.
  const isListed = folded.coverage.kind === 'listing';
  // An attempt is this server's own, and may end before a second reading: its second segment tells.
  const hasLinks = linksOf(quorumPeers.asMembers).some(
    (link) =>
      (isAttempt(link) && link.rows.some(({ retransmits }) => retransmits > 0)) ||
      (isListed && link.direction === 'outbound' && link.state !== 'up') ||
      (link.state !== 'closing' && isLinkSeenTwice(link, persistence)),
  );
  const belongs = !hasLinks || !persistence.everLinked || countLinked(quorumPeers.asMembers) > 0;
  const inQuorum = belongs ? IN : OUT;
  return { role: 'member', inQuorum, votes: null, unmatched: 0, basis: 'member' };
}

function anyRequiredListens({ folded, settings, members }: LookWithPeers): boolean {
  const required = requiredPorts(settings.profile, members);
  // Where nothing must be open, whatever is open shows that the server runs.
  return required.length === 0
    ? folded.listeners.length > 0
    : required.some(({ role }) => isListening(folded, role));
}
