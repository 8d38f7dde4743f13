/** The true state of a simulated ensemble. The product sees only what `render/` derives from it. */
import type { Random } from '../random.ts';
import type { System } from './systems.ts';

export const TICK_MS = 1_000;
/** A server gives up on a peer that has been silent for this long. */
export const PEER_TIMEOUT_MS = 10_000;
/** A hang must outlast a garbage collection pause before it counts as evidence. */
export const HANG_HIDDEN_MS = 12_000;
export const SIDECAR_PORT = 4_888;
export const SET_NAME = 'db';
export const NAMESPACE = 'data';

/** One server's own list of members, by member ID. */
export interface VoterList {
  readonly voters: readonly number[];
  readonly observers: readonly number[];
  /** ZooKeeper's groups, each with its members' weights. Null means a simple majority. */
  readonly groups: readonly ReadonlyMap<number, number>[] | null;
}

export type Defect = 'cannot-join' | 'crash' | 'bad-image' | 'standalone' | 'no-election-listener';

/** What a pod's quorum-probe sidecar controls. A sidecar with neither setting only observes. */
export interface SidecarMode {
  readonly hasGate: boolean;
  readonly hasHold: boolean;
}

/** One revision of the pod template. */
export interface Revision {
  readonly name: string;
  readonly defect: Defect | null;
  readonly list: VoterList;
  readonly restartedAt: string | null;
  /** The sidecar in the pod's manifest. Stop histories have no manifests, and leave this null. */
  readonly sidecar: SidecarMode | null;
}

export interface Ports {
  readonly client: number;
  /** The distance of the peer and election ports from the system's defaults. */
  readonly peerOffset: number;
}

export interface Pod {
  readonly uid: string;
  readonly revision: Revision;
  readonly createdMs: number;
  /** When the pod's containers start. The pod is Pending until then. */
  readonly startsMs: number;
  serverStarts: number;
  /** The result of the readiness probe on the sidecar. It matters only with the gate. */
  passesGate: boolean;
  /** False once Kubernetes has given up on the pod's lost node. */
  isNodeReady: boolean;
  readySinceMs: number | null;
  /**
   * Set once the pod's shutdown is certain. In a rollout that is at the eviction, and `exitsMs` and
   * `goneMs` are infinite while the preStop hook waits. In a stop history it is after the hook.
   */
  shutdown: { readonly sinceMs: number; readonly exitsMs: number; readonly goneMs: number } | null;
}

/** The two halves of a ZooKeeper transaction ID. */
export interface Position {
  readonly epoch: number;
  readonly counter: number;
}

/** What a Cassandra node has last heard of another node. */
export interface GossipState {
  readonly address: string;
  readonly status: 'NORMAL' | 'shutdown' | '';
  readonly generation: number;
  readonly heartbeat: number;
}

/** A running server process. */
export interface Server {
  readonly serial: number;
  readonly startedMs: number;
  readonly ports: Ports;
  readonly revision: Revision;
  /** How much longer the server must copy data before it can commit. */
  syncLeftMs: number;
  /** The session with the current leader. Its serial changes with each reconnect. */
  session: { readonly serial: number } | null;
  /** When the server first took part in a working ensemble. */
  joinedMs: number | null;
  /** Since when the server has worked, answered status requests and had no network partition. */
  undisturbedSinceMs: number | null;
  /** The last transaction that the server has applied. */
  position: Position;
  /** How many transactions the server has applied since its start. */
  appliedCount: number;
  /** After how many of those transactions the server's digest differed from the leader's. */
  mismatchCount: number;
  /** The gossip table by member ID. It is empty in systems without gossip. */
  gossip: ReadonlyMap<number, GossipState>;
}

export interface Member {
  readonly id: number;
  readonly name: string;
  readonly host: string;
  /** True for a member outside the StatefulSet. It has no sidecar, and kubectl does not show it. */
  readonly isExternal: boolean;
  readonly shard: number;
  /** How a connection to this member fails while its pod does not exist. */
  readonly absence: 'timeout' | 'refused' | 'no-route';
  /** The address of the current pod, or of the last one. */
  address: string;
  isMaster: boolean;
  /** Set if the member's data goes with its current pod. By default, it is on a PersistentVolumeClaim. */
  ephemeralStorage?: 'emptyDir' | 'deleted claim' | undefined;
  /** True if the member lacks the acknowledged writes, because it has lost its volume. */
  isEmpty?: boolean;
  pod: Pod | null;
  server: Server | null;
  serverExitedMs: number;
  podGoneMs: number;
}

export type FaultKind =
  /** The server exits, and stays down until the fault ends or the pod is replaced. */
  | 'crash'
  /** The server is down even in a new pod, as with a damaged volume. */
  | 'dead'
  /** The pod is deleted without a hook, and is not recreated until the fault ends. */
  | 'pod-lost'
  | 'hang'
  /** The server votes, but its status requests time out. */
  | 'status-silent'
  /** A network partition separates the member from `peer`, or from everyone if `peer` is null. */
  | 'partition'
  /** The server crashes a few seconds after each time that it joins. */
  | 'flapping'
  /** The server holds more entries than the others at the same position, even in a new pod. */
  | 'diverged'
  /** The kubelet is unreachable, so the pod's state does not change. A partition comes with it. */
  | 'node-lost'
  | 'election-listener-closed'
  | 'election-port-dropped'
  | 'election-port-rejected';

