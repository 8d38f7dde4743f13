import {
  type EnsembleMember,
  type EnsembleView,
  getCombinedLinkStatus,
  type MemberPairConnection,
} from '../../../common/model/ensemble.ts';
import { needsMajority, type QuorumRule } from '../../../common/model/profile.ts';
import {
  describeMembers,
  isMemberReportingQuorum,
  type MemberFacts,
  readVoteWeights,
} from './member-facts.ts';
import { listUncontestedFailures } from './partition.ts';
import { findSplitBrainRisk, type SplitBrainRisk } from './split-brain.ts';
import {
  countSpareVotes,
  type MemberNamePair,
  selectConnectedMembers,
  type VoterList,
} from './voter-list.ts';

/** The facts from which the effect of a member's failure or stop is computed. */
export interface EnsembleFacts {
  readonly rule: QuorumRule;
  /** The local member's voter list. Null if the number of voters is unknown. */
  readonly voterList: VoterList | null;
  /** The members that are known by name, including observers. */
  readonly members: readonly MemberFacts[];
  /** How many of the voters without a known name are confirmed to work. */
  readonly unnamedVotes: number;
  /**
   * The number of voters that the leader or the local member is connected with, including itself.
   * The count may include guesses, so it is only an upper bound. Null if nobody can count them.
   */
  readonly countedVotes: number | null;
  /**
   * The working voters that only other members list, such as a voter that a resize is adding. Their
   * state comes from the members that list them.
   */
  readonly unlistedVoters: readonly string[];
  readonly unreachablePairs: readonly MemberNamePair[];
}

/** Describes which members of the cluster work and how many more may fail. */
export interface ClusterQuorumState extends EnsembleFacts {
  readonly size: number | null;
  readonly majority: number | null;
  /** True if every member is counted as a voter, because no server has said which members vote. */
  readonly hasAssumedVoters: boolean;
  /**
   * The number of voting members that work. It includes followers that are connected to the leader
   * but cannot be identified, for example because a mesh proxy hides their addresses.
   */
  readonly workingVoters: number;
  /** The number of voters whose state is unknown. They are not included in `workingVoters`. */
  readonly unknownVoters: number;
  /** How many more voters may fail. Negative if the quorum is lost, and null if it is unknown. */
  readonly margin: number | null;
  /** Like `margin`, but without the voters whose state is unknown. */
  readonly minMargin: number | null;
  /** Only the servers' own lists count, because the configuration of a sidecar can be outdated. */
  readonly splitBrainRisk: SplitBrainRisk | null;
}

/** Computes the state of each member and the number of failures that the quorum can still tolerate. */
export function computeClusterQuorumState(
  view: EnsembleView,
  rule: QuorumRule,
): ClusterQuorumState {
  const { size, majority } = view.quorum;
  const links = view.links.filter(({ role }) => 'port' in rule && role === rule.port);
  const counter = findVoteCounter(view);
  const members = describeMembers(view, rule, links, counter);
  const countedVotes = counter?.report?.votes ?? null;
  const voterList = buildLocalVoterList(view);
  const facts: EnsembleFacts = {
    rule,
    voterList,
    members,
    countedVotes,
    unnamedVotes: Math.min(voterList?.unnamed ?? 0, countUnnamedVotes(view, members, countedVotes)),
    unlistedVoters: rule.kind === 'hub' ? listUnlistedVoters(view, members) : [],
    unreachablePairs: listUnreachablePairs(view, rule, links, members),
  };
  const { workingVoters, unknownVoters } = countVotersByState(facts, size);
  const hasQuorumRule = majority !== null || Boolean(voterList?.weights);
  const hasAssumedVoters = view.reports.get(voterList?.member ?? '')?.votersAssumed === true;
  const minMargin =
    hasQuorumRule && !hasAssumedVoters ? computeMargin(facts, workingVoters, majority) : null;
  return {
    ...facts,
    size,
    majority,
    hasAssumedVoters,
    workingVoters,
    unknownVoters,
    margin: unknownVoters > 0 ? null : minMargin,
    minMargin,
    splitBrainRisk: findSplitBrainRisk(
      listOwnVoterLists(members).filter(({ member }) => view.reports.get(member)?.votersStated),
    ),
  };
}

/** Returns false if no member is known or suspected to take part in a quorum. */
export function mayHaveQuorum({ members }: EnsembleFacts): boolean {
  return members.some(({ vote }) => vote === 'confirmed' || vote === 'guessed');
}

export function listOwnVoterLists(members: readonly MemberFacts[]): VoterList[] {
  return members.flatMap(({ voterList }) => voterList ?? []);
}

/**
 * Lists the voter lists by which `members` must be a quorum. A member whose own list is unknown is
 * assumed to have the `local` one.
 */
export function listApplicableVoterLists(
  members: readonly MemberFacts[],
  local: VoterList,
): VoterList[] {
  const own = listOwnVoterLists(members);
  return own.length > 0 && own.length === members.length ? own : [local, ...own];
}

/** Returns the names of as many of `members` as possible that can all reach each other. */
export function selectConnectedVoters(
  { unlistedVoters, unreachablePairs }: EnsembleFacts,
  members: readonly MemberFacts[],
): ReadonlySet<string> {
  const names = members.map(({ name }) => name);
  return selectConnectedMembers([...names, ...unlistedVoters], unreachablePairs);
}

