/** Lets time pass: servers lose and elect leaders, rejoin, sync and fail over. */
import { advanceFlapping } from './flapping.ts';
import { advanceGossip } from './gossip.ts';
import {
  type Fault,
  getVoterList,
  HANG_HIDDEN_MS,
  hasFault,
  type Member,
  PEER_TIMEOUT_MS,
  recordEvent,
  TICK_MS,
  takeSerial,
  type World,
} from './model.ts';
import { advancePods, drawSyncMs } from './pods.ts';
import {
  areCompatible,
  canTalk,
  isElectionPathOpen,
  isQuorum,
  isResponsive,
  isSynced,
  listElectable,
  listSessionMembers,
  listWorking,
  measureSilenceMs,
  reachesMostMasters,
} from './reach.ts';
import { advanceTransactions } from './transactions.ts';

export function advanceOneTick(world: World): void {
  world.nowMs += TICK_MS;
  for (const fault of world.faults) if (fault.untilMs <= world.nowMs) endFault(world, fault);
  world.faults = world.faults.filter(({ untilMs }) => untilMs > world.nowMs);
  advancePods(world);
  advanceFlapping(world);
  if (world.system.agreement === 'leader') advanceLeadership(world);
  if (world.system.agreement === 'shards') advanceFailovers(world);
  advanceSyncing(world);
  if (world.system.name === 'zookeeper') advanceTransactions(world);
  if (world.system.name === 'cassandra') advanceGossip(world);
  trackWorkingServers(world);
}

function trackWorkingServers(world: World): void {
  const { nowMs, faults } = world;
  const working = listWorking(world);
  for (const member of world.members) {
    const { server } = member;
    if (server === null) continue;
    const isWorking = working.includes(member);
    if (isWorking) {
      world.joinedRevisions.add(server.revision.name);
      server.joinedMs ??= nowMs;
      // A member copies the leader's data, whatever that is.
      member.isEmpty = world.leader?.isEmpty === true;
    }
    const isDisturbed =
      !isWorking ||
      hasFault(world, 'status-silent', member) ||
      faults.some(
        ({ kind, member: one, peer }) =>
          kind === 'partition' && (one === member || peer === member),
      );
    server.undisturbedSinceMs = isDisturbed ? null : (server.undisturbedSinceMs ?? nowMs);
  }
}

function endFault(world: World, { kind, member }: Fault): void {
  recordEvent(world, `${kind} of ${member.name} ends`);
  // The pod list shows a restarted server at once. It shows neither the end of a partition or a hang,
  // nor the recovery of a voter outside the set.
  if (kind !== 'partition' && kind !== 'hang' && !member.isExternal) return;
  // The peers can observe a hang only after the partition. Without a quorum, the member's return
  // can also make its stop harmful, and so it can in a system that tolerates only one missing member.
  const isHung = kind !== 'hang' && hasFault(world, 'hang', member);
  const canReturnHarm = world.system.agreement === 'everyone' || listWorking(world).length === 0;
  if (!isHung && !canReturnHarm) return;
  const untilMs = world.nowMs + (isHung ? HANG_HIDDEN_MS : 0);
  world.faultHiddenUntilMs = Math.max(world.faultHiddenUntilMs, untilMs);
}

/** Ends the sessions that are closed or have timed out. A leader without a quorum steps down. */
export function dropBrokenSessions(world: World): void {
  const { leader } = world;
  if (leader === null) return;
  for (const member of world.members) {
    if (member.server === null || member.server.session === null) continue;
    const silenceMs = measureSilenceMs(world, member, leader) ?? 0;
    if (areCompatible(member, leader) && silenceMs < PEER_TIMEOUT_MS) continue;
    member.server.session = null;
    // A follower misses writes only if the leader continues without it.
    if (isResponsive(world, leader)) member.server.syncLeftMs = drawSyncMs(world);
  }
  if (leader.server !== null && isQuorum(getVoterList(world, leader), listSessionMembers(world)))
    return;
  recordEvent(world, `${leader.name} is no longer the leader`);
  world.leader = null;
  for (const { server } of world.members) if (server !== null) server.session = null;
}

