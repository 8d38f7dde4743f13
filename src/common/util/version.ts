import { readFileSync } from 'node:fs';
import { PACKAGE_ROOT } from '../package-root.ts';

/** Reads the version from the installed package.json. */
export function readPackageVersion(): string {
  const file = new URL('package.json', PACKAGE_ROOT);
  const content: unknown = JSON.parse(readFileSync(file, 'utf8'));
  if (typeof content === 'object' && content !== null && 'version' in content) {
    return String(content.version);
  }
  throw new Error(`${file.pathname} has no version field; reinstall quorum-probe`);
}
