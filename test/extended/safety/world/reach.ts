/** Which members can talk to each other, and which of them work. */
import {
  findFault,
  findPartition,
  getVoterList,
  hasFault,
  type Member,
  type VoterList,
  type World,
} from './model.ts';

/** Applies a simple majority, or ZooKeeper's rule: more than half the weight in most groups. */
export function isQuorum({ voters, groups }: VoterList, members: readonly Member[]): boolean {
  const isPresent = (id: number): boolean => members.some((member) => member.id === id);
  if (groups === null) return 2 * voters.filter(isPresent).length > voters.length;
  const tallies = groups
    .map((group) => ({
      total: [...group.values()].reduce((sum, weight) => sum + weight, 0),
      present: [...group].reduce((sum, [id, weight]) => sum + (isPresent(id) ? weight : 0), 0),
    }))
    .filter(({ total }) => total > 0);
  return 2 * tallies.filter(({ total, present }) => 2 * present > total).length > tallies.length;
}

/** Returns true if the member runs a server that speaks the ensemble's protocol. It may be hung. */
export function speaksProtocol({ server }: Member): boolean {
  const defect = server?.revision.defect;
  return server !== null && defect !== 'cannot-join' && defect !== 'standalone';
}

export function isResponsive(world: World, member: Member): boolean {
  return speaksProtocol(member) && !hasFault(world, 'hang', member);
}

export function areCompatible(a: Member, b: Member): boolean {
  return (
    speaksProtocol(a) &&
    speaksProtocol(b) &&
    a.server?.ports.peerOffset === b.server?.ports.peerOffset
  );
}

/** Returns how long a hang or a network partition has separated two members, or null if none does. */
export function measureSilenceMs(world: World, a: Member, b: Member): number | null {
  if (world.faults.length === 0) return null;
  const starts = [
    findPartition(world, a, b),
    findFault(world, 'hang', a),
    findFault(world, 'hang', b),
  ].flatMap((fault) => fault?.sinceMs ?? []);
  return starts.length === 0 ? null : world.nowMs - Math.min(...starts);
}

export function canTalk(world: World, a: Member, b: Member): boolean {
  return areCompatible(a, b) && measureSilenceMs(world, a, b) === null;
}

export function hasElectionListener(world: World, member: Member): boolean {
  const defect = member.server?.revision.defect;
  return (
    member.server !== null &&
    defect !== 'no-election-listener' &&
    defect !== 'standalone' &&
    !hasFault(world, 'election-listener-closed', member)
  );
}

/**
 * Returns true if nothing blocks the election connection of two members. ZooKeeper keeps only the
 * connection from the higher ID to the lower ID (`QuorumCnxManager`), so one port decides.
 */
export function isElectionPathOpen(world: World, a: Member, b: Member): boolean {
  if (world.system.electionPort === null || a === b) return true;
  const listener = a.id < b.id ? a : b;
  return (
    hasElectionListener(world, listener) &&
    !hasFault(world, 'election-port-dropped', listener) &&
    !hasFault(world, 'election-port-rejected', listener)
  );
}

/**
 * Lists the members that could win an election among `members`. Each supporter must reach the
 * candidate, and must find that the supporters are a quorum by its own voter list.
 */
export function listElectable(world: World, members: readonly Member[]): Member[] {
  const isVoterFor = (member: Member, candidate: Member): boolean =>
    getVoterList(world, member).voters.includes(candidate.id);
  return members.filter((candidate) => {
    let supporters = members.filter(
      (member) =>
        isVoterFor(member, candidate) &&
        canTalk(world, member, candidate) &&
        isElectionPathOpen(world, member, candidate),
    );
    for (let before = 0; before !== supporters.length;) {
      const current = supporters;
      before = current.length;
      supporters = current.filter((member) => isQuorum(getVoterList(world, member), current));
    }
    return supporters.includes(candidate);
  });
}

export function isSynced({ server }: Member): boolean {
  return server !== null && server.syncLeftMs <= 0;
}

/** Lists the leader and the members that have a session with it, even if the session is silent. */
export function listSessionMembers(world: World): Member[] {
  return world.members.filter(
    (member) => member === world.leader || (member.server?.session ?? null) !== null,
  );
}

/** Lists the members that would acknowledge a write now, including the leader. */
export function listAcknowledging(world: World): Member[] {
  const { leader } = world;
  return leader === null
    ? []
    : listSessionMembers(world).filter(
        (member) => isSynced(member) && canTalk(world, member, leader),
      );
}

/** Returns true if `member` reaches a majority of the Redis masters, counting only `among`. */
export function reachesMostMasters(
  world: World,
  member: Member,
  among: readonly Member[] = world.members,
): boolean {
  const masters = world.members.filter(({ isMaster }) => isMaster);
  const reached = masters.filter((one) => among.includes(one) && canTalk(world, member, one));
  return 2 * reached.length > masters.length;
}

/** Returns true if the ensemble accepts writes. Redis Cluster needs a master for every shard. */
export function isServing(world: World): boolean {
  const working = listWorking(world);
  return working.length > 0 && world.members.every((one) => !one.isMaster || working.includes(one));
}

/** Lists the members that take part in a working ensemble. */
export function listWorking(world: World): Member[] {
  const { leader, members, system } = world;
  if (system.agreement === 'leader') {
    const acknowledging = listAcknowledging(world);
    const commits = leader !== null && isQuorum(getVoterList(world, leader), acknowledging);
    return commits ? acknowledging : [];
  }
  const able = members.filter((member) => isResponsive(world, member) && isSynced(member));
  if (system.agreement === 'shards') return able.filter((one) => reachesMostMasters(world, one));
  return able.filter(
    (member) =>
      members.length === 1 ||
      members.some((other) => other !== member && !findPartition(world, member, other)),
  );
}
