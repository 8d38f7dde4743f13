/**
 * Decides what the preStop hook does with the assessment of a stop. A hook can only delay a stop, so
 * it also lets the server go if waiting cannot help the quorum.
 */
import { compareNames } from '../../model/member-names.ts';
import { holdsShards, needsMajority } from '../../model/profile.ts';
import type { MemberRole, StopRelease } from '../../model/vocabulary.ts';
import { type EnsembleFacts, mayHaveQuorum } from '../ensemble/quorum-model.ts';
import { isQuorum, type VoterList } from '../ensemble/voter-list.ts';
import { computeMajorityThreshold } from '../members/resolve-members.ts';
import { assessStop, isIndispensable } from './assess-stop.ts';
import {
  buildStopFacts,
  type StopEvidence,
  type StopFacts,
  type StopMember,
} from './stop-facts.ts';

/** Another member whose sidecar has announced that its server is about to stop. */
export interface StoppingPeer {
  readonly name: string;
  /** All sidecars sort the stopping members by pod name, so they agree on which stops first. */
  readonly pod: string;
  /**
   * `held` means that its hook is waiting, and `going` that its hook has been answered. `gone` means
   * that its sidecar has stopped responding since. `replaced` means that it has a new pod whose sidecar
   * has not responded, which shows that the StatefulSet still wants the member.
   */
  readonly state: 'held' | 'going' | 'gone' | 'replaced';
  /** True if two polls in a row have shown its hook waiting. A stray request with a short wait never does. */
  readonly keepsWaiting: boolean;
}

export interface StopDecisionInput {
  /** The ensemble as the sidecar's report shows it. */
  readonly reported: EnsembleFacts;
  readonly evidence: StopEvidence;
  /** The name of the member whose pod is terminating, as it appears in `reported.members`. */
  readonly name: string;
  /**
   * The number of voters in the sidecar's configuration. It can exceed the number that the server
   * reports, because some servers remove failed voters from their list.
   */
  readonly configuredSize: number | null;
  /** How long the member has been out without seeing a quorum, or null if it is not known to be out. */
  readonly outForMs: number | null;
  /** True if this sidecar has seen its member in a quorum. */
  readonly wasInQuorum: boolean;
  readonly stopping: readonly StoppingPeer[];
  /**
   * How many times this sidecar has polled all other sidecars since its server was asked to stop.
   * Null if it does not poll them, or for a dry run.
   */
  readonly rounds: number | null;
  readonly role: MemberRole;
  /** True if the sidecars of other voters respond or have responded. */
  readonly hasPeerReports: boolean;
}

/**
 * Whether the server of a terminating pod may stop now (`allowed`) or must wait to preserve the
 * quorum (`held`). `reason` is phrased so that it can follow "because" in a message.
 */
export interface StopDecision {
  readonly kind: 'allowed' | 'held';
  readonly reason: string;
  /** Why the server may stop although the stop is not known to be safe. Null if it is safe or held. */
  readonly release: StopRelease | null;
  /** True if the stop is allowed because the other voters can elect a leader without this one. */
  readonly reliesOnElection: boolean;
}

/** A request, with the facts as they are if the members that cannot be asked work as they seem to. */
interface HoldRequest extends StopDecisionInput {
  readonly facts: StopFacts;
}

/**
 * How many times the other sidecars must be polled before a server may stop. By then, every sidecar
 * knows which other members are terminating at the same time.
 */
const MIN_ROUNDS = 2;
/**
 * If no voter works and the local member has been out of the quorum for this long, its server may
 * stop, because further waiting is unlikely to restore the quorum.
 */
const MAX_ELECTION_MS = 60_000;
/** After this time out of the cluster, the peers' reports are newer than the loss of the connections. */
const MIN_OUT_MS = 5_000;

/**
 * Decides whether the server of a terminating pod may stop now or must wait to preserve the quorum.
 * If several pods terminate at once, the one whose name sorts first stops first.
 */
export function decideIfServerMayStop(request: StopDecisionInput): StopDecision {
  const { reported, evidence, name, rounds, stopping } = request;
  const facts = buildStopFacts(reported, evidence, { trustsConnections: true });
  const input = { ...request, facts };
  const self = facts.members.find((member) => member.name === name);
  if (self?.running === false) return release('not-running', 'the server is not running');
  if (self !== undefined && !mayAffectOthers(facts, self))
    return release('no-vote', 'this member has no vote');
  const ahead = stopping.filter(
    ({ pod, state }) => state !== 'held' || compareNames(pod, name) < 0,
  );
  const circumstances = { ahead: ahead.map((peer) => peer.name) };
  const assessment = assessStop(facts, name, circumstances);
  // Only the member's own list can release it, because a peer's list may be wrong or outdated.
  const isNeeded = facts.voterList !== null && isIndispensable(facts.voterList, name);
  if (isNeeded && assessment.kind === 'refuse' && assessment.risk === 'too-few-voters')
    return decideForIndispensableMember(input, assessment.reason);
  if (rounds !== null && rounds < MIN_ROUNDS)
    return hold('quorum-probe is still checking whether other members are also stopping');
  if (assessment.kind === 'safe') {
    const { reason } = assessment;
    return assessStop(buildStopFacts(reported, evidence), name, circumstances).kind === 'safe'
      ? { kind: 'allowed', reason, release: null, reliesOnElection: true }
      : {
          ...release('unconfirmed', `${reason}, judging by connections alone`),
          reliesOnElection: true,
        };
  }
  const released = findReasonToRelease(input, self);
  if (released !== null) return released;
  if (assessment.kind === 'unknown' && !canStateBecomeKnown(input, self))
    return release('unknown', `it is unknown whether the stop is safe: ${assessment.reason}`);
  const first = ahead.at(-1);
  return hold(`${assessment.reason}${first === undefined ? '' : `; ${first.pod} stops first`}`);
}

