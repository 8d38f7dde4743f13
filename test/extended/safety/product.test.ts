/**
 * Plays a few runs with a fixed seed. A change of the product or of the generators can change the
 * counts in `expected-counts.json`. Rewrite that file with this command, and review the difference:
 *
 *   UPDATE_GOLDEN=1 node --test test/extended/safety/product.test.ts
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import * as z from 'zod';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import { SUBJECTS, simulate } from './simulate.ts';
import { formatExamples } from './summary.ts';

const PRODUCT = { startSidecar, runRollout };
const SEED = 1;
const RUNS = 20;
const EXPECTED_COUNTS = new URL('expected-counts.json', import.meta.url);

const countsSchema = z.record(z.string(), z.record(z.string(), z.number()));

function readExpectedCounts(): z.infer<typeof countsSchema> {
  return countsSchema.parse(JSON.parse(readFileSync(EXPECTED_COUNTS, 'utf8')));
}

for (const subject of SUBJECTS) {
  test(`${RUNS} seeded runs of ${subject} violate no property, and have the expected counts`, async () => {
    const result = await simulate(PRODUCT, {
      subject,
      seed: SEED,
      runs: RUNS,
    });
    assert.equal(result.failures.length, 0, formatExamples(result));
    const entries = [...result.counts, ...result.harmfulSteps];
    const counts = Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
    if (process.env['UPDATE_GOLDEN']) {
      const updated = { ...readExpectedCounts(), [subject]: counts };
      writeFileSync(EXPECTED_COUNTS, `${JSON.stringify(updated, null, 2)}\n`);
    }
    assert.deepEqual(counts, readExpectedCounts()[subject]);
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

for (const [filter, step] of [
  [/--failover/, 'handovers'],
  [/an open slot/, 'rollouts'],
  [/RollingUpdate/, 'rollouts finished'],
  [/situation healthy.*(emptyDir|deleted claim)/, 'rollouts finished'],
  [/situation no-quorum.*(emptyDir|deleted claim)/, 'rollouts'],
] as const) {
  test(`seeded rollouts with ${filter.source} violate no property`, async () => {
    const result = await simulate(PRODUCT, { subject: 'rollouts', seed: SEED, runs: 4, filter });
    assert.equal(result.failures.length, 0, formatExamples(result));
    assert.ok(result.counts.has(step));
  });
}