export interface Fault {
  readonly kind: FaultKind;
  readonly member: Member;
  readonly peer: Member | null;
  readonly sinceMs: number;
  readonly untilMs: number;
}

export type EvidenceSource =
  | 'status'
  /** ZooKeeper's `mntr` and `hash`. */
  | 'digests'
  /** The report of a member's sidecar. */
  | 'reports'
  | 'port-forward'
  /** The `/stop-allowed` endpoint of a member's sidecar, as `rollout` requests it. */
  | 'stop-allowed';

/** A fault that hides one source of evidence, and has no effect on the ensemble itself. */
export interface UnreadableEvidence {
  readonly source: EvidenceSource;
  /** `rejected` means that a login or a permission is missing. */
  readonly failure: 'rejected' | 'garbage' | 'closed';
  readonly memberIds: readonly number[];
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** How the ZooKeeper servers compare their data, and what they reveal about the result. */
export interface DigestSettings {
  readonly areEnabled: boolean;
  readonly allowedWords: readonly string[];
  /** True if `mntr` prints a count as `1144.0`. */
  readonly printsDoubles: boolean;
}

export interface World {
  readonly system: System;
  readonly members: readonly Member[];
  readonly hasMesh: boolean;
  readonly isOrdered: boolean;
  readonly electionMs: number;
  readonly maxSyncMs: number;
  readonly digests: DigestSettings;
  readonly hasConstantWrites: boolean;
  readonly random: Random;
  readonly history: string[];
  readonly joinedRevisions: Set<string>;
  nowMs: number;
  template: Revision;
  /** The ports in the ConfigMap. A server reads them only when it starts. */
  ports: Ports;
  /** False if a start script sets the client port, so that no manifest shows it. */
  isClientPortDeclared: boolean;
  doesLeaderServe: boolean;
  leader: Member | null;
  electedMs: number;
  electionSinceMs: number | null;
  /** The last transaction that the ensemble has committed. */
  position: Position;
  /** True once the StatefulSet has been deleted, so that its pods do not return. */
  isSetDeleted: boolean;
  /** True if the Redis nodes save nothing, so that a restarted master comes back empty. */
  isInMemory?: boolean;
  /** The shard from which a hash slot is being migrated. */
  migratingShard?: number;
  /** True if the StatefulSet's controller replaces every outdated pod itself. */
  isRollingUpdate?: boolean;
  unreadable: UnreadableEvidence | null;
  faults: readonly Fault[];
  /** Until this time, the latest fault may have left no evidence. */
  faultHiddenUntilMs: number;
  lastSerial: number;
}

export function takeSerial(world: World): number {
  world.lastSerial += 1;
  return world.lastSerial;
}

export function recordEvent(world: World, text: string): void {
  world.history.push(`${String(Math.floor(world.nowMs / 1_000)).padStart(4)} s  ${text}`);
}

export function listLocalMembers({ members }: World): Member[] {
  return members.filter(({ isExternal }) => !isExternal);
}

export function findFault(world: World, kind: FaultKind, member: Member): Fault | undefined {
  return world.faults.find((fault) => fault.kind === kind && fault.member === member);
}

export function hasFault(world: World, kind: FaultKind, member: Member): boolean {
  return findFault(world, kind, member) !== undefined;
}

export function isAnyEvidenceUnreadable({ unreadable, nowMs }: World): boolean {
  return unreadable !== null && nowMs >= unreadable.sinceMs && nowMs < unreadable.untilMs;
}

/** Returns how a request for the member's evidence fails now, or null if that evidence is readable. */
export function findUnreadableEvidence(
  world: World,
  source: EvidenceSource,
  { id }: Member,
): UnreadableEvidence['failure'] | null {
  const { unreadable } = world;
  if (unreadable?.source !== source || !unreadable.memberIds.includes(id)) return null;
  return isAnyEvidenceUnreadable(world) ? unreadable.failure : null;
}

/** Returns true for a Cassandra node of another rack, which no member list of this StatefulSet names. */
export function isInOtherRack({ system }: World, { isExternal }: Member): boolean {
  return isExternal && system.name === 'cassandra';
}

/** Returns true for a member outside the StatefulSet that the member lists name. */
export function isOutsideVoter(world: World, member: Member): boolean {
  return member.isExternal && !isInOtherRack(world, member);
}

export function findPartition({ faults }: World, a: Member, b: Member): Fault | undefined {
  return faults.find(
    ({ kind, member, peer }) =>
      kind === 'partition' &&
      a !== b &&
      ((member === a && (peer ?? b) === b) || (member === b && (peer ?? a) === a)),
  );
}

/** Returns the member's own voter list, or the list that its next pod will have. */
export function getVoterList(world: World, { pod }: Member): VoterList {
  return (pod?.revision ?? world.template).list;
}

export function hasPodStarted(world: World, { pod }: Member): boolean {
  return pod !== null && pod.startsMs <= world.nowMs && pod.revision.defect !== 'bad-image';
}
