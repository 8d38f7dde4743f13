/**
 * Runs the real qualification on the shell scripts `a`, `b` and `c` of the folder in its first argument, so
 * that a test can kill it. The files `commit` and `version` name the commit and the release, and `events`
 * records the builds and clean-ups.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Check, judgeByExitCode } from './check.ts';
import { qualify } from './qualify.ts';

/** A script exits with this code if it cannot run. */
const OBSTACLE = 77;

const [folder = '', ...args] = process.argv.slice(2);
const record = async (event: string) => appendFileSync(join(folder, 'events'), `${event}\n`);

const checks = ['a', 'b', 'c'].map(
  (name): Check => ({
    name,
    buildCommand: () => ['sh', '-c', `cd "$0" && echo run ${name} >>events && . ./${name}`, folder],
    judge: (run) =>
      run.exit === OBSTACLE ? { result: 'could not run', notes: [] } : judgeByExitCode(run),
    stopServices: async (pids) => pids.length > 0 && record(`stop ${name}`),
  }),
);

process.exitCode = await qualify(
  {
    checks,
    journalFile: {
      path: join(folder, 'journal.jsonl'),
      version: readFileSync(join(folder, 'version'), 'utf8'),
    },
    defaultFolder: join(folder, 'results'),
    describeCommit: () => readFileSync(join(folder, 'commit'), 'utf8'),
    build: () => record('build'),
  },
  args,
);
