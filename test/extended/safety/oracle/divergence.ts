/** Decides whether a stop risks spreading diverged data. */
import { CORRECT, excuseAs, rejectAs, type Verdict } from '../verdict.ts';
import {
  findUnreadableEvidence,
  getVoterList,
  hasFault,
  hasPodStarted,
  isAnyEvidenceUnreadable,
  type Member,
  type World,
} from '../world/model.ts';
import { listWorking } from '../world/reach.ts';
import { listObservableStates } from './recent.ts';
import { getMember } from './variants.ts';

/** A comparison needs two equal readings from each server, and must then reach the one who decides. */
const COMPARISON_MS = 15_000;

interface DataCircumstances {
  readonly member: Member;
  readonly evidenceAgeMs: number;
  /** True if the product had to compare the data before this stop, or has claimed that it did. */
  readonly isComparisonDue: boolean;
}

export function judgeData(world: World, circumstances: DataCircumstances): Verdict {
  const { member, evidenceAgeMs, isComparisonDue } = circumstances;
  if (findDivergedPeer(world, member) === undefined) return CORRECT;
  const hasJustJoined = listObservableStates(world, evidenceAgeMs).some((state) => {
    const own = getMember(state, member);
    return listWorking(state).includes(own) && findDivergedPeer(state, own) === undefined;
  });
  if (hasJustJoined) return excuseAs('fault-just-before-stop');
  return isComparisonDue ? rejectAs('diverged-data-spreads') : excuseAs('data-not-comparable');
}

/**
 * Finds another working member whose data has diverged. The stop of a working member can then make
 * that one the leader, or make this one copy its data.
 */
function findDivergedPeer(world: World, member: Member): Member | undefined {
  const diverged = world.faults.find(({ kind }) => kind === 'diverged')?.member;
  if (diverged === undefined || diverged === member) return undefined;
  const isListedBy = (one: Member): boolean =>
    hasPodStarted(world, one) && getVoterList(world, one).voters.includes(diverged.id);
  // A new voter that no other running pod lists yet cannot be elected, and no other sidecar knows it.
  const isUnlisted =
    isListedBy(diverged) && !world.members.some((other) => other !== diverged && isListedBy(other));
  const working = listWorking(world);
  return !isUnlisted && working.includes(diverged) && working.includes(member)
    ? diverged
    : undefined;
}

/** A mesh proxy closes the connections to a pod without a sidecar, so a sidecar that closes them looks absent. */
export function doesDivergedPeerLackSidecar(world: World, member: Member): boolean {
  const diverged = findDivergedPeer(world, member);
  return (
    world.hasMesh &&
    diverged !== undefined &&
    findUnreadableEvidence(world, 'reports', diverged) === 'closed'
  );
}

/** The node counts are comparable only in an idle ensemble, and the digests only if `mntr` shows the result. */
export function isDataComparable(world: World): boolean {
  return !world.hasConstantWrites || areDigestsReadable(world);
}

function areDigestsReadable({ digests }: World): boolean {
  return digests.areEnabled && digests.allowedWords.includes('mntr');
}

/**
 * Returns true if the member's sidecar can see that its data differs from the leader's, but has no
 * peer's report that shows which of the two is wrong. The stop could then remove the only right copy.
 */
export function isSideOfMismatchUnknown(
  world: World,
  member: Member,
  evidence: { readonly hasPeerReports: boolean; readonly hasServerStatus: boolean },
): boolean {
  const seesMismatch =
    evidence.hasServerStatus && areDigestsReadable(world) && hasFault(world, 'diverged', member);
  return seesMismatch && !evidence.hasPeerReports;
}

/**
 * Returns true if the member's data could have been compared with the diverged data by now.
 * `getReadableSinceMs` tells since when the product could read a member's status.
 */
export function hasHadTimeToCompare(
  world: World,
  member: Member,
  getReadableSinceMs: (member: Member) => number,
): boolean {
  const isReadable = (one: Member): boolean => {
    const servingSinceMs = one.server?.undisturbedSinceMs ?? Number.POSITIVE_INFINITY;
    return world.nowMs - Math.max(servingSinceMs, getReadableSinceMs(one)) >= COMPARISON_MS;
  };
  const diverged = findDivergedPeer(world, member);
  if (diverged === undefined) return false;
  const wasUnreadable = listObservableStates(world, COMPARISON_MS).some(isAnyEvidenceUnreadable);
  return !wasUnreadable && isReadable(diverged) && isReadable(member);
}

/**
 * The repair of diverged data starts with a stop of that member, so the hold must allow it. A digest
 * shows only that a follower differs from the leader, so it cannot show that a leader is the minority.
 */
export function isOnlyFaultOwnDivergence(world: World, member: Member): boolean {
  const isShownByDigestsOnly = world.hasConstantWrites && isDataComparable(world);
  return (
    world.faults.length === 1 &&
    hasFault(world, 'diverged', member) &&
    !(isShownByDigestsOnly && member === world.leader)
  );
}