function buildLocalVoterList(view: EnsembleView): VoterList | null {
  const { size } = view.quorum;
  const self = view.members.find((member) => member.self);
  if (size === null || self === undefined) return null;
  const voters = view.members.filter(({ voter }) => voter).map(({ name }) => name);
  const unnamed = Math.max(0, size - voters.length);
  return { member: self.name, voters, unnamed, weights: readVoteWeights(view, self.name) };
}

/**
 * Selects the member that provides the count of connected voters. The local member is preferred. If
 * the local member has no count, the only leader is selected.
 */
function findVoteCounter({
  members,
  leaders,
  quorum: { size },
}: EnsembleView): EnsembleMember | undefined {
  // Ignore members that report a different cluster size, as happens during a resize, because they
  // count a different set of voters.
  const counting = members.filter(
    (member) =>
      isMemberReportingQuorum(member) &&
      member.report?.votes !== null &&
      member.report?.size === size,
  );
  const leading = counting.filter(({ name }) => leaders.includes(name));
  return counting.find(({ self }) => self) ?? (leading.length === 1 ? leading[0] : undefined);
}

/** Returns a lower bound for the number of working voters that are not known by name. */
function countUnnamedVotes(
  { reports }: EnsembleView,
  members: readonly MemberFacts[],
  countedVotes: number | null,
): number {
  const mayVote = members.filter(({ vote }) => vote !== 'none');
  if (countedVotes !== null)
    return Math.max(0, countedVotes - mayVote.filter(({ isVoter }) => isVoter).length);
  // If all named members are followers, their leader is one of the unnamed voters.
  const areFollowers = mayVote.every(({ name }) => reports.get(name)?.role === 'learner');
  return Number(areFollowers && mayVote.some(({ isVoter, serving }) => isVoter && serving));
}

function listUnlistedVoters(view: EnsembleView, members: readonly MemberFacts[]): string[] {
  const listed = new Set(members.map(({ name }) => name));
  const isUnlisted = (name: string): boolean => !listed.has(name);
  const listers = members.filter(({ serving }) => serving);
  const names = listOwnVoterLists(listers).flatMap(({ voters }) => voters.filter(isUnlisted));
  // Every member that lists such a voter must confirm it, because one report may be stale.
  return [...new Set(names)].filter((voter) =>
    listers
      .filter(({ voterList }) => voterList?.voters.includes(voter))
      .every(({ name }) =>
        view.reports.get(name)?.availableVoters?.some((one) => view.resolveName(one) === voter),
      ),
  );
}

function countVotersByState(
  { members, countedVotes }: EnsembleFacts,
  size: number | null,
): Pick<ClusterQuorumState, 'workingVoters' | 'unknownVoters'> {
  const voters = members.filter(({ isVoter }) => isVoter);
  const failed = voters.filter(({ serving }) => serving === false).length;
  const possible = Math.max(0, (size ?? voters.length) - failed);
  if (countedVotes === null) {
    const workingVoters = Math.min(voters.filter(({ serving }) => serving).length, possible);
    return { workingVoters, unknownVoters: possible - workingVoters };
  }
  if (size === null) return { workingVoters: countedVotes, unknownVoters: 0 };
  const guessed = voters.filter(({ vote, serving }) => vote === 'guessed' && serving === null);
  return {
    workingVoters: Math.min(countedVotes, possible) - guessed.length,
    unknownVoters: guessed.length,
  };
}

/**
 * Computes how many voters may fail. Voters that cannot reach each other or cannot elect reduce the
 * margin, and so does a member with a stricter voter list, but never below zero while a quorum works.
 */
function computeMargin(
  facts: EnsembleFacts,
  workingVoters: number,
  majority: number | null,
): number | null {
  const { rule, voterList, members } = facts;
  if (voterList === null || !needsMajority(rule)) return null;
  const working = members.filter(({ serving }) => serving);
  // This number is negative if the leader is connected with fewer voters than claim to work.
  const unnamed = workingVoters - working.filter(({ isVoter }) => isVoter).length;
  // The list names the local member twice while its address is unknown, so `majority` is preferred.
  const current =
    majority === null
      ? countSpareVotes(voterList, { names: new Set(working.map(({ name }) => name)), unnamed })
      : workingVoters - majority;
  const electing = working.filter(({ canElect }) => canElect !== false);
  const votes = { names: selectConnectedVoters(facts, electing), unnamed: Math.max(0, unnamed) };
  const lists = listApplicableVoterLists(working, voterList);
  const spare = Math.min(...lists.map((list) => countSpareVotes(list, votes)));
  return Math.min(current, Math.max(0, spare));
}

/**
 * Returns true if two members must be connected and at least one of them reports the connection as
 * missing or failing.
 */
export function isRequiredConnectionFailing(link: MemberPairConnection): boolean {
  if (link.need !== 'needed') return false;
  const status = getCombinedLinkStatus(link);
  return status !== 'linked' && status !== 'unknown';
}

/** Lists the pairs of running members that cannot reach each other. */
function listUnreachablePairs(
  view: EnsembleView,
  rule: QuorumRule,
  links: readonly MemberPairConnection[],
  members: readonly MemberFacts[],
): MemberNamePair[] {
  const running = new Set(
    members.filter((member) => member.serving || member.running).map(({ name }) => name),
  );
  const pairs = [
    ...listUncontestedFailures(view),
    ...links.filter(
      (link) =>
        isRequiredConnectionFailing(link) ||
        (rule.kind === 'gossip' && link.sight.includes('troubled')),
    ),
  ].filter(({ between }) => between.every((name) => running.has(name)));
  return [...new Map(pairs.map(({ between }) => [between.join(' '), between])).values()];
}
