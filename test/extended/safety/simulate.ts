import type { Product } from './product.ts';
import { deriveNextSeed } from './random.ts';
import { addCount, type Outcome, type Violation } from './scenarios/outcome.ts';
import { runRolloutScenario } from './scenarios/rollout-run.ts';
import { runStopHistory } from './scenarios/stop-history.ts';

const MAX_SKIPPED_RUNS = 100_000;

export const SUBJECTS = ['stops', 'rollouts'] as const;
export type Subject = (typeof SUBJECTS)[number];

export interface Failure extends Violation, Pick<Outcome, 'system' | 'setup'> {
  readonly subject: Subject;
  readonly seed: number;
}

export interface SimulationResult {
  readonly subject: Subject;
  readonly runsBySystem: ReadonlyMap<string, number>;
  readonly counts: ReadonlyMap<string, number>;
  readonly harmfulSteps: ReadonlyMap<string, number>;
  readonly failures: readonly Failure[];
  readonly elapsedMs: number;
}

export interface SimulationOptions {
  readonly subject: Subject;
  /** The seed of the first run. Each run's seed determines the next one. */
  readonly seed: number;
  readonly runs: number;
  /** Only the generated runs whose description matches are played and counted. */
  readonly filter?: RegExp;
  readonly onOutcome?: (seed: number, outcome: Outcome) => void;
}

export async function simulate(
  product: Product,
  { subject, seed: firstSeed, runs, filter = /^/, onOutcome }: SimulationOptions,
): Promise<SimulationResult> {
  const startMs = performance.now();
  const runsBySystem = new Map<string, number>();
  const counts = new Map<string, number>();
  const harmfulSteps = new Map<string, number>();
  const failures: Failure[] = [];
  const runOnce = subject === 'stops' ? runStopHistory : runRolloutScenario;
  let skipped = 0;
  for (let run = 0, seed = firstSeed; run < runs; seed = deriveNextSeed(seed)) {
    const outcome = await runOnce(seed, product, filter);
    skipped = outcome === null ? skipped + 1 : 0;
    if (skipped >= MAX_SKIPPED_RUNS) throw new Error(`no run of ${subject} matches ${filter}`);
    if (outcome === null) continue;
    run += 1;
    const { system, setup } = outcome;
    onOutcome?.(seed, outcome);
    addCount(runsBySystem, system);
    for (const [name, count] of outcome.counts) addCount(counts, name, count);
    for (const [name, count] of outcome.harmfulSteps) addCount(harmfulSteps, name, count);
    for (const violation of outcome.violations)
      failures.push({ ...violation, subject, seed, system, setup });
  }
  const elapsedMs = performance.now() - startMs;
  return { subject, runsBySystem, counts, harmfulSteps, failures, elapsedMs };
}
