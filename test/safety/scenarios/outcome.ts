import type { LimitName } from '../limits.ts';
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
  readonly limits: LimitName[];
  /** The violations, without those that differ from an earlier one only in their numbers. */
  readonly violations: Violation[];
}

export function createOutcome({ system, history }: World, setup: readonly string[]): Outcome {
  return { system: system.name, setup, history, counts: new Map(), limits: [], violations: [] };
}

export function addCount(counts: Map<string, number>, name: string, amount = 1): void {
  counts.set(name, (counts.get(name) ?? 0) + amount);
}

export function recordVerdict(
  world: World,
  outcome: Outcome,
  verdict: Verdict,
  step: string,
): void {
  if (verdict.kind === 'limit') outcome.limits.push(verdict.limit);
  if (verdict.kind !== 'violation') return;
  const isRepetition = outcome.violations.some(
    (earlier) =>
      earlier.kind === verdict.violation && removeNumbers(earlier.step) === removeNumbers(step),
  );
  if (isRepetition) return;
  recordEvent(world, `VIOLATION ${verdict.violation}: ${step}`);
  outcome.violations.push({ kind: verdict.violation, step, history: [...world.history] });
}

function removeNumbers(text: string): string {
  return text.replaceAll(/(?: ?db-)?\d+/g, '');
}

export function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
