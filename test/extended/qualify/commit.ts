import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { relative } from 'node:path';

/**
 * Names the commit of a checkout. Uncommitted changes get a hash, so that two of their states differ. The journal
 * is no part of what is qualified, so neither a new result nor a commit that only records results changes the name.
 */
export function describeCommit(repository: string, journalPath: string): string {
  const git = (args: readonly string[], input = ''): string =>
    execFileSync('git', args, { cwd: repository, encoding: 'utf8', input, maxBuffer: 2 ** 30 });
  const paths = ['--', '.', `:(exclude)${relative(repository, journalPath)}`];
  const commit = git(['log', '-1', '--abbrev=8', '--format=%h', ...paths]).trim();
  const untracked = git(['ls-files', '--others', '--exclude-standard', ...paths]);
  const changes =
    git(['diff', 'HEAD', ...paths]) + untracked + git(['hash-object', '--stdin-paths'], untracked);
  if (changes === '') return commit;
  const hash = createHash('sha256').update(changes).digest('hex').slice(0, 6);
  return `${commit} with uncommitted changes ${hash}`;
}
