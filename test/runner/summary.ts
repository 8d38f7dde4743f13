/** The result of one test file, as the lab's and the cluster's runners pass it to the release qualification. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';

const summarySchema = z.object({
  /** This covers only the tests that ran. */
  result: z.enum(['passed', 'late', 'failed']),
  passedCount: z.int(),
  /** The names of the failed tests. */
  failed: z.array(z.string()),
  skipped: z.array(z.object({ name: z.string(), reason: z.string() })),
});

export type Summary = z.infer<typeof summarySchema>;

const REPORTER = new URL('./result-reporter.ts', import.meta.url).href;

export function getSummaryPath(folder: string, testFile: string): string {
  return join(folder, `${testFile}.json`);
}

/** Lists the options with which Node.js prints the tests and writes their summary to `path`. */
export function listReporterOptions(path: string): string[] {
  return [
    '--test-reporter=spec',
    '--test-reporter-destination=stdout',
    `--test-reporter=${REPORTER}`,
    `--test-reporter-destination=${path}`,
  ];
}

/** Returns null if the process has crashed, or has declared no test. */
export function readSummary(path: string): Summary | null {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return text === '' ? null : summarySchema.parse(JSON.parse(text));
}

/** Adds something that the runner could not test to the summary, which it creates if no test ran. */
export function recordSkip(path: string, name: string, reason: string): void {
  const summary = readSummary(path) ?? {
    result: 'passed',
    passedCount: 0,
    failed: [],
    skipped: [],
  };
  writeFileSync(
    path,
    JSON.stringify({ ...summary, skipped: [...summary.skipped, { name, reason }] }),
  );
}
