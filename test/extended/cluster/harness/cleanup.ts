import { after } from 'node:test';

type Step = () => unknown;

const steps: Step[] = [];

/**
 * Registers a cleanup step for the end of the test file. Steps run in reverse order. `after` cannot
 * be used directly, because a call inside a hook would run at the end of that hook.
 */
export function registerCleanup(step: Step): void {
  steps.push(step);
}

after(async () => {
  const failures: unknown[] = [];
  for (const step of steps.reverse()) {
    try {
      await step();
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw new AggregateError(failures, 'some cleanup steps failed');
});
