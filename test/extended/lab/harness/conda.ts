import { rmdir } from 'node:fs/promises';
import { fetchPinnedFiles } from './downloads.ts';
import { runDownload } from './isolation.ts';

/**
 * Installs a server from conda-forge and returns the path of its program. The package's dependencies
 * are not installed, so a dynamically linked server uses this machine's libraries.
 */
export async function fetchCondaProgram(
  name: string,
  version: string,
  packageName = name,
): Promise<string> {
  const [program = ''] = await fetchPinnedFiles(name, version, async (_, directory) => {
    // micromamba refuses to install into a directory that it has not created.
    await rmdir(directory);
    await runDownload('micromamba', [
      'create',
      '--yes',
      '--quiet',
      '--no-deps',
      '--channel=conda-forge',
      `--prefix=${directory}`,
      `${packageName}=${version}`,
    ]);
  });
  return program;
}
