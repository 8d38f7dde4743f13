import { findMostFrequent, groupBy } from '../../model/collections.ts';
import {
  type EnsembleMember,
  type EnsembleTopology,
  getCombinedLinkStatus,
  type MemberPairConnection,
  type ReportedConnectionState,
} from '../../model/ensemble.ts';
import type { QuorumRule } from '../../model/profile.ts';
import type { VoterState } from '../../model/vocabulary.ts';
import { isMemberPairPartitioned, listMemberPairs } from './partition.ts';
import { findSplitBrainRisk, type SplitBrainRisk, type VoterList } from './split-brain.ts';

export interface MemberState {
  readonly name: string;
  readonly isVoter: boolean;
  readonly isLeader: boolean;
  readonly state: VoterState;
  /**
   * Why the member is out of the quorum, or null if the member is not out.
   * - `absent`: the member is not running or has no connection.
   * - `not-joined`: the member is running but has not joined a quorum.
   * - `disconnected`: the member reports a quorum, but the leader or the local member has lost its
   * connection to the member.
   */
  readonly reason: 'absent' | 'not-joined' | 'disconnected' | null;
}

/**
 * Describes which members of the cluster work and how many more may fail. Reports and the decision
 * whether a server may stop both use this model, so that they agree.
 */
export interface ClusterQuorumState {
  readonly size: number | null;
  readonly majority: number | null;
  /** The members that are known by name, including observers. */
  readonly members: readonly MemberState[];
  /**
   * The number of voting members that work. It includes followers that are connected to the leader
   * but cannot be identified, for example because a mesh proxy hides their addresses.
   */
  readonly workingVoters: number;
  /** The number of voters whose state is unknown. They are not included in `workingVoters`. */
  readonly unknownVoters: number;
  /** How many more voters may fail. Negative if the quorum is lost, and null if it is unknown. */
  readonly margin: number | null;
  /** Pairs of working voters that cannot reach each other. */
  readonly unreachablePairs: readonly (readonly [string, string])[];
  /**
   * The list of voters that each member is configured with, used to detect a split-brain risk.
   * Empty for systems that replicate their membership through consensus.
   */
  readonly voterLists: readonly VoterList[];
  readonly splitBrainRisk: SplitBrainRisk | null;
}

/**
 * Computes the state of each member and the number of failures that the quorum can still tolerate.
 * The majority is based on the local member's list of voters.
 */
export function computeClusterQuorumState(
  view: EnsembleTopology,
  rule: QuorumRule,
): ClusterQuorumState {
  const { size, majority } = view.quorum;
  const links = view.links.filter(({ role }) => 'port' in rule && role === rule.port);
  const counter = findVoteCounter(view);
  const members = evaluateMembers(view, links, counter);
  const voters = members.filter(({ isVoter }) => isVoter);
  const working = listWorkingVoters(members);
  const failed = voters.filter(({ state }) => state === 'out' || state === 'syncing').length;
  const possible = Math.max(0, (size ?? voters.length) - failed);
  const counted = counter?.report?.votes ?? null;
  const workingVoters =
    size === null && counted !== null ? counted : Math.min(counted ?? working.size, possible);
  const unknownVoters = counted === null ? possible - workingVoters : 0;
  const unreachablePairs = listUnreachablePairs(view, links).filter((pair) =>
    pair.every((name) => working.has(name)),
  );
  const counts = { size, members, workingVoters, unreachablePairs };
  const voterLists = listVoterLists(view, rule);
  // Reduce the failure tolerance if some voters cannot reach each other. The tolerance never drops
  // below zero while a majority still works.
  const effectiveVoters = Math.max(
    countRemainingVoters(counts, new Set()),
    Math.min(workingVoters, majority ?? 0),
  );
  return {
    ...counts,
    majority,
    unknownVoters,
    margin: majority === null || unknownVoters > 0 ? null : effectiveVoters - majority,
    voterLists,
    splitBrainRisk: findSplitBrainRisk(voterLists),
  };
}

export interface QuorumAfterStopResult {
  /**
   * Whether the quorum survives if the given members stop. The outcome is `unknown` if it depends
   * on voters whose state is unknown.
   */
  readonly outcome: 'kept' | 'unknown' | 'lost';
  /** The number of remaining working voters that can reach each other. */
  readonly remaining: number;
}

/** Checks whether a majority of working voters that can reach each other remains if the named members stop. */
export function checkQuorumIfMembersStop(
  model: ClusterQuorumState,
  names: readonly string[],
): QuorumAfterStopResult {
  const removed = new Set(names);
  const remaining = countRemainingVoters(model, removed);
  if (model.majority === null) return { outcome: 'unknown', remaining };
  if (remaining >= model.majority) return { outcome: 'kept', remaining };
  const unknown = Math.max(
    0,
    model.unknownVoters - countRemovedVoters(model.members, removed, 'unknown'),
  );
  return { outcome: remaining + unknown >= model.majority ? 'unknown' : 'lost', remaining };
}

/**
 * Returns true if the member's sidecar reports that the member is in a quorum and that its server
 * has no fault.
 */
export function isMemberReportingQuorum({ report }: EnsembleMember): boolean {
  return report?.inQuorum === true && report.verdict !== 'unknown' && report.fault === null;
}

/**
 * Selects the member that provides the count of connected voters. The local member is preferred. If
 * the local member has no count, the only leader is selected.
 */
