import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../../support/programs.ts';
import { getWorkspace } from './workspace.ts';

/** Downloads the dependencies that the lab folder `home` declares into an empty directory. */
export type Fetch = (home: string, directory: string) => Promise<unknown>;

/** Cases of one file run side by side, and would otherwise download into the same directory. */
const downloads = new Map<string, Promise<readonly string[]>>();

/**
 * Downloads the dependencies of a folder below `systems/` into the user's cache once. Returns the
 * paths of readable copies of the files in its `checksums.txt`, and throws if a checksum differs.
 */
export function fetchPinnedFiles(
  folder: string,
  version: string,
  fetch: Fetch,
): Promise<readonly string[]> {
  return downloads.getOrInsertComputed(`${folder} ${version}`, () =>
    downloadAndCopy(folder, version, fetch),
  );
}

async function downloadAndCopy(
  folder: string,
  version: string,
  fetch: Fetch,
): Promise<readonly string[]> {
  const home = fileURLToPath(new URL(`../systems/${folder}/`, import.meta.url));
  const caches = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
  const release = `${basename(folder)}-${version}`;
  const directory = join(caches, 'quorum-probe-lab', release);
  const pinned = await readPins(join(home, 'checksums.txt'));
  if (!(await isFilled(directory))) await fill(directory, (partial) => fetch(home, partial));
  for (const [name, checksum] of pinned) {
    const found = createHash('sha256').update(await readFile(join(directory, name)));
    if (found.digest('hex') === checksum) continue;
    throw new Error(
      `${name} in ${directory} is not the pinned file: remove the directory, try again`,
    );
  }
  // Servers run under a uid of their own, which may not enter the user's cache.
  const copy = join(getWorkspace().directory, release);
  await run('cp', ['--recursive', '--no-target-directory', directory, copy]);
  return [...pinned.keys()].map((name) => join(copy, name));
}

async function readPins(file: string): Promise<Map<string, string>> {
  const lines = (await readFile(file, 'utf8')).split('\n').filter(Boolean);
  return new Map(
    lines.map((line) => {
      const [checksum = '', name = ''] = line.split('  ');
      return [name, checksum];
    }),
  );
}

async function isFilled(directory: string): Promise<boolean> {
  const names = await readdir(directory).catch(() => []);
  return names.length > 0;
}

/** Downloads to a temporary directory first, so that an aborted download does not look complete. */
async function fill(
  directory: string,
  fetch: (partial: string) => Promise<unknown>,
): Promise<void> {
  const partial = `${directory}.partial-${process.pid}`;
  await mkdir(partial, { recursive: true });
  await fetch(partial);
  await rm(directory, { recursive: true, force: true });
  await rename(partial, directory);
}
