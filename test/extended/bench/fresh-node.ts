import { chmodSync, copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../support/programs.ts';

/** An uncached copy of Node.js, so that all its pages are charged to the measured cgroup. */
export interface FreshNode {
  readonly path: string;
  remove(): void;
}

/** Copies the executable and drops the copy from the page cache. */
export async function freshNode(path: string): Promise<FreshNode> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-bench-'));
  const copy = join(folder, 'node');
  copyFileSync(path, copy);
  // The measured process may run as another user.
  chmodSync(folder, 0o755);
  await run('sync', [copy]);
  // With a count of 0, dd reads nothing and drops what is cached of the whole file.
  await run('dd', [`if=${copy}`, 'iflag=nocache', 'count=0', 'status=none']);
  return { path: copy, remove: () => rmSync(folder, { recursive: true, force: true }) };
}
