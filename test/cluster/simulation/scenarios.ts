import { isDeleted, type Member } from './member.ts';
import type { Event, World } from './world.ts';

/** When the first event comes: every set is healthy by then. */
const START_MS = 150_000;

/** What happens to a set. Where a fault stays, the others are a majority. */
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

/** A fault of one member at a time, and its repair after `mendedMs`, if ever. */
function scheduleFault(world: World, atMs: number, repairedMs = Number.POSITIVE_INFINITY) {
  const member = pickMember(world);
  const isCut = world.random() < 0.7;
  const events: Event[] = [
    { atMs, happens: (now) => (isCut ? now.isolate(member) : now.hang(member)) },
    { atMs: repairedMs, happens: (now) => now.repair(member) },
  ];
  return { member, events };
}

export const SCENARIOS: readonly Scenario[] = [
  { name: 'first start', events: () => [] },
  {
    name: 'three roll-outs',
    events(world) {
      const second = START_MS + 5000 + pickDelay(world, 200_000);
      const third = second + 5000 + pickDelay(world, 200_000);
      return [START_MS, second, third].map((atMs) => ({ atMs, happens: restart }));
    },
  },
  {
    name: 'a member is lost, then a roll-out; mended later',
    events(world) {
      const atMs = START_MS + pickDelay(world, 20_000);
      const { events } = scheduleFault(world, atMs, atMs + 240_000);
      return [...events, { atMs: atMs + pickDelay(world, 40_000), happens: restart }];
    },
  },
  {
    name: 'a member is lost during a roll-out; mended later',
    events(world) {
      const atMs = START_MS + pickDelay(world, 90_000);
      const { events } = scheduleFault(world, atMs, atMs + 300_000);
      return [...events, { atMs: START_MS, happens: restart }];
    },
  },
  {
    name: 'a member is lost for good, another pod deleted',
    events(world) {
      const { member, events } = scheduleFault(world, START_MS);
      const victim = pickOtherMember(world, member);
      const atMs = START_MS + pickDelay(world, 60_000);
      return [...events, { atMs, happens: (now) => now.remove(victim) }];
    },
  },
  {
    name: 'two pods deleted at once',
    events(world) {
      const first = pickMember(world);
      const second = pickOtherMember(world, first);
      return [
        { atMs: START_MS, happens: (now) => now.remove(first) },
        { atMs: START_MS + pickDelay(world, 3000), happens: (now) => now.remove(second) },
      ];
    },
  },
  {
    name: 'all pods deleted',
    events: ({ members }) =>
      members.map((member) => ({ atMs: START_MS, happens: (now) => now.remove(member) })),
  },
  {
    name: 'a template that cannot join, corrected, unready pods deleted',
    events(world) {
      const correctedMs = START_MS + 100_000 + pickDelay(world, 100_000);
      const deletions = Array.from({ length: 5 }, (_, index) => ({
        atMs: 400_000 + index * 60_000,
        happens: removeUnready,
      }));
      return [
        { atMs: START_MS, happens: (now) => now.restart(true) },
        { atMs: correctedMs, happens: restart },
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
        drains.push({ atMs, happens: (now) => now.evict(member) });
      }
      const atMs = START_MS + pickDelay(world, 200_000);
      return [...drains, ...scheduleFault(world, atMs, atMs + 100_000).events];
    },
  },
  {
    name: 'a roll-out while DNS fails now and then',
    events(world) {
      const failures: Event[] = [];
      for (let atMs = START_MS; atMs < 500_000; atMs += 60_000 + pickDelay(world, 60_000)) {
        const repairedMs = atMs + 5000 + pickDelay(world, 30_000);
        failures.push(
          {
            atMs,
            happens: ({ dns }) => {
              dns.failing = true;
            },
          },
          {
            atMs: repairedMs,
            happens: ({ dns }) => {
              dns.failing = false;
            },
          },
        );
      }
      return [{ atMs: START_MS, happens: restart }, ...failures];
    },
  },
];

/** Somebody deletes the pods that are in no quorum, one by one. */
function removeUnready(world: World): void {
  const unready = world.members.findLast(
    (member) => member.pod !== null && !isDeleted(member) && !member.inQuorum,
  );
  if (unready !== undefined) world.remove(unready);
}
