import { readSummary } from '../../runner/summary.ts';
import type { Verdict } from './journal.ts';

/** The smallest part of a qualification that has a result of its own. */
export interface Check {
  readonly name: string;
  /** Builds the command, which may write into the empty folder `scratch`. */
  buildCommand(scratch: string): readonly string[];
  judge(run: FinishedRun): Verdict;
  /** Shuts down what an attempt has left running. It runs before the attempt's processes, `pids`, are killed. */
  stopServices?(pids: readonly number[]): Promise<unknown>;
  /** Removes what a killed attempt has left. It runs after the attempt's processes have ended. */
  removeLeftovers?(): Promise<unknown>;
}

export interface FinishedRun {
  /** The exit code, or the name of a signal. */
  readonly exit: number | string;
  readonly output: string;
  readonly scratch: string;
}

export function judgeByExitCode({ exit }: FinishedRun): Verdict {
  return exit === 0
    ? { result: 'passed', notes: [] }
    : { result: 'failed', notes: [`The command ended with ${exit}.`] };
}

/** A test file has passed only if it ran at least one test, and neither failed nor skipped any. */
export function judgeTestFile(run: FinishedRun, summaryPath: string): Verdict {
  const { passedCount = 0, failed = [], skipped = [] } = readSummary(summaryPath) ?? {};
  const skips = [...new Set(skipped.map(({ reason }) => reason))].map((reason) => {
    const names = skipped.filter((each) => each.reason === reason).map(({ name }) => `"${name}"`);
    return passedCount + failed.length === 0 ? reason : `Skipped ${names.join(', ')}: ${reason}`;
  });
  if (failed.length > 0)
    return { result: 'failed', notes: [...failed.map((name) => `Failed "${name}"`), ...skips] };
  // The cluster's runner exits with 1 if it could not run a file.
  if (passedCount === 0 && skips.length > 0) return { result: 'could not run', notes: skips };
  if (run.exit !== 0) return judgeByExitCode(run);
  if (passedCount === 0) return { result: 'could not run', notes: ['The file declared no test.'] };
  return {
    result: skips.length > 0 ? 'skipped in part' : 'passed',
    notes: [`${passedCount} passed`, ...skips],
  };
}
