/**
 * Decides what the preStop hook does with the checks of a stop. A hook can only delay a stop, so it
 * also lets the server go if waiting cannot help the quorum.
 */

import { type EnsembleFacts, mayHaveQuorum } from '../../agent/quorum/ensemble/quorum-model.ts';
import { computeMajorityThreshold } from '../../agent/quorum/members/resolve-members.ts';
import { compareNames } from '../../common/model/member-names.ts';
import { holdsShards, needsMajority } from '../../common/model/profile.ts';
import {
  blocksStop,
  isAboutData,
  isStopSafe,
  joinReasons,
  leaveCheckUnknown,
  MAX_ELECTION_MS,
  SETTLE_MS,
  type StopCheck,
} from '../../common/model/stop-checks.ts';
import type { MemberRole, StopRelease } from '../../common/model/vocabulary.ts';
import { assessStop } from './assess-stop.ts';
import {
  buildStopFacts,
  type StopEvidence,
  type StopFacts,
  type StopMember,
} from './stop-facts.ts';
import { isIndispensable } from './vote-checks.ts';

/** Another member whose sidecar has announced that its server is about to stop. */
export interface StoppingPeer {
  readonly name: string;
  /** All sidecars sort the stopping members by pod name, so they agree on which stops first. */
  readonly pod: string;
  /** True while its hook waits. Otherwise its hook has been answered, or its sidecar no longer responds. */
  readonly isHeld: boolean;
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
  /** How long the member has had no vote and seen no quorum, or null if it is not known to be out. */
  readonly outForMs: number | null;
  /** True if this sidecar has seen its member in a quorum, or with a stalled connection to a leader. */
  readonly wasInQuorum: boolean;
  /** True if a report of the last `SETTLE_MS` showed the server stopped or certainly outside the cluster. */
  readonly hadNoVoteRecently: boolean;
  /** How long a connection on the quorum port has been stalled, or null if none is. */
  readonly stalledForMs: number | null;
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
  readonly checks: readonly StopCheck[];
}

interface HoldRequest extends StopDecisionInput {
  readonly facts: StopFacts;
  readonly self: StopMember | undefined;
}

type Release = Pick<StopDecision, 'release' | 'reason'>;

/**
 * How many times the other sidecars must be polled before a server may stop. By then, every sidecar
 * knows which other members are terminating at the same time.
 */
const MIN_ROUNDS = 2;

/**
 * Decides whether the server of a terminating pod may stop now or must wait to preserve the quorum.
 * If several pods terminate at once, the one whose name sorts first stops first.
 */
export function decideIfServerMayStop(input: StopDecisionInput): StopDecision {
  const { name, rounds, stopping } = input;
  const facts = buildStopFacts(input.reported, input.evidence);
  const request = { ...input, facts, self: facts.members.find((one) => one.name === name) };
  const ahead = stopping.filter(({ pod, isHeld }) => !isHeld || compareNames(pod, name) < 0);
  const checks = assessStop(facts, name, {
    ahead: ahead.map((peer) => peer.name),
    canObserveOthers: canStateBecomeKnown(request),
  });
  const blocking = checks.filter(blocksStop);
  // The releases concern the voter, so they do not apply to a data server that runs beside it.
  const isDataAtRisk =
    facts.requirements.dataCheck === 'data-server' &&
    request.self?.status?.replication !== undefined &&
    blocking.some(isAboutData);
  const needless = isDataAtRisk ? null : releaseIfCheckIsNeedless(request, blocking);
  if (needless !== null) return { kind: 'allowed', ...needless, checks };
  if (rounds !== null && rounds < MIN_ROUNDS) {
    const reason = 'quorum-probe is still checking whether other members are also stopping';
    return holdToObserve(reason, checks);
  }
  if (blocking.length === 0 && mayBeJoining(request))
    return holdToObserve('the server may be about to join the cluster', checks);
  const released = blocking.length === 0 ? allowStop(checks) : releaseFailedMember(request);
  if (released !== null && !isDataAtRisk) return { kind: 'allowed', ...released, checks };
  const failed = blocking.filter(({ kind }) => kind === 'failed');
  const first = ahead.at(-1);
  const reason = `${joinReasons(failed.length > 0 ? failed : blocking)}${first === undefined ? '' : `; ${first.pod} stops first`}`;
  return { kind: 'held', reason, release: null, checks };
}

/**
 * Returns true if the server has just connected to its peers but is not reported as working yet, because a new
 * connection counts only from its second scan. The checks would take it for a failed server, and would allow the
 * stop without asking it whether the cluster needs its data.
 */
function mayBeJoining({ facts, self, hadNoVoteRecently }: HoldRequest): boolean {
  const isUnconfirmed = self?.vote === 'guessed' && self.confirmation === 'none';
  return facts.requirements.needsOwnStatus && isUnconfirmed && hadNoVoteRecently;
}

