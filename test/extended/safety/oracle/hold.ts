/** Judges the answers of `/stop-allowed`. */
import type { LimitName } from '../limits.ts';
import {
  CORRECT,
  excuseAs,
  type ReleaseKind,
  rejectAs,
  selectWorst,
  type Verdict,
  type ViolationKind,
} from '../verdict.ts';
import {
  getVoterList,
  isAnyEvidenceUnreadable,
  isInOtherRack,
  isOutsideVoter,
  type Member,
  type World,
} from '../world/model.ts';
import { isSynced, listWorking } from '../world/reach.ts';
import {
  doesDivergedPeerLackSidecar,
  hasHadTimeToCompare,
  isDataComparable,
  isOnlyFaultOwnDivergence,
  isSideOfMismatchUnknown,
  judgeData,
} from './divergence.ts';
import { reliesOnFlappingVoter } from './flapping.ts';
import { findHarm, isIndispensable } from './harm.ts';
import { listObservableStates } from './recent.ts';
import {
  finishSyncing,
  getMember,
  omitOtherRacks,
  omitShards,
  omitShutdowns,
  omitUnreportedFaults,
  omitWeights,
} from './variants.ts';

/** A sidecar's evidence can be this old, because it passes through a peer's scan and a poll. */
export const EVIDENCE_AGE_MS = 3_000;
/** The hold gives up after 60 s without a quorum. The sidecar's measurement may start earlier. */
const GIVE_UP_AFTER_MS = 55_000;

/** The true circumstances of one request, beyond the state of the ensemble. */
export interface StopCircumstances {
  readonly member: Member;
  /** The members whose hook has just timed out. Their peers could not foresee that stop. */
  readonly timedOut: readonly Member[];
  /** True for a request without `wait`, which is answered from the evidence at hand. */
  readonly isDryRun: boolean;
  /** True if the sidecar called the stop safe. What it knows that it cannot see is then no excuse. */
  readonly isCalledSafe: boolean;
  readonly withoutQuorumMs: number;
  readonly hasPeerReports: boolean;
  readonly hasServerStatus: boolean;
  readonly canKnowWeights: boolean;
  /** When a member's sidecar started, or infinity if it has none. */
  readonly getSidecarStartMs: (member: Member) => number;
}

export function judgeApproval(world: World, circumstances: StopCircumstances): Verdict {
  const verdict = selectWorst(
    judgeDataOfStop(world, circumstances),
    judgeFlapping(world, circumstances),
    judgeQuorum(world, circumstances),
  );
  const release = verdict.kind === 'correct' ? null : findRelease(world, circumstances);
  return release === null ? verdict : { kind: 'release', release };
}

function judgeQuorum(world: World, circumstances: StopCircumstances): Verdict {
  const { timedOut } = circumstances;
  const findHarmIn = (variant: World) => findHarmOfStop(variant, circumstances, world.nowMs);
  const harm = findHarmIn(world);
  if (harm === null) return CORRECT;
  // Several limits can apply to one stop, so each check builds on the variants of the earlier ones.
  const variants = [world];
  const isHarmless = (variant: World): boolean => findHarmIn(variant) === null;
  if (isChangeTooRecent(world, circumstances)) {
    const states = listObservableStates(world, EVIDENCE_AGE_MS);
    variants.push(...states.map((state) => omitShutdowns(state, timedOut)));
    if (variants.some(isHarmless)) return excuseAs('fault-just-before-stop');
  }
  for (const { limit, omit } of listKnownGaps(world, circumstances)) {
    variants.push(...variants.map(omit));
    if (variants.some(isHarmless)) return excuseAs(limit);
  }
  return rejectAs(harm);
}

interface KnownGap {
  readonly limit: LimitName;
  readonly applies: boolean;
  /** Returns the variant in which everything is in order that the sidecar cannot see. */
  readonly omit: (variant: World) => World;
}

