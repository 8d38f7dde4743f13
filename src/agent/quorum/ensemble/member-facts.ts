/**
 * Describes each member once, as well as the reports allow. The report and `diagnose` show these facts,
 * and the hold and `rollout` use the part that `stop/stop-facts.ts` confirms.
 */

import type {
  EnsembleMember,
  EnsembleView,
  MemberPairConnection,
  ReportedConnectionState,
} from '../../../common/model/ensemble.ts';
import type { MemberReport } from '../../../common/model/evidence.ts';
import { holdsShards, type QuorumRule } from '../../../common/model/profile.ts';
import type { VoterState } from '../../../common/model/vocabulary.ts';
import { groupVoterWeights, type VoteWeights } from '../../../common/model/vote-weights.ts';
import { findLeaders } from './leaders.ts';
import type { VoterList } from './voter-list.ts';

export interface MemberFacts {
  readonly name: string;
  /** True if the member is a voter according to the local member's list. */
  readonly isVoter: boolean;
  readonly isLeader: boolean;
  /** Whether the server runs. Null if the member itself could not be observed. */
  readonly running: boolean | null;
  /**
   * Whether the member takes part in a working quorum. An observer that does so is `confirmed` too,
   * because the voter lists decide whose vote counts.
   * - `confirmed`: the member says so, or another member identifies its working connection.
   * - `guessed`: some evidence says so, but not enough to rely on. For example, the member is still
   *   syncing, or a connection from an unknown address was attributed to it.
   * - `none`: the member is known to take no part.
   * - `unknown`: there is no evidence.
   */
  readonly vote: 'confirmed' | 'guessed' | 'none' | 'unknown';
  /** Whether a write through the member would commit. A member can vote without serving clients. */
  readonly serving: boolean | null;
  /**
   * Why `serving` is false.
   * - `absent`: the member is not running or has no connection.
   * - `not-joined`: the member is running but has not joined a quorum, or its server has a fault.
   * - `syncing`: the member is still copying data from the leader.
   * - `disconnected`: the member reports a quorum, but the leader or the local member has lost its
   *   connection to the member.
   */
  readonly reason: 'absent' | 'not-joined' | 'syncing' | 'disconnected' | null;
  /** Whether the member can take part in the next election. Null without its own report. */
  readonly canElect: boolean | null;
  /**
   * The list against which the member counts votes. Null if it is unknown, or if the system
   * replicates its membership, so that the members cannot have lists of their own.
   */
  readonly voterList: VoterList | null;
}

/** Converts the facts to the state that reports show. */
export function getVoterState({ serving, reason }: MemberFacts): VoterState {
  if (serving === null) return 'unknown';
  if (serving) return 'working';
  return reason === 'syncing' ? 'syncing' : 'out';
}

/**
 * Returns true if the member's sidecar reports that the member is in a quorum and that its server
 * has no fault.
 */
export function isMemberReportingQuorum({ report }: EnsembleMember): boolean {
  return report?.inQuorum === true && report.verdict !== 'unknown' && report.fault === null;
}

/** Returns true if the view includes the report of at least one other member. */
export function hasPeerReports({ reports }: EnsembleView): boolean {
  return reports.size > 1;
}

/** Returns the vote weights in a member's report, under the names that the local member uses. */
export function readVoteWeights(view: EnsembleView, name: string): VoteWeights | null {
  const report = view.reports.get(name);
  // Members outside Kubernetes may all have the same host name.
  const resolve = (voter: string) =>
    voter === report?.member.name ? name : view.resolveName(voter);
  return groupVoterWeights(
    (report?.weights ?? []).map((one) => ({ ...one, name: resolve(one.name) })),
  );
}

type Participation = Pick<MemberFacts, 'vote' | 'serving' | 'reason'>;
const WORKING: Participation = { vote: 'confirmed', serving: true, reason: null };
const UNKNOWN: Participation = { vote: 'unknown', serving: null, reason: null };
const ABSENT: Participation = { vote: 'none', serving: false, reason: 'absent' };

/**
 * Builds the facts of every member. `links` are the connections on the quorum port, and `counter` is
 * the member that counts the connected voters, which is usually the leader.
 */