/** Holds a stop until the sidecar has seen enough of the ensemble. */
export function holdToObserve(reason: string, others: readonly StopCheck[] = []): StopDecision {
  const check = { name: 'observation', ...leaveCheckUnknown('pending', reason) } as const;
  return { kind: 'held', reason, release: null, checks: [check, ...others] };
}

/** Allows a stop that no check blocks. It is safe only if no check is unknown either. */
function allowStop(checks: readonly StopCheck[]): Release {
  const votes = checks.filter(({ name }) => name === 'quorum' || name === 'other-members');
  if (isStopSafe(checks)) return { release: null, reason: joinReasons(votes) };
  const gaps = joinReasons(checks.filter(({ kind }) => kind !== 'passed'));
  return isStopSafe(votes)
    ? { release: 'unconfirmed', reason: `${joinReasons(votes)}, but ${gaps}` }
    : { release: 'unknown', reason: `it is unknown whether the stop is safe: ${gaps}` };
}

/**
 * Returns false if no evidence about the other members can be expected. A follower connects only to
 * its leader, whereas a leader, or a member that connects to everyone, would see the others if they worked.
 */
function canStateBecomeKnown(request: HoldRequest): boolean {
  const { facts, self, role, hasPeerReports, wasInQuorum, outForMs, stalledForMs } = request;
  const { rule, voterList } = facts;
  if (voterList === null) return false;
  // A member that has just lost its leader learns more if it rejoins, and the election may need its vote.
  const hasLostLeader = wasInQuorum && (self?.vote === 'none' || self?.vote === 'guessed');
  if (hasLostLeader && (outForMs ?? 0) < MAX_ELECTION_MS) return true;
  // A mesh proxy hides whose connection has stalled, so the member may be about to lose its leader. The wait
  // is limited, because the connection can also be left over from a deleted pod.
  if (stalledForMs !== null && stalledForMs < MAX_ELECTION_MS) return true;
  const expectsConnections = 'port' in rule && (role === 'leader' || role === 'member');
  return hasPeerReports || (expectsConnections && voterList.unnamed === 0);
}

/** Allows the stop if its effect on the quorum does not depend on the other members. */
function releaseIfCheckIsNeedless(
  { facts, name, self, configuredSize }: HoldRequest,
  [first]: readonly StopCheck[],
): Release | null {
  if (self?.running === false)
    return { release: 'not-running', reason: 'the server is not running' };
  if (self !== undefined && !mayAffectOthers(facts, self))
    return { release: 'no-vote', reason: 'this member has no vote' };
  // Only the member's own list can release it, because a peer's list may be wrong or outdated.
  const { voterList } = facts;
  if (first?.risk !== 'too-few-voters' || voterList === null || !isIndispensable(voterList, name))
    return null;
  // Some servers remove a failed voter from their list, but the stop must still wait for that voter
  // to return.
  const size = configuredSize ?? 0;
  return !voterList.weights && size > computeMajorityThreshold(size)
    ? null
    : { release: 'indispensable', reason: `${first.reason}, so waiting would not help` };
}

/**
 * Returns false for an observer that no member counts as a voter and that holds no shard. While the
 * data is diverged, an observer's copy matters too, because a restart can replace it with the wrong one.
 */
function mayAffectOthers(facts: StopFacts, { name, isVoter, status }: StopMember): boolean {
  return (
    isVoter ||
    Boolean(status?.stopRisk) ||
    facts.data.kind === 'diverged' ||
    holdsShards(facts.rule) ||
    facts.members.some(({ voterList }) => voterList?.voters.includes(name))
  );
}

/** Allows the stop of a member that has been out for so long that waiting cannot help. */
function releaseFailedMember({ facts, self, outForMs, stopping }: HoldRequest): Release | null {
  if (self?.vote !== 'none' || self.status?.stopRisk || outForMs === null) return null;
  // The last report of a stopping or crashed member can still show a cluster that ended with its exit.
  const isClusterWorking = facts.members.some(
    ({ name, vote, confirmation }) =>
      vote === 'confirmed' &&
      confirmation !== 'unanswered' &&
      !stopping.some((peer) => peer.name === name),
  );
  if (!needsMajority(facts.rule) && isClusterWorking && outForMs >= SETTLE_MS)
    return { release: 'not-in-cluster', reason: 'this member is not in the cluster' };
  if (mayHaveQuorum(facts) || facts.voterList === null || outForMs < MAX_ELECTION_MS) return null;
  const reason = `this member has been out of the quorum for ${Math.round(outForMs / 1000)} s`;
  return { release: 'no-quorum', reason };
}