/** Lists what the sidecar knows that it cannot see. It must then not call a stop safe. */
function listKnownGaps(world: World, circumstances: StopCircumstances): KnownGap[] {
  const { member, isCalledSafe, hasPeerReports, hasServerStatus, canKnowWeights } = circumstances;
  const { system, members } = world;
  const gaps: KnownGap[] = [
    {
      limit: 'weights-not-readable',
      applies: getVoterList(world, member).groups !== null && !canKnowWeights,
      omit: omitWeights,
    },
    {
      limit: 'shards-without-status',
      applies: system.agreement === 'shards' && !hasServerStatus && members.length > 3,
      omit: omitShards,
    },
    {
      limit: 'racks-without-status',
      applies: !hasServerStatus && members.some((one) => isInOtherRack(world, one)),
      omit: omitOtherRacks,
    },
    {
      limit: 'no-peer-reports',
      applies: !hasPeerReports,
      omit: (variant) => omitUnreportedFaults(variant, member, EVIDENCE_AGE_MS),
    },
    {
      limit: 'syncing-without-status',
      // No sidecar asks the server of a voter outside the StatefulSet.
      applies:
        !hasServerStatus || members.some((one) => isOutsideVoter(world, one) && !isSynced(one)),
      omit: finishSyncing,
    },
  ];
  return gaps.filter(({ applies }) => applies && !isCalledSafe);
}

/** A voter must wait for a comparison that is possible, whereas an observer must wait only for a known difference. */
function judgeDataOfStop(world: World, circumstances: StopCircumstances): Verdict {
  const { member, isCalledSafe, hasPeerReports, hasServerStatus, getSidecarStartMs } =
    circumstances;
  const isPossible =
    hasPeerReports &&
    hasServerStatus &&
    isDataComparable(world) &&
    !doesDivergedPeerLackSidecar(world, member);
  const mustWait =
    getVoterList(world, member).voters.includes(member.id) ||
    hasHadTimeToCompare(world, member, getSidecarStartMs);
  // A safe answer may omit the comparison only if the servers have shown that their settings forbid it.
  const isForbidden = hasPeerReports && hasServerStatus && !isDataComparable(world);
  const isComparisonDue = isCalledSafe ? !isForbidden : isPossible && mustWait;
  return judgeData(world, { member, isComparisonDue, evidenceAgeMs: EVIDENCE_AGE_MS });
}

/** Only the servers' status and the peers' reports show that a voter flaps. */
function judgeFlapping(world: World, circumstances: StopCircumstances): Verdict {
  const { member, isCalledSafe, hasPeerReports, hasServerStatus, getSidecarStartMs } =
    circumstances;
  if (!isCalledSafe && !(hasPeerReports && hasServerStatus)) return CORRECT;
  const watchedSinceMs = getSidecarStartMs(member) + EVIDENCE_AGE_MS;
  const leaving = listLeaving(world, circumstances, world.nowMs);
  if (!reliesOnFlappingVoter(world, member, watchedSinceMs, leaving)) return CORRECT;
  // The flapping voter may be needed only because another one has failed too recently to be seen.
  const flapping = world.faults.filter(({ kind }) => kind === 'flapping').map((one) => one.member);
  const wasDispensable = listObservableStates(world, EVIDENCE_AGE_MS).some((state) => {
    const absent = [...leaving, ...flapping].map((one) => getMember(state, one));
    return findHarm(state, getMember(state, member), absent) === null;
  });
  return wasDispensable && isChangeTooRecent(world, circumstances)
    ? excuseAs('fault-just-before-stop')
    : rejectAs('relies-on-flapping-voter');
}

function listLeaving(variant: World, { isDryRun }: StopCircumstances, nowMs: number): Member[] {
  // A request without `wait` announces nothing, so it cannot rule out a simultaneous stop.
  const knownBeforeMs = nowMs - (isDryRun ? EVIDENCE_AGE_MS : 0);
  return variant.members.filter(({ pod }) => (pod?.shutdown?.sinceMs ?? Infinity) <= knownBeforeMs);
}

