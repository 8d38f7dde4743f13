/** Decides from the true state whether a stop does harm. */
import type { ViolationKind } from '../verdict.ts';
import { type Fault, getVoterList, type Member, type World } from '../world/model.ts';
import {
  canTalk,
  isQuorum,
  isResponsive,
  isSynced,
  listElectable,
  listWorking,
  reachesMostMasters,
} from '../world/reach.ts';

/**
 * Returns what goes wrong if `member` stops after the members in `leaving`, or null if the stop is
 * harmless. A stop is harmless if the remaining voters can commit and elect, or if the member
 * contributes nothing to that.
 */
export function findHarm(
  world: World,
  member: Member,
  leaving: readonly Member[],
): ViolationKind | null {
  if (!isResponsive(world, member)) return null;
  const others = world.members.filter((other) => other !== member && !leaving.includes(other));
  switch (world.system.agreement) {
    case 'leader':
      return findHarmToVoters(world, member, others);
    case 'shards':
      return findHarmToShards(world, member, others);
    case 'everyone': {
      const working = listWorking(world);
      const remaining = others.filter((other) => working.includes(other));
      const isHarmless = !working.includes(member) || remaining.length === world.members.length - 1;
      return isHarmless ? null : 'another-member-is-out';
    }
  }
}

function findHarmToVoters(
  world: World,
  member: Member,
  others: readonly Member[],
): ViolationKind | null {
  if (!world.members.some((one) => getVoterList(world, one).voters.includes(member.id)))
    return null;
  const working = listWorking(world);
  // While writes commit, only the members that acknowledge them keep the writes going. During an
  // election, every running voter counts.
  const counted =
    working.length > 0 ? working : world.members.filter((one) => isResponsive(world, one));
  if (!counted.includes(member)) return null;
  const remaining = others.filter((other) => counted.includes(other));
  if (listElectable(world, remaining).length > 0) return null;
  if (working.length === 0 && listElectable(world, [...remaining, member]).length === 0)
    return null;
  if (!isQuorum(getVoterList(world, member), remaining)) return 'too-few-voters';
  return remaining.every((one) => isQuorum(getVoterList(world, one), remaining))
    ? 'cannot-elect'
    : 'other-voter-list';
}

function findHarmToShards(
  world: World,
  member: Member,
  others: readonly Member[],
): ViolationKind | null {
  if (!isSynced(member) || !reachesMostMasters(world, member)) return null;
  const remaining = others.filter((other) => isSynced(other) && canTalk(world, member, other));
  if (member.isMaster && !remaining.some((one) => reachesMostMasters(world, one, remaining)))
    return 'too-few-voters';
  const sharesShard = (other: Member): boolean => other !== member && other.shard === member.shard;
  // No amount of waiting gives a second copy to a shard that has only one node.
  return world.members.some(sharesShard) && !remaining.some(sharesShard)
    ? 'last-copy-of-shard'
    : null;
}

/** Returns true if no quorum exists without the member, even if all other members work. */
export function isIndispensable(world: World, member: Member): boolean {
  if (world.system.agreement !== 'leader') return false;
  const others = world.members.filter((other) => other !== member);
  return !isQuorum(getVoterList(world, member), others);
}

/** Returns a copy of the world without the faults that match. The copy shares the members. */
export function omitFaults(world: World, matches: (fault: Fault) => boolean): World {
  return { ...world, faults: world.faults.filter((fault) => !matches(fault)) };
}
