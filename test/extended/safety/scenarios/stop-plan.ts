/** Generates the faults and stop requests of one history. */
import { drawFeature } from '../features.ts';
import type { Random } from '../random.ts';
import {
  generateElectionPortFaults,
  generatePassingFaults,
  type PlannedFault,
} from '../world/faults.ts';
import {
  listLocalMembers,
  type Member,
  type UnreadableEvidence,
  type World,
} from '../world/model.ts';
import type { System } from '../world/systems.ts';
import { generateDivergence, generateFlapping, generateRackFailure } from './member-faults.ts';
import { generateUnreadableEvidence } from './unreadable-evidence.ts';

export interface SidecarSettings {
  readonly queries: { readonly server: boolean; readonly peers: boolean };
  readonly hasMembersFile: boolean;
  readonly hasNetlink: boolean;
  /** True if a NetworkPolicy drops all requests between the sidecars. */
  readonly isProbePortBlocked: boolean;
}

export interface PlannedAction {
  /** A `stray-call` requests a short wait, and the server keeps running afterwards. */
  readonly kind: 'delete-pod' | 'stray-call' | 'restart-sidecar';
  readonly member: Member;
  readonly atMs: number;
}

export interface StopPlan {
  readonly sidecars: SidecarSettings;
  readonly faults: readonly PlannedFault[];
  readonly actions: readonly PlannedAction[];
  /** When the whole StatefulSet is deleted, or null if it stays. */
  readonly setDeletionMs: number | null;
  readonly unreadable: UnreadableEvidence | null;
}

export function generateStopPlan(world: World): StopPlan {
  const { random, system } = world;
  const isZooKeeper = system.name === 'zookeeper';
  const sidecars = generateSidecarSettings(random, system);
  const faults = generatePassingFaults(
    world,
    Array.from({ length: random.pick([0, 1, 1, 2, 2, 2, 2, 3]) }, () =>
      random.drawSecondsAsMs(8, 30),
    ),
  );
  if (isZooKeeper && random.flip(0.15))
    faults.push(...generateElectionPortFaults(world, random.drawSecondsAsMs(1, 15)));
  const actions = generateActions(world);
  faults.push(
    ...generateFlapping(world, 8_000),
    ...generateDivergence(world),
    ...generateRackFailure(world),
  );
  const setDeletionMs = drawFeature(world, 'set-deletion')?.drawSecondsAsMs(12, 55) ?? null;
  const { server, peers } = sidecars.queries;
  const unreadable = generateUnreadableEvidence(world, {
    feature: 'unreadable-in-stop-history',
    sources: [
      ['status', server ? 4 : 0],
      ['digests', server && world.digests.allowedWords.includes('mntr') ? 2 : 0],
      ['reports', peers ? 2 : 0],
    ],
    eventTimesMs: [...faults, ...actions].map(({ atMs }) => atMs),
  });
  return { sidecars, faults, actions, setDeletionMs, unreadable };
}

/** A sidecar can also be told to ask a release that has no status request. */
const UNSUPPORTED_STATUS_SALT = 2;

export function generateSidecarSettings(random: Random, system: System): SidecarSettings {
  const asksServer =
    system.statusPort === null ? random.fork(UNSUPPORTED_STATUS_SALT).flip(0.5) : random.flip(0.85);
  return {
    queries: { server: asksServer, peers: random.flip(0.88) },
    hasMembersFile: system.name === 'zookeeper' && random.flip(0.25),
    hasNetlink: random.flip(0.6),
    isProbePortBlocked: random.flip(0.03),
  };
}

function generateActions(world: World): PlannedAction[] {
  const { random } = world;
  const members = listLocalMembers(world);
  const firstMs = random.drawSecondsAsMs(12, 55);
  const spreadSeconds = random.pick([0, 2, 20]);
  const deletions = random
    .shuffle(members)
    .slice(0, random.pick([1, 1, 1, 2, 2, 3, members.length]))
    .map((member): PlannedAction => {
      const atMs = firstMs + random.drawSecondsAsMs(0, spreadSeconds);
      return { kind: 'delete-pod', member, atMs };
    });
  const strayShare = random.flip(0.15) ? 0.7 : 0;
  const strayCalls = members
    .filter(() => random.flip(strayShare))
    .map((member): PlannedAction => {
      const atMs = firstMs - random.drawSecondsAsMs(1, Math.min(40, firstMs / 1_000 - 1));
      return { kind: 'stray-call', member, atMs };
    });
  const restarts = [...deletions, { member: random.pick(members), atMs: firstMs }]
    .filter(() => random.flip(0.12))
    .map(({ member, atMs }): PlannedAction => {
      return { kind: 'restart-sidecar', member, atMs: atMs - random.pick([0, 0, 1_000, 6_000]) };
    });
  return [...restarts, ...strayCalls, ...deletions];
}

export function describeSidecars(settings: SidecarSettings): string {
  const asked = Object.entries(settings.queries).flatMap(([name, isOn]) => (isOn ? name : []));
  return [
    `the sidecars ask ${asked.join(' and ') || 'nothing'}`,
    settings.hasMembersFile ? '--members-file' : '--members',
    settings.hasNetlink ? 'netlink' : '/proc',
    ...(settings.isProbePortBlocked ? ['blocked probe ports'] : []),
  ].join(', ');
}
