import { join } from 'node:path';
import { run } from '../../support/programs.ts';
import { fetchPinnedFiles } from './downloads.ts';

/**
 * Fetches the jars in a lab folder's `pom.xml` with Maven and returns the class path. Throws if a
 * jar does not match the folder's `checksums.txt`.
 */
export function fetchPinnedJars(folder: string, version: string): Promise<readonly string[]> {
  return fetchPinnedFiles(folder, version, (home, directory) => {
    const copy = ['dependency:copy-dependencies', '-DincludeScope=runtime'];
    const maven = ['--quiet', '--batch-mode', '-f', join(home, 'pom.xml')];
    return run('mvn', [...maven, ...copy, `-DoutputDirectory=${directory}`]);
  });
}
