import assert from 'node:assert/strict';
import { measureAccuracy } from '../../accuracy/benchmark.ts';
import { parseAccuracyOptions } from '../../accuracy/options.ts';

/** Runs scenarios of `accuracy/outages` one after another. Each fails if a gauge contradicts the client's writes. */
export async function assertGaugesMatchWrites(scenarios: string): Promise<void> {
  const results = await measureAccuracy(parseAccuracyOptions({ scenarios, 'at-once': '1' }, false));
  assert.deepEqual(
    results.flatMap(({ error }) => error ?? []),
    [],
  );
}
