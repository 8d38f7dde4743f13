/**
 * Runs the safety simulation, and exits with 1 if the product violates a property.
 *
 *   --seed N               the seed of the first run (default: random)
 *   --runs N               the number of stop histories and of rollouts (default: 1000)
 *   --only stops|rollouts  run one of the two
 *   --match PATTERN        play only the runs whose description matches, such as 'etcd.*mesh'
 *   --list                 print one line for every violation
 *   --verbose              print the whole history of every run
 *
 * A stop history contains about 140 stop decisions.
 */
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { runRollout } from './drivers/rollout.ts';
import { startSidecar } from './drivers/sidecar.ts';
import type { Outcome } from './scenarios/outcome.ts';
import { SUBJECTS, type Subject, simulate } from './simulate.ts';
import { formatExamples, formatFailureLine, formatSummary } from './summary.ts';

const RUNS_PER_PROGRESS_LINE = 50;

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: String(randomInt(2 ** 32)) },
    runs: { type: 'string', default: '1000' },
    only: { type: 'string' },
    match: { type: 'string', default: '' },
    list: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
  },
});
process.exitCode = await runSimulations();

async function runSimulations(): Promise<number> {
  const subjects = SUBJECTS.filter((subject) => subject === (values.only ?? subject));
  if (subjects.length === 0 || !/^\d{1,10}$/.test(values.seed) || !/^[1-9]\d*$/.test(values.runs)) {
    console.error('--seed and --runs must be whole numbers, and --only must be stops or rollouts');
    return 2;
  }
  console.log(`seed ${values.seed}`);
  const options = {
    seed: Number(values.seed),
    runs: Number(values.runs),
    filter: new RegExp(values.match),
  };
  const summaries: string[] = [];
  let exitCode = 0;
  for (const subject of subjects) {
    const onOutcome = createOutcomePrinter(subject);
    const result = await simulate({ startSidecar, runRollout }, { ...options, subject, onOutcome });
    summaries.push(formatSummary(result));
    if (result.failures.length === 0) continue;
    exitCode = 1;
    if (values.list) console.log(result.failures.map(formatFailureLine).join('\n'));
    else if (!values.verbose) console.log(`\n${formatExamples(result)}`);
  }
  console.log(`\n${summaries.join('\n')}`);
  return exitCode;
}

/** A full simulation takes long, so it prints its progress, and names the seed of a failing run at once. */
function createOutcomePrinter(subject: Subject): (seed: number, outcome: Outcome) => void {
  let finished = 0;
  return (seed, { setup, history, violations }) => {
    finished += 1;
    if (values.verbose) console.log([`\nrun with seed ${seed}`, ...setup, ...history].join('\n  '));
    if (violations.length > 0) console.error(`${subject}: the run with seed ${seed} has failed`);
    if (finished % RUNS_PER_PROGRESS_LINE === 0)
      console.error(`${subject}: ${finished} of ${values.runs} runs have finished`);
  };
}
