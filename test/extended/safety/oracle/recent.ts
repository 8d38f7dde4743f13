/** Remembers the latest states of a world, to tell what the product's evidence could have shown. */
import { measureHiddenMs } from '../world/faults.ts';
import { type Fault, isInOtherRack, type Member, TICK_MS, type World } from '../world/model.ts';
import { omitFaults } from './harm.ts';
import { copyWorld, getMember } from './variants.ts';

/** This exceeds the longest time for which a fault stays hidden plus the age of any evidence. */
const RETENTION_MS = 60_000;

const snapshotsByWorld = new WeakMap<World, World[]>();

/** A scenario must call this once per tick, after it has applied that tick's faults. */
export function recordSnapshot(world: World): void {
  const snapshots = snapshotsByWorld.get(world) ?? [];
  snapshots.push(copyWorld(world));
  if (snapshots.length > RETENTION_MS / TICK_MS) snapshots.shift();
  snapshotsByWorld.set(world, snapshots);
}

/**
 * Lists the states that evidence of at most `ageMs` could describe. Each state lacks the faults that
 * could not be observed yet at its time.
 */
export function listObservableStates(world: World, ageMs: number): World[] {
  const snapshots = snapshotsByWorld.get(world) ?? [];
  return snapshots
    .filter(({ nowMs }) => nowMs >= world.nowMs - ageMs)
    .map((snapshot) => omitHiddenFaults(snapshot, snapshots));
}

function omitHiddenFaults(snapshot: World, snapshots: readonly World[]): World {
  const isHidden = (fault: Fault): boolean =>
    fault.sinceMs <= snapshot.nowMs &&
    snapshot.nowMs < findExposureMs(fault, snapshot, snapshots) + measureHiddenMs(snapshot, fault);
  const hidden = snapshot.faults.filter(isHidden);
  const withoutHidden = omitFaults(snapshot, (fault) => hidden.includes(fault));
  return copyWorld(withoutHidden, (copy) => {
    // A node can still be out after its fault has ended, and gossip shows that no sooner.
    const faults = isInOtherRack(snapshot, copy) ? snapshots.flatMap((one) => one.faults) : hidden;
    const fault = faults.find((one) => one.member.id === copy.id && isHidden(one));
    const before = fault && snapshots.find(({ nowMs }) => nowMs === fault.sinceMs - TICK_MS);
    if (!before) return copy;
    const earlier = getMember(before, copy);
    return isInOtherRack(snapshot, copy) ? earlier : restoreSession(copy, earlier, before.leader);
  });
}

/** Returns when the peers began to face the fault. A network partition conceals a hang. */
function findExposureMs(fault: Fault, { nowMs }: World, snapshots: readonly World[]): number {
  if (fault.kind !== 'hang') return fault.sinceMs;
  const partitionEndsMs = snapshots
    .flatMap(({ faults }) => faults)
    .filter(({ kind, member }) => kind === 'partition' && member.id === fault.member.id)
    .map(({ untilMs }) => untilMs)
    .filter((untilMs) => untilMs <= nowMs);
  return Math.max(fault.sinceMs, ...partitionEndsMs);
}

/** Gives a server back the session that a hidden fault has cost it. */
function restoreSession(member: Member, before: Member, leaderBefore: Member | null): Member {
  const { server } = member;
  if (server === null || server.session !== null || server.serial !== before.server?.serial)
    return member;
  const session = before === leaderBefore ? { serial: 0 } : before.server.session;
  const syncLeftMs = Math.min(server.syncLeftMs, before.server.syncLeftMs);
  return { ...member, server: { ...server, session, syncLeftMs } };
}
