import { appendFileSync } from 'node:fs';
import { test } from 'node:test';

/** One row of the results table. */
export interface CaseResult {
  readonly title: string;
  readonly seconds: number;
  readonly summary: string;
}

/** CI runs only the `quick` cases. */
type Kind = 'quick' | 'whole';

const QUICK_ONLY = process.env['QUORUM_CLUSTER_QUICK'] === '1';

/** Declares a test. The function returns a summary of its measurements for the results table. */
export function clusterCase(kind: Kind, title: string, run: () => Promise<string>): void {
  if (QUICK_ONLY && kind !== 'quick') return;
  test(title, async () => {
    const started = performance.now();
    const summary = await run();
    const seconds = (performance.now() - started) / 1000;
    console.log(`${seconds.toFixed(1)} s: ${title}: ${summary}`);
    const file = process.env['QUORUM_CLUSTER_RESULTS'];
    const result: CaseResult = { title, seconds, summary };
    if (file !== undefined) appendFileSync(file, `${JSON.stringify(result)}\n`);
  });
}

export function formatSeconds(value: number): string {
  return `${value.toFixed(1)} s`;
}