function findHarmOfStop(
  variant: World,
  circumstances: StopCircumstances,
  nowMs: number,
): ViolationKind | null {
  const leaving = listLeaving(variant, circumstances, nowMs);
  return findHarm(variant, getMember(variant, circumstances.member), leaving);
}

/** Judges the stop that the kubelet makes after a hook has timed out. */
export function judgeTimeout(world: World, member: Member): Verdict {
  const leaving = world.members.filter(({ pod }) => pod !== null && pod.shutdown !== null);
  return findHarm(world, member, leaving) === null ? CORRECT : { kind: 'harmful-timeout' };
}

function isChangeTooRecent(world: World, circumstances: StopCircumstances): boolean {
  const { isDryRun, isCalledSafe, timedOut } = circumstances;
  if (timedOut.length > 0) return true;
  // A waiting hook follows the announcements of other stops, so their exits do not surprise it.
  const exitsMs = isDryRun ? world.members.map(({ serverExitedMs }) => serverExitedMs) : [];
  // Without a quorum, a stop can become harmful because another server has just returned.
  // In a system without an election, that return restores the quorum at once. That excuses only an
  // answer that rested on evidence, because a release could have waited.
  const earlier = isCalledSafe ? listObservableStates(world, EVIDENCE_AGE_MS) : [];
  const hadNoQuorum = [world, ...earlier].some((state) => listWorking(state).length === 0);
  const startsMs = hadNoQuorum
    ? world.members.flatMap(({ server }) => server?.startedMs ?? [])
    : [];
  return (
    world.nowMs < Math.max(world.faultHiddenUntilMs, ...exitsMs, ...startsMs) + EVIDENCE_AGE_MS
  );
}

/** The hold can only delay a stop, so it may approve a harmful one if no delay would help. */
function findRelease(world: World, circumstances: StopCircumstances): ReleaseKind | null {
  const { member, withoutQuorumMs, isCalledSafe } = circumstances;
  if (isCalledSafe) return null;
  const { voters } = getVoterList(world, member);
  const size = world.system.agreement === 'everyone' ? world.members.length : voters.length;
  if (size <= 2) return 'at-most-two-voters';
  if (isIndispensable(world, member)) return 'indispensable-member';
  if (withoutQuorumMs >= GIVE_UP_AFTER_MS) return 'no-quorum-for-long';
  return world.isSetDeleted ? 'statefulset-deleted' : null;
}

/**
 * Returns true if the hold must approve the member's stop once this state has lasted for a while.
 * That is the case in a healthy ensemble, and if the peers' reports show that the only members that
 * are out have exited and are not needed. A sidecar that cannot know the weights must assume a majority.
 */
export function mustApprove(
  world: World,
  member: Member,
  evidence: Pick<StopCircumstances, 'hasPeerReports' | 'hasServerStatus' | 'canKnowWeights'>,
): boolean {
  const { hasPeerReports, canKnowWeights } = evidence;
  const { members, faults } = world;
  const lists = new Set(members.map((one) => getVoterList(world, one)));
  // A check that is configured but cannot be made holds the stop.
  if (isAnyEvidenceUnreadable(world)) return false;
  if (lists.size > 1 || members.some((one) => isOutsideVoter(world, one))) return false;
  const hasOtherFaults = faults.some(({ kind }) => kind !== 'crash' && kind !== 'pod-lost');
  if (hasOtherFaults && !isOnlyFaultOwnDivergence(world, member)) return false;
  if (isSideOfMismatchUnknown(world, member, evidence)) return false;
  const working = listWorking(world);
  if (working.length === members.length) return true;
  const isDispensable = (variant: World): boolean => {
    const own = getMember(variant, member);
    return listWorking(variant).includes(own) && findHarm(variant, own, []) === null;
  };
  return (
    hasPeerReports &&
    world.system.agreement === 'leader' &&
    members.every((one) => working.includes(one) || one.server === null) &&
    isDispensable(world) &&
    (canKnowWeights || isDispensable(omitWeights(world)))
  );
}
