import {
  STATE_BEFORE_FIRST_SCAN,
  type StateBetweenScans,
} from '../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../src/agent/report/assess.ts';
import { type DnsAnswer, UNKNOWN_POD } from '../../../src/common/model/names.ts';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Ensemble, EvaluationSettings } from '../../../src/common/model/settings.ts';
import { PEERS, POD } from '../../agent/connections/rows.ts';
import { observe, published } from '../../agent/quorum/observation.ts';
import { getNonMemberAddress, type SocketFlood } from './socket-floods.ts';

/** How the member list is configured. */
export type Membership = 'literal' | 'named' | 'counted' | 'thousands';

export const MEMBERSHIPS: readonly Membership[] = ['literal', 'named', 'counted', 'thousands'];

/** Evaluates one flooded table repeatedly. */
export interface Evaluator {
  /** Evaluates one scan, 5 s after the previous one. */
  once(): Report;
}

/** `look-once` evaluates without history, as `scan` does. */
export type Pace = 'agent' | 'look-once';

/** With `knowsPod`, the pod's addresses are given instead of inferred from the rows. */
export function createEvaluator(
  profile: Profile,
  flood: SocketFlood,
  count: number,
  given: { membership?: Membership; pace?: Pace; knowsPod?: boolean; members?: number } = {},
): Evaluator {
  const { membership = 'literal', pace = 'agent', knowsPod = true, members = 5_000 } = given;
  const settings: EvaluationSettings = {
    profile,
    ensemble: createEnsemble(membership, members),
    podName: POD,
    identity: UNKNOWN_POD,
    service: { from: 'none' },
    leaderServes: null,
    mesh: 'auto',
    settleMs: pace === 'agent' ? 5_000 : 0,
    persistMs: pace === 'agent' ? 10_000 : 0,
    bootstrap: true,
    serverUids: [],
  };
  const names = new Map<string, DnsAnswer>(
    PEERS.map((address, at) => [`peer-${at}`, published(0, address)]),
  );
  const seen = observe(flood.rows(profile, count), { names }, profile);
  const observation = { ...seen, podAddresses: knowsPod ? seen.podAddresses : null };
  let memory: StateBetweenScans = STATE_BEFORE_FIRST_SCAN;
  let nowMs = 0;
  return {
    once() {
      nowMs += 5_000;
      const assessment = assessMemberHealth({ ...observation, nowMs }, memory, settings);
      if (pace === 'agent') ({ state: memory } = assessment);
      return assessment.report;
    },
  };
}

function createEnsemble(membership: Membership, members: number): Ensemble {
  const literal = (name: string) => ({ name, literal: true, observer: false });
  switch (membership) {
    case 'literal':
      return { kind: 'members', members: [POD, ...PEERS].map(literal) };
    case 'named':
      return {
        kind: 'members',
        members: [
          literal(POD),
          ...PEERS.map((_, at) => ({ name: `peer-${at}`, literal: false, observer: false })),
        ],
      };
    case 'counted':
      return { kind: 'size', voters: 3, observers: 0 };
    case 'thousands':
      return {
        kind: 'members',
        members: [
          literal(POD),
          ...PEERS.map(literal),
          ...Array.from({ length: members }, (_, at) => literal(getNonMemberAddress(at * 3))),
        ],
      };
  }
}

/** The factor by which the input grows, and the factor by which the time may grow. */
const INPUT_GROWTH_FACTOR = 8;
const LONGER = 24;
/** Shorter times are measurement noise. */
const MIN_MS = 1;
const RUNS = 3;

/**
 * Returns a description if evaluation time grows faster than linearly, otherwise `null`. Eight
 * times the rows take 64 times as long if the algorithm is quadratic.
 */
export function findExcessGrowth(
  profile: Profile,
  flood: SocketFlood,
  count: number,
  given: Parameters<typeof createEvaluator>[3] = {},
): string | null {
  const few = costMs(profile, flood, count / INPUT_GROWTH_FACTOR, given);
  const allowedMs = Math.max(few, MIN_MS) * LONGER;
  let many = Number.POSITIVE_INFINITY;
  // Noise slows down one measurement, but a quadratic algorithm slows down all of them.
  for (let tried = 0; tried < 3 && many > allowedMs; tried += 1) {
    many = Math.min(many, costMs(profile, flood, count, given));
  }
  return many <= allowedMs
    ? null
    : `${profile.name}, ${flood.name}: ${few.toFixed(1)} ms, and ${many.toFixed(0)} ms for ${INPUT_GROWTH_FACTOR} times the rows`;
}

function costMs(
  profile: Profile,
  flood: SocketFlood,
  count: number,
  given: Parameters<typeof createEvaluator>[3],
): number {
  const evaluator = createEvaluator(profile, flood, count, { members: count, ...given });
  // The first scan initializes the state.
  evaluator.once();
  return measureBestMs(() => evaluator.once(), RUNS);
}

/** Returns the lowest CPU time of several runs, in milliseconds. */
export function measureBestMs(work: () => unknown, runs: number): number {
  let best = Number.POSITIVE_INFINITY;
  for (let run = 0; run < runs; run += 1) {
    const beganCpuMs = cpuMs();
    work();
    best = Math.min(best, cpuMs() - beganCpuMs);
  }
  return best;
}

/** Returns the CPU time of this process, which excludes other load on the machine. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}