/**
 * Returns false if no evidence about the other members can be expected. A follower connects only to
 * its leader, whereas a leader, or a member that connects to everyone, would see the others if they worked.
 */
function canStateBecomeKnown(
  { facts, role, hasPeerReports, wasInQuorum, outForMs }: HoldRequest,
  self: StopMember | undefined,
): boolean {
  const { rule, voterList } = facts;
  if (voterList === null) return false;
  // A member that has just lost its leader learns more if it rejoins, and the election may need its vote.
  const hasLostLeader = wasInQuorum && (self?.vote === 'none' || self?.vote === 'guessed');
  if (hasLostLeader && (outForMs ?? 0) < MAX_ELECTION_MS) return true;
  const expectsConnections = 'port' in rule && (role === 'leader' || role === 'member');
  return hasPeerReports || (expectsConnections && voterList.unnamed === 0);
}

/**
 * Returns false for an observer that no member counts as a voter and that holds no shard. While the
 * data is diverged, an observer's copy matters too, because a restart can replace it with the wrong one.
 */
function mayAffectOthers(facts: StopFacts, { name, isVoter, stopRisk }: StopMember): boolean {
  return (
    isVoter ||
    stopRisk !== null ||
    facts.data.kind === 'diverged' ||
    holdsShards(facts.rule) ||
    facts.members.some(({ voterList }) => voterList?.voters.includes(name))
  );
}

function decideForIndispensableMember(input: HoldRequest, reason: string): StopDecision {
  const { facts, configuredSize } = input;
  // Some servers remove a failed voter from their list, but the stop must still wait for that voter
  // to return.
  const size = configuredSize ?? 0;
  const awaitsVoter = !facts.voterList?.weights && size > computeMajorityThreshold(size);
  return awaitsVoter
    ? (releaseIfSetIsDeleted(input) ??
        hold(`${reason}, and the other configured voters have not joined`))
    : release('indispensable', `${reason}, so waiting would not help`);
}

/** Allows an unsafe stop if waiting cannot help. Returns null if it can. */
function findReasonToRelease(
  input: HoldRequest,
  self: StopMember | undefined,
): StopDecision | null {
  const { facts, outForMs, stopping } = input;
  const deleted = releaseIfSetIsDeleted(input);
  if (deleted !== null || self === undefined || self.stopRisk !== null) return deleted;
  if (self.vote !== 'none') return null;
  // The last report of a stopping or crashed member can still show a cluster that ended with its exit.
  const staying = facts.members.filter(({ name }) => !stopping.some((peer) => peer.name === name));
  const isClusterWorking =
    (outForMs ?? 0) >= MIN_OUT_MS && staying.some(({ vote }) => vote === 'confirmed');
  if (!needsMajority(facts.rule) && isClusterWorking)
    return release('not-in-cluster', 'this member is not in the cluster');
  if (mayHaveQuorum(facts) || facts.voterList === null) return null;
  if (outForMs !== null && outForMs >= MAX_ELECTION_MS)
    return release(
      'no-quorum',
      `this member has been out of the quorum for ${Math.round(outForMs / 1000)} s`,
    );
  // Just after the quorum has ended, a peer's report may not show yet that its server has returned.
  const hasRecentReports = outForMs === null || outForMs >= MIN_OUT_MS;
  return needsMajority(facts.rule) && hasRecentReports
    ? releaseIfElectionIsImpossible(facts, facts.voterList)
    : null;
}

/**
 * Allows the stop if the StatefulSet is being deleted or scaled down. Anyone can make a sidecar
 * announce a stop, so announcements alone prove nothing: one member must really be gone, and a member
 * that keeps running after its answer does not count. While the data is diverged, a wrong guess could
 * spread the wrong data, whereas waiting only delays a deletion until the hook's timeout.
 */
function releaseIfSetIsDeleted(request: HoldRequest): StopDecision | null {
  const { facts, stopping } = request;
  const { members, voterList, data } = facts;
  if (data.kind === 'diverged') return null;
  const isCounted = ({ name }: { readonly name: string }): boolean =>
    holdsShards(facts.rule) || !members.some((one) => one.name === name && !one.isVoter);
  const counted = stopping.filter(isCounted);
  if (voterList === null || !counted.some(({ state }) => state === 'gone')) return null;
  const size = holdsShards(facts.rule)
    ? members.length
    : voterList.voters.length + voterList.unnamed;
  const count =
    Number(isCounted(request)) +
    counted.filter(({ state, keepsWaiting }) => state === 'gone' || keepsWaiting).length;
  const threshold = holdsShards(facts.rule) ? size : computeMajorityThreshold(size);
  return count > Math.min(threshold, size - 1)
    ? release(
        'all-stopping',
        `${count} of the ${size} voters are stopping, so waiting cannot preserve the quorum`,
      )
    : null;
}

/**
 * Allows the stop if too few voters run to form a quorum. If enough run, the stop waits for the
 * election, because a hung voter looks like a candidate until then.
 */
function releaseIfElectionIsImpossible(
  { members }: EnsembleFacts,
  list: VoterList,
): StopDecision | null {
  const possible = members.filter(({ running }) => running !== false).map(({ name }) => name);
  return isQuorum(list, { names: new Set(possible), unnamed: list.unnamed })
    ? null
    : release('no-quorum', 'too few voters are running to form a quorum, even with this member');
}

function release(cause: StopRelease, reason: string): StopDecision {
  return { kind: 'allowed', reason, release: cause, reliesOnElection: false };
}

export function hold(reason: string): StopDecision {
  return { kind: 'held', reason, release: null, reliesOnElection: false };
}
