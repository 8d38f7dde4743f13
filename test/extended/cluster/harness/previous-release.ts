import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../../support/programs.ts';
import { cacheFolder } from './cache.ts';

/** The release from which the upgrade is tested. The clone must have its history. */
const COMMIT = 'b73eac1b';

export const previousCheckout = join(cacheFolder, `release-${COMMIT}`);

/** Installs and builds that release with its own lock file, unless the cache has it. */
export async function buildPreviousRelease(repository: string): Promise<void> {
  if (existsSync(join(previousCheckout, 'dist/main.js'))) return;
  rmSync(previousCheckout, { recursive: true, force: true });
  mkdirSync(previousCheckout, { recursive: true });
  const script = 'git -C "$1" archive "$2" | tar -x -C "$3" && cd "$3" && npm ci';
  await run('bash', ['-o', 'pipefail', '-c', script, 'bash', repository, COMMIT, previousCheckout]);
}
