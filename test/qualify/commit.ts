import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';

/** Names the commit of a checkout. Uncommitted changes get a hash, so that two of their states differ. */
export function describeCommit(repository: string): string {
  const git = (args: readonly string[], input = ''): string =>
    execFileSync('git', args, { cwd: repository, encoding: 'utf8', input, maxBuffer: 2 ** 30 });
  const commit = git(['rev-parse', '--short=8', 'HEAD']).trim();
  const untracked = git(['ls-files', '--others', '--exclude-standard']);
  const changes =
    git(['diff', 'HEAD']) + untracked + git(['hash-object', '--stdin-paths'], untracked);
  if (changes === '') return commit;
  const hash = createHash('sha256').update(changes).digest('hex').slice(0, 6);
  return `${commit} with uncommitted changes ${hash}`;
}
