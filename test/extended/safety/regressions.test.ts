// Each seed once found a fault of the product, or gives a violation if one safety rule is removed.
// Its setup is stored too, because a change of the generators could make the seed test something else.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import { SUBJECTS, simulate } from './simulate.ts';
import { formatExamples } from './summary.ts';

const SEEDS = JSON.parse(readFileSync(new URL('regressions.json', import.meta.url), 'utf8'));

for (const subject of SUBJECTS) {
  for (const { situation, seed, setup } of SEEDS[subject]) {
    test(`${subject} violate no property if ${situation}`, async () => {
      const result = await simulate(
        { startSidecar, runRollout },
        {
          subject,
          seed,
          runs: 1,
          onOutcome: (_, outcome) => assert.equal(outcome.setup.join(', '), setup),
        },
      );
      assert.equal(result.failures.length, 0, formatExamples(result));
    });
  }
}