export function describeMembers(
  view: EnsembleView,
  rule: QuorumRule,
  links: readonly MemberPairConnection[],
  counter: EnsembleMember | undefined,
): MemberFacts[] {
  const witnesses = new Set(view.members.filter(isMemberReportingQuorum).map(({ name }) => name));
  const observations = groupObservationsByMember(links, witnesses);
  const countsAll = view.quorum.size !== null && (counter?.report?.votes ?? 0) >= view.quorum.size;
  const leaders = findLeaders(view, rule);

  function isIdentifiedByCounter(name: string): boolean {
    const peers = view.reports.get(counter?.name ?? '')?.peers.entries ?? [];
    return peers.some((peer) => peer.status === 'linked' && view.resolveName(peer.name) === name);
  }

  function evaluateParticipation(member: EnsembleMember): Participation {
    const { name, self, voter } = member;
    const own = readOwnParticipation(member, view.reports.get(name), rule, witnesses.size > 0);
    if (self || own.serving === false) return own;
    const observed = observations.get(name) ?? [];
    const byCounter = inferFromLinks(observed.filter(({ from }) => from === counter?.name));
    if (own.serving) {
      return byCounter.serving === false && !(countsAll && voter)
        ? { vote: 'guessed', serving: false, reason: 'disconnected' }
        : WORKING;
    }
    if (countsAll && voter) {
      if (byCounter.serving || isIdentifiedByCounter(name)) return WORKING;
      // The count includes a connection that matches no member. A report may attribute it to this
      // voter, unless the voter is silent while other sidecars can be asked.
      return { vote: 'guessed', serving: hasPeerReports(view) ? null : true, reason: null };
    }
    return byCounter.serving === null ? inferFromLinks(observed) : byCounter;
  }

  return view.members.map((member) => {
    const { name, voter, report } = member;
    const voters = rule.kind === 'hub' ? report?.voters : null;
    const isObserved = report !== null && report.verdict !== 'unknown';
    return {
      name,
      isVoter: voter,
      isLeader: leaders.includes(name),
      running: isObserved ? report.role !== 'absent' : null,
      ...evaluateParticipation(member),
      canElect: view.reports.get(name)?.atRisk !== true && (isObserved || null),
      voterList: voters
        ? { member: name, voters, unnamed: 0, weights: readVoteWeights(view, name) }
        : null,
    };
  });
}

interface LinkObservation {
  readonly from: string;
  readonly state: ReportedConnectionState;
}

/** Collects what the `witnesses` report about their connections to each member. */
function groupObservationsByMember(
  links: readonly MemberPairConnection[],
  witnesses: ReadonlySet<string>,
): ReadonlyMap<string, readonly LinkObservation[]> {
  return Map.groupBy(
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
}

function readOwnParticipation(
  member: EnsembleMember,
  report: MemberReport | undefined,
  rule: QuorumRule,
  isQuorumReported: boolean,
): Participation {
  if (member.syncing) return { vote: 'guessed', serving: false, reason: 'syncing' };
  if (report === undefined || report.verdict === 'unknown') return UNKNOWN;
  if (report.role === 'absent') return ABSENT;
  if (report.inQuorum === null) return UNKNOWN;
  if (isMemberReportingQuorum(member)) return WORKING;
  const vote = evaluateVoteWithoutService(report, rule, isQuorumReported);
  return { vote, serving: false, reason: 'not-joined' };
}

/** Decides whether a running member that serves no clients may still vote. */
function evaluateVoteWithoutService(
  { role, fault, links, quorum }: MemberReport,
  rule: QuorumRule,
  isQuorumReported: boolean,
): MemberFacts['vote'] {
  // Without lasting connections to peers, nothing shows whether a server that ignores status requests works.
  // A single voter has such connections only with observers, which suffice to show a hidden client port.
  if (!('port' in rule) || (quorum.size === 1 && fault !== 'port-closed'))
    return fault === 'hung' ? 'guessed' : 'none';
  const peers = links.entries
    .filter((link) => link.role === rule.port && link.state === 'up')
    .map(({ peer }, index) => peer ?? index);
  if (peers.length === 0) return 'none';
  const reachesQuorum = role === 'learner' || 2 * (1 + new Set(peers).size) > (quorum.size ?? 0);
  // With the rule `hub`, these connections exist only in a quorum or while one forms, and the
  // client port plays no part in voting.
  if (rule.kind === 'hub')
    return fault === 'port-closed' && reachesQuorum ? 'confirmed' : 'guessed';
  // Other systems stay connected without a quorum. Their connections suggest a vote only if a
  // quorum exists, or if the member's fault would hide that quorum. One lost shard makes every
  // member refuse clients, although the others still vote on its failover.
  const mayHideQuorum =
    fault === 'port-closed' ||
    fault === 'commits-stalled' ||
    fault === 'hung' ||
    (fault === 'not-serving' && holdsShards(rule));
  return isQuorumReported || (mayHideQuorum && reachesQuorum) ? 'guessed' : 'none';
}

/** Infers whether a member works from the connections that working members have with it. */
function inferFromLinks(observed: readonly LinkObservation[]): Participation {
  const states = observed.map(({ state }) => state);
  // Check for failing connections first, because an idle connection can still look healthy long
  // after a network partition began.
  if (states.includes('troubled')) return { vote: 'guessed', serving: false, reason: 'not-joined' };
  if (states.includes('up')) return WORKING;
  return states.length === 0 || states.includes('unknown') ? UNKNOWN : ABSENT;
}
