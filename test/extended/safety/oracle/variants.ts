/**
 * Builds variants of the true state. A limit excuses a step only if the step is harmless in the
 * variant that lacks the limit's fault. A variant has its own members, so callers look them up by ID.
 */
import {
  getVoterList,
  isInOtherRack,
  type Member,
  type Revision,
  type VoterList,
  type World,
} from '../world/model.ts';
import { listWorking } from '../world/reach.ts';
import { omitFaults } from './harm.ts';

/**
 * Copies the world, and applies `change` to each copied member. The copy shares the pods, so an
 * earlier copy shows which of its pods have been shut down since.
 */
export function copyWorld(world: World, change: (copy: Member) => Member = (copy) => copy): World {
  const members = world.members.map((member) =>
    change({ ...member, server: member.server && { ...member.server } }),
  );
  const find = (member: Member): Member => getMember({ members }, member);
  return {
    ...world,
    members,
    leader: world.leader && find(world.leader),
    faults: world.faults.map((fault) => ({
      ...fault,
      member: find(fault.member),
      peer: fault.peer && find(fault.peer),
    })),
  };
}

/** Returns the variant's own copy of a member. */
export function getMember({ members }: Pick<World, 'members'>, { id }: Member): Member {
  const member = members.find((one) => one.id === id);
  if (member === undefined) throw new Error(`the world has no member ${id}`);
  return member;
}

/** Returns a variant in which nothing shuts down the pods of `members`. */
export function omitShutdowns(world: World, members: readonly Member[]): World {
  return copyWorld(world, (copy) =>
    members.some(({ id }) => id === copy.id)
      ? { ...copy, pod: copy.pod && { ...copy.pod, shutdown: null } }
      : copy,
  );
}

/** Returns a variant in which every member that is catching up has finished. */
export function finishSyncing(world: World): World {
  // If all members connect to each other, the sockets do not show who follows the leader.
  const assumedSession = world.system.dials === 'everyone' ? { serial: 0 } : null;
  return copyWorld(world, ({ server, ...copy }) => ({
    ...copy,
    server: server && { ...server, syncLeftMs: 0, session: server.session ?? assumedSession },
  }));
}

/** Returns a variant in which `change` has been applied to every voter list. */
export function changeVoterLists(world: World, change: (list: VoterList) => VoterList): World {
  const revise = (revision: Revision): Revision => ({ ...revision, list: change(revision.list) });
  const variant = copyWorld(world, ({ pod, ...copy }) => ({
    ...copy,
    pod: pod && { ...pod, revision: revise(pod.revision) },
  }));
  return { ...variant, template: revise(world.template) };
}

/** Returns a variant in which a simple majority of the voters is a quorum. */
export function omitWeights(world: World): World {
  return changeVoterLists(world, (list) => ({ ...list, groups: null }));
}

/** Returns a variant in which every Redis node is a master, and no two nodes share a shard. */
export function omitShards(world: World): World {
  return copyWorld(world, (copy) => ({ ...copy, isMaster: true, shard: copy.id }));
}

/** Returns a variant without the Cassandra nodes outside the StatefulSet. */
export function omitOtherRacks(world: World): World {
  const variant = omitFaults(world, ({ member }) => isInOtherRack(world, member));
  return { ...variant, members: world.members.filter((member) => !isInOtherRack(world, member)) };
}

/**
 * Returns a variant in which everything is in order that only the peers' reports could show to
 * `observer`. The variant keeps the closed and the partitioned connections of the observer itself.
 */
export function omitUnreportedFaults(world: World, observer: Member, evidenceAgeMs: number): World {
  const own = getMember(world, observer);
  const { system, leader } = world;
  // The followers of a new leader may still be connecting.
  const isEstablishedLeader = own === leader && world.nowMs - world.electedMs >= evidenceAgeMs;
  const isFollower = (own.server?.session ?? null) !== null;
  const isVisible = ({ id }: Member): boolean =>
    id === own.id ||
    system.dials === 'everyone' ||
    (system.dials !== 'nobody' && (isEstablishedLeader || (isFollower && id === leader?.id)));
  const withVisibleFaults = omitFaults(world, ({ kind, member, peer }) => {
    const isOwnPath = peer === null || member === own || peer === own;
    return kind !== 'partition' || !isOwnPath || !isVisible(member) || !isVisible(peer ?? own);
  });
  const variant = copyWorld(withVisibleFaults, (copy) => {
    if (copy.id === own.id) return copy;
    const server = isVisible(copy)
      ? copy.server
      : own.server && { ...own.server, session: { serial: 0 } };
    return { ...copy, server };
  });
  const list = getVoterList(world, own);
  return changeVoterLists(finishSyncing(omitShutdowns(variant, world.members)), () => list);
}

export interface Eviction {
  readonly member: Member;
  /** A copy of the world just before the eviction. */
  readonly before: World;
}

/** Returns a variant in which the evicted member is as it was before the eviction. */
export function undoEviction(world: World, { member, before }: Eviction): World {
  const original = getMember(before, member);
  const { server } = original;
  // A former leader counts as a follower of its successor.
  const session = listWorking(before).includes(original)
    ? { serial: 0 }
    : (server?.session ?? null);
  const variant = copyWorld(world, (copy) =>
    copy.id === member.id
      ? { ...original, isMaster: copy.isMaster, server: server && { ...server, session } }
      : copy,
  );
  return omitShutdowns(variant, [member]);
}
