/** The command-line options that the accuracy benchmark adds to `npm run bench`. */
import { join } from 'node:path';
import { type AccuracyOptions, selectScenarios } from './benchmark.ts';

export const ACCURACY_FLAGS = {
  scenarios: { type: 'string' },
  seed: { type: 'string' },
  faults: { type: 'string' },
  'at-once': { type: 'string' },
  checkout: { type: 'string' },
  against: { type: 'string' },
  keep: { type: 'string' },
} as const;

export const ACCURACY_HELP = `Options of the accuracy part:
  --scenarios LIST  systems or scenarios, such as etcd,zookeeper/long-sync (all)
  --seed N          the seed of the random faults (1)
  --faults N        the number of faults in each random scenario (25)
  --at-once N       the number of ensembles that run side by side (2)
  --checkout DIR    the built checkout whose probe is measured (this one)
  --keep DIR        keep timelines, reports, logs and recorded metrics in this directory`;

type Flags = { readonly [name in keyof typeof ACCURACY_FLAGS]?: string | undefined };

/** Throws an error with a message for the user if a flag is invalid. */
export function parseAccuracyOptions(flags: Flags, isQuick: boolean): AccuracyOptions {
  const parseCount = (name: keyof Flags, fallback: number): number => {
    const value = Number(flags[name] ?? fallback);
    if (Number.isSafeInteger(value) && value > 0) return value;
    throw new Error(`--${name} must be a positive integer, not "${flags[name]}"`);
  };
  const selectors = flags.scenarios?.split(',') ?? (isQuick ? ['zookeeper/random'] : []);
  selectScenarios(selectors);
  return {
    selectors,
    seed: parseCount('seed', 1),
    faultCount: parseCount('faults', isQuick ? 3 : 25),
    concurrency: parseCount('at-once', 2),
    checkout: flags.checkout ?? '.',
    otherCheckout: flags.against === undefined ? null : join(flags.against, '../..'),
    keep: flags.keep ?? null,
  };
}
