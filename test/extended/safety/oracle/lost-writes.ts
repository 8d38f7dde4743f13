/** Decides from the true state whether an eviction loses a write that the ensemble has acknowledged. */
import { getVoterList, type Member, type World } from '../world/model.ts';
import { isQuorum } from '../world/reach.ts';

/**
 * A write is lost with its last copy. It is also lost if the empty members become a quorum, because they can then
 * elect a leader that overwrites the remaining copies.
 */
export function losesAcknowledgedWrites(world: World, evicted: Member): boolean {
  if (evicted.ephemeralStorage === undefined || evicted.isEmpty) return false;
  const isEmptied = ({ isEmpty, ephemeralStorage, pod }: Member): boolean =>
    isEmpty === true || (ephemeralStorage !== undefined && pod?.shutdown != null);
  const empty = world.members.filter((member) => member === evicted || isEmptied(member));
  return empty.length === world.members.length || isQuorum(getVoterList(world, evicted), empty);
}
