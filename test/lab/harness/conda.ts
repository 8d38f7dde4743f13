import { rmdir } from 'node:fs/promises';
import { run } from '../../support/programs.ts';
import { fetchPinnedFiles } from './downloads.ts';

/** Installs a statically linked server from conda-forge and returns the path of its program. */
export async function fetchCondaProgram(name: string, version: string): Promise<string> {
  const [program = ''] = await fetchPinnedFiles(name, version, async (_, directory) => {
    // micromamba refuses to install into a directory that it has not created.
    await rmdir(directory);
    await run('micromamba', [
      'create',
      '--yes',
      '--quiet',
      '--no-deps',
      '--channel=conda-forge',
      `--prefix=${directory}`,
      `${name}=${version}`,
    ]);
  });
  return program;
}
