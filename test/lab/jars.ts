import { join } from 'node:path';
import { run } from '../support/programs.ts';
import { fetchPinnedFiles } from './downloads.ts';

/**
 * The class path of the jars that the `pom.xml` of one of the lab's folders asks for, fetched by Maven.
 * @throws when a jar is not the one that the folder's `checksums.txt` pins.
 */
export function fetchPinnedJars(folder: string, version: string): Promise<readonly string[]> {
  return fetchPinnedFiles(folder, version, (home, directory) => {
    const copy = ['dependency:copy-dependencies', '-DincludeScope=runtime'];
    const maven = ['--quiet', '--batch-mode', '-f', join(home, 'pom.xml')];
    return run('mvn', [...maven, ...copy, `-DoutputDirectory=${directory}`]);
  });
}
