/** The checks that qualify a release. Each runs one of the existing runners on one file. */

import { resolveTestPath } from '../../runner/parts.ts';
import { getSummaryPath, listReporterOptions } from '../../runner/summary.ts';
import { run } from '../../support/programs.ts';
import { findNodePid } from '../cluster/local-node.ts';
import { selectClusterFiles } from '../cluster/selection.ts';
import { selectLabFiles } from '../lab/selection.ts';
import { type Check, judgeByExitCode, judgeTestFile } from './check.ts';

const NODE = [process.execPath];
/** The soak exits with this code if the machine lacks something, and names that in its last line. */
const SOAK_OBSTACLE = 2;

/** The cluster's files come first, because they are the most likely to find a fault. */
export function listChecks(): Check[] {
  return [
    ...selectClusterFiles([]).files.map(defineClusterCheck),
    ...selectLabFiles(['--all']).files.map(defineLabCheck),
    SAFETY,
    INSTALL,
    SOAK,
  ];
}

function defineFileCheck(part: string, file: string, ...options: readonly string[]): Check {
  return {
    name: `${part}/${file.replace(/\.test\.ts$/, '')}`,
    buildCommand: (scratch) => [
      ...NODE,
      resolveTestPath(`extended/${part}/run.ts`),
      ...options,
      `--summaries=${scratch}`,
      file,
    ],
    judge: (finished) => judgeTestFile(finished, getSummaryPath(finished.scratch, file)),
  };
}

/** Each file gets a new node, so no file depends on what an earlier one has left. */
function defineClusterCheck(file: string): Check {
  return {
    ...defineFileCheck('cluster', file),
    async stopServices(pids) {
      // A node that this check has not started belongs to someone else.
      if (pids.includes(findNodePid() ?? -1))
        await run(resolveTestPath('extended/cluster/node/down'), []);
    },
  };
}

function defineLabCheck(file: string): Check {
  return { ...defineFileCheck('lab', file, '--releases=all'), removeLeftovers: sweepLab };
}

function sweepLab(): Promise<string> {
  return run(process.execPath, [
    ...NODE.slice(1),
    resolveTestPath('extended/qualify/sweep-lab.ts'),
  ]);
}

/** The simulation draws a new seed for each run. */
const SAFETY: Check = {
  name: 'safety',
  buildCommand: () => ['npm', 'run', '--silent', 'test:safety'],
  judge(finished) {
    const { result, notes } = judgeByExitCode(finished);
    return { result, notes: [...(/^seed \d+$/m.exec(finished.output) ?? []), ...notes] };
  },
};

const INSTALL: Check = {
  name: 'install',
  buildCommand: (scratch) => [
    ...NODE,
    ...listReporterOptions(getSummaryPath(scratch, 'install')),
    resolveTestPath('released/npm-versions.ts'),
  ],
  judge: (finished) => judgeTestFile(finished, getSummaryPath(finished.scratch, 'install')),
};

const SOAK: Check = {
  name: 'memory-soak',
  buildCommand: () => ['npm', 'run', '--silent', 'soak'],
  judge: (finished) =>
    finished.exit === SOAK_OBSTACLE
      ? { result: 'could not run', notes: finished.output.trim().split('\n').slice(-1) }
      : judgeByExitCode(finished),
  removeLeftovers: sweepLab,
};
