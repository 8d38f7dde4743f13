import { join } from 'node:path';
import { fetchPinnedFiles } from './downloads.ts';
import { runDownload } from './isolation.ts';

/**
 * Fetches the jars in a lab folder's `pom.xml` with Maven and returns the class path. Throws if a
 * jar does not match the folder's `checksums.txt`.
 */
export function fetchPinnedJars(folder: string, version: string): Promise<readonly string[]> {
  return fetchPinnedFiles(folder, version, (home, directory) => {
    const copy = ['dependency:copy-dependencies', '-DincludeScope=runtime'];
    const maven = ['--quiet', '--batch-mode', '-f', join(home, 'pom.xml')];
    return runDownload('mvn', [...maven, ...copy, `-DoutputDirectory=${directory}`]);
  });
}
