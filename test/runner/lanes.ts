import { limitConcurrency } from '../../src/common/util/concurrency.ts';

/** Runs the items in their order, at most `atOnce` at a time, and returns the result of each. */
export async function runInLanes<Result>(
  items: readonly string[],
  atOnce: number,
  run: (item: string) => Promise<Result>,
): Promise<Map<string, Result>> {
  // Without a lane, no test would run and none would fail.
  if (!Number.isInteger(atOnce) || atOnce < 1)
    throw new Error(`--at-once is ${atOnce}: set it to a whole number of at least 1`);
  const schedule = limitConcurrency(atOnce);
  const results = new Map<string, Result>();
  await Promise.all(items.map((item) => schedule(async () => results.set(item, await run(item)))));
  return results;
}
