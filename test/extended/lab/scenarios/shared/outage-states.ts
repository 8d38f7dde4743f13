import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithout, type Tool } from '../../../../support/tools.ts';
import { measureAccuracy } from '../../accuracy/benchmark.ts';
import { parseAccuracyOptions } from '../../accuracy/options.ts';
import type { Writes } from '../../accuracy/outages/states.ts';
import { OUTAGES, STATE_SCENARIOS } from '../../accuracy/outages/systems.ts';
import type { ScenarioResult } from '../../accuracy/results.ts';
import { checkRequirements } from '../../harness/requirements.ts';

/** Runs scenarios of `accuracy/outages` one after another. Each fails if a gauge contradicts the client's writes. */
export async function assertGaugesMatchWrites(scenarios: string): Promise<void> {
  const results = await measureAccuracy(parseAccuracyOptions({ scenarios, 'at-once': '1' }, false));
  assert.deepEqual(
    results.flatMap(({ error }) => error ?? []),
    [],
  );
}

/** The states spend nearly all their time waiting for timers. */
const STATES_AT_ONCE = 5;

/** Tests the pages of all states in which a client's writes have this result. */
export function testStates(writes: Writes): Promise<void> {
  // Each scenario runs in a child process, which reads this variable.
  process.env['QUORUM_LAB_WRITES'] = writes;
  // The longest scenarios start first, so that all ensembles end at about the same time.
  const names = Object.entries(STATE_SCENARIOS)
    .map(([name, scenario]) => ({
      name,
      count: scenario.writes.filter((one) => one === writes).length,
    }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
    .map(({ name }) => name);
  return testPaging(names, { atOnce: STATES_AT_ONCE, tools: ['promtool'] });
}

/** Defines one test for each scenario, which checks both the gauges and the pages. */
export async function testPaging(
  names: readonly string[],
  { atOnce, tools }: { atOnce: number; tools: readonly Tool[] },
): Promise<void> {
  const skip =
    (await checkRequirements(OUTAGES.requirements)) ||
    (tools.map((tool) => skipWithout(tool)).find(Boolean) ?? false);
  // Each scenario runs in a child process, which reads this variable.
  process.env['QUORUM_LAB_OUTAGES'] = 'paging';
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
