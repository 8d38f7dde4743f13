import { readFileSync } from 'node:fs';

const { scripts } = JSON.parse(
  readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
) as { scripts: { start: string } };

/** The Node.js flags of `npm start`. A test checks that the Dockerfile uses the same ones. */
export const IMAGE_FLAGS: readonly string[] = scripts.start
  .split(' ')
  .filter((word) => word.startsWith('--'));

export const HEAP_LIMIT_MIB = Number(
  IMAGE_FLAGS.find((flag) => flag.startsWith('--max-old-space-size='))?.split('=')[1],
);
