/**
 * `npm run qualify` runs every cluster and lab file, the safety simulation with a new seed, the installation
 * test and the memory soak, one at a time. It records each result with its commit and its output, and ends with
 * a table of all checks. After an interruption, even by SIGKILL, the same command removes what was left running
 * and continues with the checks that have no result.
 *
 * The results are in journal.jsonl beside this file, so a run on another machine continues from the committed
 * journal. The first result for a new version of package.json replaces that file. The outputs stay in
 * ~/.cache/quorum-probe-qualify/VERSION.
 *
 * Positional arguments select the checks whose names contain them, such as `lab/` or `cluster/diagnose`.
 *
 *   --again        run the selected checks again, unless they have passed on the current commit
 *   --failed       also run the selected checks that have failed
 *   --minutes=N    start no further check after this time
 *   --results=DIR  keep both the journal and the outputs there, for a trial that must not count
 *   --table        only print the table, which also works while another run is in progress
 *
 * The exit code is 0 if all checks have passed, 1 if one has failed, 2 if this command itself has failed, and 3
 * if a check is pending, could not run, or has skipped a test.
 */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { readPackageVersion } from '../../../src/common/util/version.ts';
import { resolveTestPath } from '../../runner/parts.ts';
import { run } from '../../support/programs.ts';
import { listChecks } from './checks.ts';
import { describeCommit } from './commit.ts';
import { qualify } from './qualify.ts';

const caches = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
const journalFile = {
  path: resolveTestPath('extended/qualify/journal.jsonl'),
  version: readPackageVersion(),
};

process.exitCode = await qualify(
  {
    checks: listChecks(),
    journalFile,
    defaultFolder: join(caches, 'quorum-probe-qualify', journalFile.version),
    describeCommit: () => describeCommit(resolveTestPath('..'), journalFile.path),
    build: () => run('npm', ['run', 'build']),
  },
  process.argv.slice(2),
);
