import { posix } from 'node:path';

/** Returns true if a path in a container is the folder or lies below it. */
export function isWithin(path: string, folder: string): boolean {
  return posix.join(path, '/').startsWith(posix.join(folder, '/'));
}
