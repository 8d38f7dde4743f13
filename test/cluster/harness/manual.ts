import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const repository = join(import.meta.dirname, '../../..');

/** Returns the lines of each `sh` block in a section of the manual, so that a test runs them as printed. */
export function readCommandBlocks(page: string, heading: string): string[][] {
  const sections = readFileSync(join(repository, page), 'utf8').split(/^#{2,} /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  assert.ok(section !== undefined, `${page} has no section "${heading}"`);
  return [...section.matchAll(/^```sh\n(.*?)\n```/gms)].map(([, block = '']) =>
    block.split('\n').filter(Boolean),
  );
}
