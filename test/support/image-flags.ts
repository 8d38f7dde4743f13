import { readFileSync } from 'node:fs';

/** Reads the Node.js flags of `npm start` from a package.json. */
export function readStartFlags(path: string | URL): string[] {
  const command: string = JSON.parse(readFileSync(path, 'utf8')).scripts.start;
  return command.split(' ').filter((argument) => argument.startsWith('--'));
}

/**
 * The Node.js flags of the container image. They are read from package.json, and a test checks that
 * the Dockerfile matches.
 */
export const IMAGE_FLAGS: readonly string[] = readStartFlags(
  new URL('../../package.json', import.meta.url),
);

export const HEAP_LIMIT_MIB = Number(
  IMAGE_FLAGS.find((flag) => flag.startsWith('--max-old-space-size='))?.split('=')[1],
);
