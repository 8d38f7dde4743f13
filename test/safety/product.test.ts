import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import { SUBJECTS, simulate } from './simulate.ts';
import { formatExamples } from './summary.ts';

const PRODUCT = { startSidecar, runRollout };
const SEED = 1;
const RUNS = 20;

for (const subject of SUBJECTS) {
  test(`${RUNS} seeded runs of ${subject} violate no property`, async () => {
    const result = await simulate(PRODUCT, { subject, seed: SEED, runs: RUNS });
    assert.equal(result.failures.length, 0, formatExamples(result));
  });

  test(`a seed always gives the same history of ${subject}`, async () => {
    async function listEvents(): Promise<string[]> {
      const events: string[] = [];
      await simulate(PRODUCT, {
        subject,
        seed: SEED,
        runs: 2,
        onOutcome: (_seed, { history }) => events.push(...history),
      });
      return events;
    }
    assert.deepEqual(await listEvents(), await listEvents());
  });
}
