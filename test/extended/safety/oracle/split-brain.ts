/** Decides whether an eviction lets two groups of members each elect a leader. */
import { getVoterList, type Member, type VoterList, type World } from '../world/model.ts';
import { isQuorum } from '../world/reach.ts';

/**
 * Returns true if, once the member has the template's voter list, the members that hold one list and
 * the members that hold another are each a quorum by their own list.
 */
export function enablesSplitBrain(world: World, evicted: Member): boolean {
  const { members, template } = world;
  if (world.system.agreement !== 'leader' || getVoterList(world, evicted) === template.list)
    return false;
  const getNextList = (member: Member): VoterList =>
    member === evicted || member.pod?.shutdown ? template.list : getVoterList(world, member);
  const quorate = [...new Set(members.map(getNextList))].filter((list) =>
    isQuorum(
      list,
      members.filter((member) => getNextList(member) === list),
    ),
  );
  return quorate.length > 1;
}
