/** Decides whether a stop risks spreading diverged data. */
import { getVoterList, hasFault, type Member, type World } from '../world/model.ts';

/** A comparison needs two equal readings from each server, and must then reach the one who decides. */
const COMPARISON_MS = 15_000;

/**
 * Returns true if another member's data has diverged, and the two servers could have been compared.
 * The stop can then make that member the leader, or make this member copy its data.
 * `getReadableSinceMs` tells since when the product could read a member's status.
 */
export function risksSpreadingDivergedData(
  world: World,
  member: Member,
  getReadableSinceMs: (member: Member) => number,
): boolean {
  const isComparable = (one: Member): boolean => {
    const servingSinceMs = one.server?.undisturbedSinceMs ?? Number.POSITIVE_INFINITY;
    return world.nowMs - Math.max(servingSinceMs, getReadableSinceMs(one)) >= COMPARISON_MS;
  };
  const votesFor = (one: Member, candidate: Member): boolean =>
    getVoterList(world, one).voters.includes(candidate.id);
  // A new voter that no other member lists yet cannot be elected, and no other sidecar knows it.
  const isUnlisted = (one: Member): boolean =>
    votesFor(one, one) && !world.members.some((other) => other !== one && votesFor(other, one));
  return world.faults.some(
    ({ kind, member: diverged }) =>
      kind === 'diverged' &&
      diverged !== member &&
      !isUnlisted(diverged) &&
      isComparable(diverged) &&
      isComparable(member),
  );
}

/** The repair of diverged data starts with a stop of that member, so the hold must allow it. */
export function isOnlyFaultOwnDivergence(world: World, member: Member): boolean {
  return world.faults.length === 1 && hasFault(world, 'diverged', member);
}
