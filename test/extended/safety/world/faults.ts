/** Generates faults and applies them to the world. */
import { dropBrokenSessions } from './advance.ts';
import {
  type Fault,
  type FaultKind,
  HANG_HIDDEN_MS,
  isInOtherRack,
  type Member,
  recordEvent,
  type World,
} from './model.ts';
import { removePod, stopServer } from './pods.ts';

export interface PlannedFault {
  readonly kind: FaultKind;
  readonly member: Member;
  readonly peer: Member | null;
  readonly atMs: number;
  readonly durationMs: number;
}

/**
 * How long a fault may stay without reliable evidence. A process that exits closes its sockets at
 * once. A network partition needs several retransmissions or timeouts, and a hang must outlast a
 * garbage collection pause. A firewall shows only in the next check of the port.
 */
const HIDDEN_FOR_MS: Readonly<Record<FaultKind, number>> = {
  crash: 0,
  dead: 0,
  'pod-lost': 0,
  'status-silent': 0,
  flapping: 0,
  diverged: 0,
  'node-lost': 0,
  partition: 4_000,
  hang: HANG_HIDDEN_MS,
  'election-listener-closed': 3_000,
  'election-port-dropped': 3_000,
  'election-port-rejected': 3_000,
};

/** Only a heartbeat that stands still shows the fault of a node in another rack, and gossip spreads slowly. */
const GOSSIP_HIDDEN_MS = 12_000;

export function measureHiddenMs(
  world: World,
  { kind, member }: Pick<Fault, 'kind' | 'member'>,
): number {
  return Math.max(HIDDEN_FOR_MS[kind], isInOtherRack(world, member) ? GOSSIP_HIDDEN_MS : 0);
}

export function applyFault(world: World, planned: PlannedFault): void {
  const { kind, member, peer, durationMs } = planned;
  const needsServer = ['crash', 'hang', 'status-silent', 'election-listener-closed'].includes(kind);
  if (needsServer && member.server === null) return;
  if (kind === 'node-lost') {
    if (member.server === null || member.pod?.shutdown !== null) return;
    applyFault(world, { ...planned, kind: 'partition' });
  }
  const { nowMs } = world;
  if (kind === 'crash' || kind === 'dead') {
    stopServer(world, member);
    world.faults = world.faults.filter((fault) => fault.member !== member || fault.kind !== 'hang');
  }
  if (kind === 'pod-lost') removePod(world, member);
  const fault = { kind, member, peer, sinceMs: nowMs, untilMs: nowMs + durationMs };
  world.faults = [...world.faults, fault];
  // Diverged data takes no member out, so it must not make other harm look like a surprise.
  if (kind !== 'diverged')
    world.faultHiddenUntilMs = Math.max(
      world.faultHiddenUntilMs,
      nowMs + measureHiddenMs(world, fault),
    );
  const details = [
    peer === null ? '' : ` from ${peer.name}`,
    Number.isFinite(durationMs) ? ` for ${durationMs / 1_000} s` : '',
    kind === 'pod-lost' ? ` (connections fail with ${member.absence})` : '',
  ];
  recordEvent(world, `fault: ${kind} of ${member.name}${details.join('')}`);
  dropBrokenSessions(world);
}

/**
 * Generates faults that pass by themselves. They usually hit different members, because a second
 * fault of the same member seldom changes what is safe.
 */
export function generatePassingFaults(world: World, timesMs: readonly number[]): PlannedFault[] {
  const { random, members } = world;
  const victims = random.shuffle(members);
  return timesMs.map((atMs, index) => {
    const member = (random.flip(0.85) ? victims[index] : undefined) ?? random.pick(members);
    return generatePassingFault(world, member, atMs);
  });
}

function generatePassingFault(world: World, member: Member, atMs: number): PlannedFault {
  const { random, system, members } = world;
  const kind = random.pickWeighted<FaultKind>([
    ['crash', 3],
    ['pod-lost', 4],
    ['hang', 2],
    ['status-silent', system.statusPort === null ? 0 : 3],
    ['partition', system.dials === 'nobody' || members.length === 1 ? 0 : 3],
  ]);
  const isPartial = kind === 'partition' && system.agreement === 'leader' && random.flip(0.35);
  const peer = isPartial ? random.pick(members.filter((other) => other !== member)) : null;
  return { kind, member, peer, atMs, durationMs: random.drawSecondsAsMs(4, 90) };
}

export function describeFaults(faults: readonly PlannedFault[]): string {
  return `faults: ${[...new Set(faults.map(({ kind }) => kind))].sort().join(' ') || 'none'}`;
}

/** Generates a lasting fault of some or all election ports. It shows only in the next election. */
export function generateElectionPortFaults(world: World, atMs: number): PlannedFault[] {
  const { random, members } = world;
  const kind = random.pick<FaultKind>([
    'election-listener-closed',
    'election-port-dropped',
    'election-port-rejected',
  ]);
  const share = random.pick([0.4, 1, 1]);
  const spared = random.flip(0.5) ? world.leader : null;
  return members
    .filter((member) => !member.isExternal && member !== spared && random.flip(share))
    .map((member) => ({ kind, member, peer: null, atMs, durationMs: Number.POSITIVE_INFINITY }));
}
