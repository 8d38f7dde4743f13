import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithout, type Tool } from '../../../support/tools.ts';
import { measureAccuracy } from '../../accuracy/benchmark.ts';
import { parseAccuracyOptions } from '../../accuracy/options.ts';
import { OUTAGES } from '../../accuracy/outages/systems.ts';
import type { ScenarioResult } from '../../accuracy/results.ts';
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

/**
 * Defines one test for each scenario, which checks both the gauges and the pages. `atOnce` scenarios run side by
 * side, because they spend nearly all their time waiting for timers.
 */
export async function testPaging(
  scenarios: Readonly<Record<string, Scenario>>,
  { atOnce = 3, tools = ['promtool'] }: { atOnce?: number; tools?: readonly Tool[] } = {},
): Promise<void> {
  const skip =
    (await checkRequirements(OUTAGES.requirements)) ||
    (tools.map((tool) => skipWithout(tool)).find(Boolean) ?? false);
  // Each scenario runs in a child process, which reads this variable.
  process.env['QUORUM_LAB_OUTAGES'] = 'paging';
  const names = Object.keys(scenarios);
  const flags = {
    scenarios: names.map((name) => `${OUTAGES.name}/${name}`).join(','),
    'at-once': String(atOnce),
  };
  let results: Promise<ScenarioResult[]> | undefined;
  for (const [index, name] of names.entries())
    test(`${name}: the pager gets the expected pages and no others`, { skip }, async () => {
      results ??= measureAccuracy(parseAccuracyOptions(flags, false));
      assert.equal((await results)[index]?.error, null);
    });
}
