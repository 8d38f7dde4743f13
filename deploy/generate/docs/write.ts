/** `npm run docs` regenerates the generated sections of the manuals. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GENERATED_BLOCKS, readPage, replaceBlock } from './blocks.ts';

for (const block of GENERATED_BLOCKS) {
  const before = readPage(block.page);
  const after = replaceBlock(before, block);
  if (after === before) continue;
  writeFileSync(join(import.meta.dirname, '../../..', block.page), after);
  process.stdout.write(`${block.page}: ${block.name} written\n`);
}