function findVoteCounter({
  members,
  leaders,
  quorum: { size },
}: EnsembleTopology): EnsembleMember | undefined {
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

type StateAndReason = Pick<MemberState, 'state' | 'reason'>;
const WORKING: StateAndReason = { state: 'working', reason: null };
const UNKNOWN: StateAndReason = { state: 'unknown', reason: null };

function evaluateMembers(
  view: EnsembleTopology,
  links: readonly MemberPairConnection[],
  counter: EnsembleMember | undefined,
): MemberState[] {
  const witnesses = new Set(view.members.filter(isMemberReportingQuorum).map(({ name }) => name));
  const observations = groupBy(
    // Almost all pairs in a large ensemble are followers that have no connection and need none.
    links
      .filter(({ sight, need }) => need === 'needed' || sight[0] !== 'none' || sight[1] !== 'none')
      .flatMap(({ between: [a, b], sight: [fromA, fromB], need }) =>
        [
          { from: a, to: b, state: fromA },
          { from: b, to: a, state: fromB },
        ].filter(
          ({ from, state }) => witnesses.has(from) && (state !== 'none' || need === 'needed'),
        ),
      ),
    ({ to }) => to,
  );
  const countsAll = view.quorum.size !== null && (counter?.report?.votes ?? 0) >= view.quorum.size;

  function evaluateMember(member: EnsembleMember): StateAndReason {
    const reported = readReportedState(member);
    if (member.self || reported.state === 'out' || reported.state === 'syncing') return reported;
    if (countsAll && member.voter) return WORKING;
    const observed = observations.get(member.name) ?? [];
    const byCounter = inferStateFromLinks(observed.filter(({ from }) => from === counter?.name));
    if (reported.state === 'working')
      return byCounter.state === 'out' ? { state: 'out', reason: 'disconnected' } : WORKING;
    return byCounter.state === 'unknown' ? inferStateFromLinks(observed) : byCounter;
  }

  return view.members.map((member) => ({
    name: member.name,
    isVoter: member.voter,
    isLeader: view.leaders.includes(member.name),
    ...evaluateMember(member),
  }));
}

function readReportedState(member: EnsembleMember): StateAndReason {
  const { report, syncing } = member;
  if (syncing) return { state: 'syncing', reason: null };
  if (report === null || report.verdict === 'unknown') return UNKNOWN;
  if (report.role === 'absent') return { state: 'out', reason: 'absent' };
  if (report.inQuorum === null) return UNKNOWN;
  return isMemberReportingQuorum(member) ? WORKING : { state: 'out', reason: 'not-joined' };
}

/**
 * Infers whether a member works from the state of the connections that healthy members have with
 * it.
 */
function inferStateFromLinks(
  observed: readonly { readonly state: ReportedConnectionState }[],
): StateAndReason {
  const states = observed.map(({ state }) => state);
  // Check for failing connections first, because an idle connection can still look healthy long
  // after a network partition began.
  if (states.includes('troubled')) return { state: 'out', reason: 'not-joined' };
  if (states.includes('up')) return WORKING;
  return states.length === 0 || states.includes('unknown')
    ? UNKNOWN
    : { state: 'out', reason: 'absent' };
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

function listUnreachablePairs(
  view: EnsembleTopology,
  links: readonly MemberPairConnection[],
): ClusterQuorumState['unreachablePairs'] {
  const pairs = [
    ...listMemberPairs(view).filter(isMemberPairPartitioned),
    ...links.filter(isRequiredConnectionFailing),
  ];
  return [...new Map(pairs.map(({ between }) => [between.join(' '), between])).values()];
}

function listWorkingVoters(members: readonly MemberState[]): Set<string> {
  return new Set(
    members.filter(({ isVoter, state }) => isVoter && state === 'working').map(({ name }) => name),
  );
}

function countRemovedVoters(
  members: readonly MemberState[],
  removed: ReadonlySet<string>,
  wanted: VoterState,
): number {
  return members.filter(
    ({ name, isVoter, state }) => isVoter && state === wanted && removed.has(name),
  ).length;
}

/** Returns a lower bound for the number of working voters that remain and that can all reach each other. */
function countRemainingVoters(
  {
    members,
    workingVoters,
    unreachablePairs,
  }: Pick<ClusterQuorumState, 'members' | 'workingVoters' | 'unreachablePairs'>,
  removed: ReadonlySet<string>,
): number {
  const working = listWorkingVoters(members);
  // The leader's count can include unidentified voters, for example behind a mesh proxy. To be
  // safe, subtract one unidentified voter for each stopping voter whose state is unknown.
  const unidentified = Math.max(
    0,
    workingVoters - working.size - countRemovedVoters(members, removed, 'unknown'),
  );
  const removedWorking = countRemovedVoters(members, removed, 'working');
  let connected = working.size - removedWorking + unidentified;
  let pairs = unreachablePairs.filter((pair) => !pair.some((name) => removed.has(name)));
  // Finding the largest group of voters that all reach each other is NP-hard. As an approximation,
  // drop the voter with the most unreachable peers until no unreachable pair remains. The result
  // can be too low but never too high.
  while (pairs.length > 0) {
    const [worst] = findMostFrequent(pairs.flat());
    pairs = pairs.filter(([a, b]) => a !== worst && b !== worst);
    connected -= 1;
  }
  return Math.max(0, Math.min(connected, workingVoters - removedWorking));
}

/**
 * Returns each member's list of voters, so that the lists can be checked for a split-brain risk.
 * The risk exists only in systems where each server counts votes against its own configuration file
 * (quorum rule `hub`). Other systems replicate their membership, so the result is empty for them.
 */
function listVoterLists({ members }: EnsembleTopology, rule: QuorumRule): VoterList[] {
  if (rule.kind !== 'hub') return [];
  return members.flatMap(({ name, report }) =>
    report?.voters ? { member: name, voters: report.voters } : [],
  );
}
