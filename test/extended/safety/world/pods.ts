/** The StatefulSet controller and the kubelet. */
import {
  findFault,
  hasFault,
  hasPodStarted,
  listLocalMembers,
  type Member,
  type Pod,
  type Revision,
  recordEvent,
  takeSerial,
  type World,
} from './model.ts';
import { discardEphemeralStorage } from './storage.ts';

const RESTART_DELAY_MS = 2_000;
export const GATE_MIN_READY_MS = 20_000;
/** The default `--node-monitor-grace-period` of the controller manager. */
const NODE_GRACE_PERIOD_MS = 50_000;
const FAULTS_OF_A_POD = ['crash', 'hang', 'status-silent', 'election-listener-closed'];

/** Without the gate, the pods have a TCP readiness probe, which says nothing about the quorum. */
export function isPodReady({ pod, server }: Member): boolean {
  if (pod === null || pod.shutdown !== null || server === null || !pod.isNodeReady) return false;
  return pod.passesGate || pod.revision.sidecar?.hasGate !== true;
}

/** Returns the StatefulSet's `minReadySeconds`, which `inject --gate` sets, in milliseconds. */
export function getMinReadyMs({ template }: World): number {
  return template.sidecar?.hasGate ? GATE_MIN_READY_MS : 0;
}

export function isPodAvailable(world: World, member: Member): boolean {
  const readyMs = world.nowMs - (member.pod?.readySinceMs ?? world.nowMs);
  return isPodReady(member) && readyMs >= getMinReadyMs(world);
}

/** Returns true if the controller has pods to replace, which it does without regard to the quorum. */
export function isControllerUpdating(world: World): boolean {
  return (
    world.isRollingUpdate === true &&
    listLocalMembers(world).some(
      ({ pod }) => pod !== null && pod.revision.name !== world.template.name,
    )
  );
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
    passesGate: false,
    isNodeReady: true,
    readySinceMs: null,
    shutdown: null,
  };
}

/** Marks the pod as terminating, and keeps its server running until `shutDownPod` is called. */
export function delayShutdown(world: World, pod: Pod): void {
  const never = Number.POSITIVE_INFINITY;
  pod.shutdown = { sinceMs: world.nowMs, exitsMs: never, goneMs: never };
}

export function isShutdownDelayed({ shutdown }: Pod): boolean {
  return shutdown?.exitsMs === Number.POSITIVE_INFINITY;
}

/** Starts the shutdown of the member's pod. The server exits a few seconds later. */
export function shutDownPod(world: World, { pod }: Member): void {
  if (pod === null || (pod.shutdown !== null && !isShutdownDelayed(pod))) return;
  const exitsMs = world.nowMs + world.random.drawSecondsAsMs(1, 3);
  const goneMs = exitsMs + world.random.drawSecondsAsMs(0, 3);
  pod.shutdown = { sinceMs: pod.shutdown?.sinceMs ?? world.nowMs, exitsMs, goneMs };
}

export function stopServer(world: World, member: Member): void {
  if (member.server === null) return;
  member.server = null;
  member.serverExitedMs = world.nowMs;
}

export function removePod(world: World, member: Member): void {
  stopServer(world, member);
  discardEphemeralStorage(member);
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
  // The server's container has the gate's readiness probe too, so it starts out unready.
  pod.passesGate = false;
  member.server = {
    serial: takeSerial(world),
    startedMs: world.nowMs,
    ports: world.ports,
    revision: pod.revision,
    syncLeftMs: member.isMaster ? 0 : syncMs,
    session: null,
    joinedMs: null,
    undisturbedSinceMs: null,
    position: world.position,
    appliedCount: 0,
    mismatchCount: 0,
    gossip: new Map(),
  };
}

export function drawSyncMs({ random, maxSyncMs }: World): number {
  return random.drawSecondsAsMs(1, maxSyncMs / 1_000);
}

export function advancePods(world: World): void {
  for (const member of world.members) {
    const { pod } = member;
    const loss = findFault(world, 'node-lost', member);
    if (pod !== null)
      pod.isNodeReady = world.nowMs - (loss?.sinceMs ?? world.nowMs) < NODE_GRACE_PERIOD_MS;
    if (loss === undefined) advancePod(world, member);
    if (pod !== null)
      pod.readySinceMs = isPodReady(member) ? (pod.readySinceMs ?? world.nowMs) : null;
  }
}

function advancePod(world: World, member: Member): void {
  const { pod } = member;
  if (pod === null) recreatePod(world, member);
  else if (pod.shutdown === null) restartServer(world, member);
  else if (world.nowMs >= pod.shutdown.goneMs) removePod(world, member);
  else if (world.nowMs >= pod.shutdown.exitsMs) stopServer(world, member);
}

function recreatePod(world: World, member: Member): void {
  if (hasFault(world, 'pod-lost', member) || world.nowMs === member.podGoneMs) return;
  if (world.isSetDeleted && !member.isExternal) return;
  const lower = listLocalMembers(world).filter(({ id }) => id < member.id);
  const isBlocked = lower.some((one) => !isPodAvailable(world, one));
  if (world.isOrdered && !member.isExternal && isBlocked) return;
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
