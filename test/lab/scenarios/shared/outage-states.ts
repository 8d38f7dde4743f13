import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithout } from '../../../support/tools.ts';
import { measureAccuracy } from '../../accuracy/benchmark.ts';
import { parseAccuracyOptions } from '../../accuracy/options.ts';
import { OUTAGES } from '../../accuracy/outages/systems.ts';
import type { Scenario } from '../../accuracy/types.ts';
import { checkRequirements } from '../../harness/requirements.ts';

/** Runs scenarios of `accuracy/outages` one after another. Each fails if a gauge contradicts the client's writes. */
export async function assertGaugesMatchWrites(scenarios: string): Promise<void> {
  const results = await measureAccuracy(parseAccuracyOptions({ scenarios, 'at-once': '1' }, false));
  assert.deepEqual(
    results.flatMap(({ error }) => error ?? []),
    [],
  );
}

/** Defines one test for each scenario, which checks both the gauges and the pages that Alertmanager sends. */
export async function testPaging(scenarios: Readonly<Record<string, Scenario>>): Promise<void> {
  const skip =
    (await checkRequirements(OUTAGES.requirements)) ||
    skipWithout('prometheus') ||
    skipWithout('prometheus-alertmanager');
  // Each scenario runs in a child process, which reads this variable.
  process.env['QUORUM_LAB_OUTAGES'] = 'paging';
  for (const name of Object.keys(scenarios))
    test(`${name}: the pager gets the expected pages and no others`, { skip }, () =>
      assertGaugesMatchWrites(`${OUTAGES.name}/${name}`),
    );
}
