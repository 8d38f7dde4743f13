/** The StatefulSet controller and the kubelet. */
import {
  hasFault,
  hasPodStarted,
  listLocalMembers,
  type Member,
  type Revision,
  recordEvent,
  takeSerial,
  type World,
} from './model.ts';

const RESTART_DELAY_MS = 2_000;
const FAULTS_OF_A_POD = ['crash', 'hang', 'status-silent', 'election-listener-closed'];

/** The pods have a TCP readiness probe, so readiness says nothing about the quorum. */
export function isPodReady({ pod, server }: Member): boolean {
  return pod !== null && pod.shutdown === null && server !== null;
}

export function createPod(world: World, member: Member, revision: Revision, pendingMs: number) {
  const serial = takeSerial(world);
  member.address = member.isExternal
    ? `10.50.0.${member.id + 1}`
    : `10.${1 + Math.floor(serial / 250)}.${serial % 250}.${member.id + 1}`;
  member.pod = {
    uid: `uid-${serial}`,
    revision,
    createdMs: world.nowMs,
    startsMs: world.nowMs + pendingMs,
    serverStarts: 0,
    shutdown: null,
  };
}

/** Starts the shutdown of the member's pod. The server exits a few seconds later. */
export function shutDownPod(world: World, { pod }: Member): void {
  if (pod === null || pod.shutdown !== null) return;
  const exitsMs = world.nowMs + world.random.drawSecondsAsMs(1, 3);
  const goneMs = exitsMs + world.random.drawSecondsAsMs(0, 3);
  pod.shutdown = { sinceMs: world.nowMs, exitsMs, goneMs };
}

export function stopServer(world: World, member: Member): void {
  if (member.server === null) return;
  member.server = null;
  member.serverExitedMs = world.nowMs;
}

export function removePod(world: World, member: Member): void {
  stopServer(world, member);
  member.pod = null;
  member.podGoneMs = world.nowMs;
  world.faults = world.faults.filter(
    (fault) => fault.member !== member || !FAULTS_OF_A_POD.includes(fault.kind),
  );
}

export function startServer(world: World, member: Member, syncMs: number): void {
  const { pod } = member;
  if (pod === null || pod.revision.defect === 'crash') return;
  pod.serverStarts += 1;
  member.server = {
    serial: takeSerial(world),
    startedMs: world.nowMs,
    ports: world.ports,
    revision: pod.revision,
    syncLeftMs: member.isMaster ? 0 : syncMs,
    session: null,
  };
}

export function drawSyncMs({ random, maxSyncMs }: World): number {
  return random.drawSecondsAsMs(1, maxSyncMs / 1_000);
}

export function advancePods(world: World): void {
  for (const member of world.members) {
    const { pod } = member;
    if (pod === null) recreatePod(world, member);
    else if (pod.shutdown === null) restartServer(world, member);
    else if (world.nowMs >= pod.shutdown.goneMs) removePod(world, member);
    else if (world.nowMs >= pod.shutdown.exitsMs) stopServer(world, member);
  }
}

function recreatePod(world: World, member: Member): void {
  if (hasFault(world, 'pod-lost', member) || world.nowMs === member.podGoneMs) return;
  const lower = listLocalMembers(world).filter(({ id }) => id < member.id);
  if (world.isOrdered && !member.isExternal && !lower.every(isPodReady)) return;
  const { random, template } = world;
  // Nobody applies the StatefulSet's template to a voter outside the set.
  const revision = member.isExternal ? { ...template, name: 'external', defect: null } : template;
  createPod(world, member, revision, random.drawSecondsAsMs(2, random.flip(0.3) ? 25 : 6));
  recordEvent(world, `${member.name} has a new pod with revision ${revision.name}`);
}

function restartServer(world: World, member: Member): void {
  if (member.server !== null || !hasPodStarted(world, member)) return;
  if (hasFault(world, 'crash', member) || hasFault(world, 'dead', member)) return;
  if (world.nowMs - member.serverExitedMs >= RESTART_DELAY_MS)
    startServer(world, member, drawSyncMs(world));
}
