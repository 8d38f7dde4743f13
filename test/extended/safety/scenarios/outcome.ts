import type { Verdict, ViolationKind } from '../verdict.ts';
import { recordEvent, type World } from '../world/model.ts';

export interface Violation {
  readonly kind: ViolationKind;
  /** What the product did, with its own reason. */
  readonly step: string;
  /** The events up to the violation. */
  readonly history: readonly string[];
}

/** The result of one generated run. */
export interface Outcome {
  readonly system: string;
  /** The generated circumstances, as lines of text. */
  readonly setup: readonly string[];
  readonly history: readonly string[];
  readonly counts: Map<string, number>;
  /** The number of harmful steps that are not violations, by their justification. */
  readonly harmfulSteps: Map<string, number>;
  /** The violations, without those that differ from an earlier one only in their numbers. */
  readonly violations: Violation[];
}

export function createOutcome({ system, history }: World, setup: readonly string[]): Outcome {
  return {
    system: system.name,
    setup,
    history,
    counts: new Map(),
    harmfulSteps: new Map(),
    violations: [],
  };
}

export function addCount(counts: Map<string, number>, name: string, amount = 1): void {
  counts.set(name, (counts.get(name) ?? 0) + amount);
}

/** The harmful steps of each source are counted separately, because a dry run stops nothing. */
export type StepSource = 'dry run' | 'waiting hook' | 'rollout';

export function recordVerdict(
  world: World,
  outcome: Outcome,
  verdict: Verdict,
  step: string,
  source: StepSource = 'rollout',
): void {
  if (verdict.kind === 'correct') return;
  if (verdict.kind !== 'violation') {
    addCount(outcome.harmfulSteps, `${source}, ${describeJustification(verdict)}`);
    return;
  }
  const isRepetition = outcome.violations.some(
    (earlier) =>
      earlier.kind === verdict.violation && removeNumbers(earlier.step) === removeNumbers(step),
  );
  if (isRepetition) return;
  recordEvent(world, `VIOLATION ${verdict.violation}: ${step}`);
  outcome.violations.push({ kind: verdict.violation, step, history: [...world.history] });
}

function describeJustification(
  verdict: Exclude<Verdict, { kind: 'correct' | 'violation' }>,
): string {
  switch (verdict.kind) {
    case 'limit':
      return `limit ${verdict.limit}`;
    case 'release':
      return `release ${verdict.release}`;
    case 'harmful-timeout':
      return 'timeout';
  }
}

function removeNumbers(text: string): string {
  return text.replaceAll(/(?: ?db-)?\d+/g, '');
}

export function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
