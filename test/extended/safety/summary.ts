import type { Failure, SimulationResult } from './simulate.ts';
import { VIOLATION_KINDS } from './verdict.ts';

const MAX_HISTORY_LINES = 16;
const MAX_LINE_LENGTH = 220;
const MAX_LISTED_SEEDS = 6;

/** Formats the failure with the shortest history of each kind. */
export function formatExamples({ failures }: SimulationResult): string {
  return groupByKind(failures)
    .flatMap(({ group: [shortest] }) => (shortest ? formatFailure(shortest) : []))
    .join('\n\n');
}

export function formatSummary(result: SimulationResult): string {
  const { subject, runsBySystem, counts, harmfulSteps, failures, elapsedMs } = result;
  const runs = [...runsBySystem.values()].reduce((sum, count) => sum + count, 0);
  const violations = groupByKind(failures).map(({ kind, property, group }) => {
    const seeds = [...new Set(group.map(({ seed }) => seed))];
    return `    ${kind} (${property}): ${seeds.length} runs, seeds ${seeds.slice(0, MAX_LISTED_SEEDS).join(' ')}`;
  });
  return [
    `${subject}: ${runs} runs in ${(elapsedMs / 1_000).toFixed(1)} s (${formatCounts(runsBySystem).join(', ')})`,
    ...formatCounts(counts).map((line) => `  ${line}`),
    `  harmful steps that are not violations:${harmfulSteps.size === 0 ? ' none' : ''}`,
    ...formatCounts(harmfulSteps).map((line) => `    ${line}`),
    `  violations:${failures.length === 0 ? ' none' : ''}`,
    ...violations,
  ].join('\n');
}

export function formatFailureLine({ subject, seed, kind, setup, step }: Failure): string {
  return [subject, seed, kind, ...setup, step.split('\n')[0]].join(' | ');
}

function formatFailure({ subject, seed, kind, setup, history }: Failure): string {
  const omitted = history.length - MAX_HISTORY_LINES;
  return [
    `${kind}: npm run test:safety -- --only ${subject} --seed ${seed} --runs 1 --verbose`,
    ...setup,
    ...(omitted > 0 ? [`(${omitted} earlier events)`] : []),
    ...history.slice(-MAX_HISTORY_LINES, -1).map((line) => line.slice(0, MAX_LINE_LENGTH)),
    ...history.slice(-1),
  ].join('\n  ');
}

function groupByKind(failures: readonly Failure[]) {
  return Object.entries(VIOLATION_KINDS)
    .map(([kind, property]) => ({
      kind,
      property,
      group: failures
        .filter((failure) => failure.kind === kind)
        .sort((a, b) => a.history.length - b.history.length),
    }))
    .filter(({ group }) => group.length > 0);
}

function formatCounts(counts: ReadonlyMap<string, number>): string[] {
  return [...counts]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([name, count]) => `${name}: ${count}`);
}
