import { countMajority, isDeleted, type Member } from './member.ts';
import type { Event, World } from './world.ts';

/** The time of the first event. Every StatefulSet has started by then. */
const START_MS = 150_000;

/** A sequence of events. If a fault is permanent, the remaining members are a majority. */
export interface Scenario {
  readonly name: string;
  readonly events: (world: World) => readonly Event[];
}

const pickDelay = ({ random }: World, ms: number): number =>
  Math.round((random() * ms) / 250) * 250;

function pickMember({ members, random }: World): Member {
  const member = members[Math.floor(random() * members.length)];
  if (member === undefined) throw new Error('a set has members');
  return member;
}

function pickOtherMember(world: World, other: Member): Member {
  const member = pickMember(world);
  return member === other ? pickOtherMember(world, other) : member;
}

const restart = (world: World): void => world.restart();

/** Schedules a partition or a hang of a random member, and optionally its repair. */
function scheduleFault(world: World, atMs: number, repairedMs = Number.POSITIVE_INFINITY) {
  const member = pickMember(world);
  const isPartition = world.random() < 0.7;
  const events: Event[] = [
    { atMs, apply: (now) => (isPartition ? now.isolate(member) : now.hang(member)) },
    { atMs: repairedMs, apply: (now) => now.repair(member) },
  ];
  return { member, events };
}

export const SCENARIOS: readonly Scenario[] = [
  { name: 'first start', events: () => [] },
  {
    name: 'three rollouts',
    events(world) {
      const second = START_MS + 5000 + pickDelay(world, 200_000);
      const third = second + 5000 + pickDelay(world, 200_000);
      return [START_MS, second, third].map((atMs) => ({ atMs, apply: restart }));
    },
  },
  {
    name: 'a member is lost, then a rollout; repaired later',
    events(world) {
      const atMs = START_MS + pickDelay(world, 20_000);
      const { events } = scheduleFault(world, atMs, atMs + 240_000);
      return [...events, { atMs: atMs + pickDelay(world, 40_000), apply: restart }];
    },
  },
  {
    name: 'a member is lost during a rollout; repaired later',
    events(world) {
      const atMs = START_MS + pickDelay(world, 90_000);
      const { events } = scheduleFault(world, atMs, atMs + 300_000);
      return [...events, { atMs: START_MS, apply: restart }];
    },
  },
  {
    name: 'a member is lost permanently, another pod deleted',
    events(world) {
      const { member, events } = scheduleFault(world, START_MS);
      const victim = pickOtherMember(world, member);
      const atMs = START_MS + pickDelay(world, 60_000);
      return [...events, { atMs, apply: (now) => now.remove(victim) }];
    },
  },
  {
    name: 'two pods deleted at once',
    events(world) {
      const first = pickMember(world);
      const second = pickOtherMember(world, first);
      return [
        { atMs: START_MS, apply: (now) => now.remove(first) },
        { atMs: START_MS + pickDelay(world, 3000), apply: (now) => now.remove(second) },
      ];
    },
  },
  {
    name: 'all pods deleted',
    events: ({ members }) =>
      members.map((member) => ({ atMs: START_MS, apply: (now) => now.remove(member) })),
  },
  {
    name: 'a template that cannot join, corrected, unready pods deleted',
    events(world) {
      const correctedMs = START_MS + 100_000 + pickDelay(world, 100_000);
      const deletions = Array.from({ length: 5 }, (_, index) => ({
        atMs: 400_000 + index * 60_000,
        apply: removeUnready,
      }));
      return [
        { atMs: START_MS, apply: (now) => now.restart(true) },
        { atMs: correctedMs, apply: restart },
        ...deletions,
      ];
    },
  },
  {
    name: 'one drain after another, a member lost meanwhile',
    events(world) {
      const drains: Event[] = [];
      for (let atMs = START_MS; atMs < 600_000; atMs += 3000 + pickDelay(world, 10_000)) {
        const member = pickMember(world);
        drains.push({ atMs, apply: (now) => now.evict(member) });
      }
      const atMs = START_MS + pickDelay(world, 200_000);
      return [...drains, ...scheduleFault(world, atMs, atMs + 100_000).events];
    },
  },
  {
    name: 'a scale-down, a partition and a rollout; scaled up and repaired later',
    events(world) {
      const { members, random } = world;
      const replicas = random() < 0.5 ? countMajority(members) : members.length - 1;
      const member = pickMember({ ...world, members: members.slice(0, replicas) });
      // The probes recognize a scale-down 30 s after the last election that it causes.
      const faultMs = START_MS + 120_000 + pickDelay(world, 60_000);
      return [
        { atMs: START_MS, apply: () => world.scale(replicas) },
        { atMs: faultMs, apply: () => world.isolate(member) },
        { atMs: faultMs + 10_000 + pickDelay(world, 60_000), apply: restart },
        { atMs: 600_000, apply: () => world.scale(members.length) },
        { atMs: 610_000, apply: () => world.repair(member) },
      ];
    },
  },
  {
    name: 'a rollout while DNS fails intermittently',
    events(world) {
      const failures: Event[] = [];
      for (let atMs = START_MS; atMs < 500_000; atMs += 60_000 + pickDelay(world, 60_000)) {
        const repairedMs = atMs + 5000 + pickDelay(world, 30_000);
        failures.push(
          {
            atMs,
            apply: ({ dns }) => {
              dns.failing = true;
            },
          },
          {
            atMs: repairedMs,
            apply: ({ dns }) => {
              dns.failing = false;
            },
          },
        );
      }
      return [{ atMs: START_MS, apply: restart }, ...failures];
    },
  },
];

/** Deletes the highest pod that is not in the quorum, as an operator would. */
function removeUnready(world: World): void {
  const unready = world.members.findLast(
    (member) => member.pod !== null && !isDeleted(member) && !member.inQuorum,
  );
  if (unready !== undefined) world.remove(unready);
}
