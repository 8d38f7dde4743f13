/** Keeps two remedies from waiting for each other. */
import { getEffect, hasAction, type Steps } from './steps.ts';

interface Remedy {
  readonly members: readonly string[];
  readonly steps: Steps;
}

/** Returns true if the remedy changes nothing until a member of the other problem is back. */
export function waitsFor({ members, steps }: Remedy, other: Remedy): boolean {
  const awaited = steps.flatMap(({ action, pods = [] }) =>
    action === 'return-members' ? pods : [],
  );
  const isAwaited = (name: string): boolean =>
    !members.includes(name) && (awaited.includes(name) || hasAction(steps, 'restore-quorum'));
  return steps.every((step) => getEffect(step) === 'none') && other.members.some(isAwaited);
}

/**
 * Returns the problem that must be repaired before the first one, if there is one. It must not wait itself, because
 * only the first problem prints its repair. If all of them wait, the first remedy has a step for that case.
 */
export function findAwaited<Problem extends Remedy>(
  problems: readonly Problem[],
): Problem | undefined {
  const [first] = problems;
  return problems.find(
    (one) => first && waitsFor(first, one) && !problems.some((other) => waitsFor(one, other)),
  );
}
