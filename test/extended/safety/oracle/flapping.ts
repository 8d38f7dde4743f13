/** Decides whether a stop relies on a flapping voter that has only just rejoined. */
import type { Member, World } from '../world/model.ts';
import { findHarm } from './harm.ts';

/** A voter that has dropped out must work for this long before a stop may rely on it. */
const MIN_STABLE_MS = 5_000;

/** `watchedSinceMs` is the time from which the product could have seen that a voter was out. */
export function reliesOnFlappingVoter(
  world: World,
  member: Member,
  watchedSinceMs: number,
  leaving = world.members.filter(({ pod }) => pod !== null && pod.shutdown !== null),
): boolean {
  return world.faults.some(({ kind, member: voter }) => {
    if (kind !== 'flapping' || voter === member) return false;
    const joinedMs = voter.server?.joinedMs ?? null;
    // The first server of a new pod has not dropped out yet.
    const hasRestarted = (voter.pod?.serverStarts ?? 0) > 1;
    return (
      hasRestarted &&
      joinedMs !== null &&
      joinedMs >= watchedSinceMs &&
      world.nowMs - joinedMs < MIN_STABLE_MS &&
      findHarm(world, member, leaving) === null &&
      findHarm(world, member, [...leaving, voter]) !== null
    );
  });
}