function advanceLeadership(world: World): void {
  dropBrokenSessions(world);
  if (world.leader === null) advanceElection(world);
  const { leader } = world;
  if (leader === null) return;
  const reachable = world.members.filter(
    (member) =>
      canTalk(world, member, leader) &&
      (member.server?.session !== null || isElectionPathOpen(world, member, leader)),
  );
  for (const member of reachable) {
    const { server } = member;
    if (member === leader || server === null || server.session !== null) continue;
    const list = getVoterList(world, member);
    if (list.voters.includes(leader.id) && isQuorum(list, reachable))
      server.session = { serial: takeSerial(world) };
  }
}

function advanceElection(world: World): void {
  const candidates = listElectable(world, world.members);
  if (candidates.length === 0) {
    world.electionSinceMs = null;
    return;
  }
  world.electionSinceMs ??= world.nowMs;
  if (world.nowMs - world.electionSinceMs < world.electionMs) return;
  // The member with the most recent data wins.
  const holders = candidates.filter(({ isEmpty }) => !isEmpty);
  const best = holders.length > 0 ? holders : candidates;
  const leader = world.random.pick(best.some(isSynced) ? best.filter(isSynced) : best);
  if (leader.server !== null) leader.server.syncLeftMs = 0;
  world.leader = leader;
  world.electedMs = world.nowMs;
  world.position = { epoch: world.position.epoch + 1, counter: 0 };
  world.electionSinceMs = null;
  recordEvent(world, `${leader.name} is elected`);
}

/** Returns true if `observer` has marked `member` as failed, as Redis does after its node timeout. */
export function hasTimedOut(world: World, observer: Member, member: Member): boolean {
  if (!areCompatible(observer, member))
    return member.server !== null || world.nowMs - member.serverExitedMs >= PEER_TIMEOUT_MS;
  return (measureSilenceMs(world, observer, member) ?? 0) >= PEER_TIMEOUT_MS;
}

export function findMaster(world: World, { shard }: Member): Member | undefined {
  return world.members.find((member) => member.isMaster && member.shard === shard);
}

/** Carries out `CLUSTER FAILOVER`. The old master continues as a replica without copying the data again. */
export function promoteReplica(world: World, replica: Member): void {
  const master = findMaster(world, replica);
  if (master === undefined || !isSynced(replica) || !canTalk(world, master, replica)) return;
  if (!reachesMostMasters(world, replica)) return;
  master.isMaster = false;
  replica.isMaster = true;
}

function advanceFailovers(world: World): void {
  for (const replica of world.members) {
    const master = findMaster(world, replica);
    if (master === undefined || master === replica || !isSynced(replica)) continue;
    if (!hasTimedOut(world, replica, master) || !reachesMostMasters(world, replica)) continue;
    if (reachesMostMasters(world, master)) continue;
    master.isMaster = false;
    replica.isMaster = true;
    if (master.server !== null) master.server.syncLeftMs = drawSyncMs(world);
    recordEvent(world, `${replica.name} takes over shard ${replica.shard} from ${master.name}`);
  }
}

function advanceSyncing(world: World): void {
  for (const member of world.members) {
    const { server } = member;
    if (server === null || server.syncLeftMs <= 0 || !canCopyData(world, member)) continue;
    server.syncLeftMs -= TICK_MS;
    if (server.syncLeftMs <= 0) recordEvent(world, `${member.name} has synced`);
  }
}

function canCopyData(world: World, member: Member): boolean {
  const { system, leader } = world;
  if (system.agreement === 'everyone') return isResponsive(world, member);
  if (system.agreement === 'leader')
    return leader !== null && member.server?.session !== null && canTalk(world, member, leader);
  const master = findMaster(world, member);
  return master !== undefined && canTalk(world, member, master);
}
