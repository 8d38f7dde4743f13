import { closeSync, openSync, readSync } from 'node:fs';

const BUFFER = Buffer.allocUnsafe(64 * 1024);

/**
 * Reads both tables without parsing them, as a lower bound. Returns the longest read in
 * milliseconds.
 */
export function readBare(): number {
  let longestMs = 0;
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    const fd = openSync(table, 'r');
    let length: number;
    do {
      const startedAt = performance.now();
      length = readSync(fd, BUFFER, 0, BUFFER.length, null);
      longestMs = Math.max(longestMs, performance.now() - startedAt);
    } while (length > 0);
    closeSync(fd);
  }
  return longestMs;
}
