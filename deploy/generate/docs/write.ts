/** `npm run docs` regenerates the generated sections of the manuals. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GENERATED_BLOCKS, readPage, replaceBlock } from './blocks.ts';
import { replaceRemedies } from './remedies-markdown.ts';

function updatePage(page: string, part: string, update: (text: string) => string): void {
  const before = readPage(page);
  const after = update(before);
  if (after === before) return;
  writeFileSync(join(import.meta.dirname, '../../..', page), after);
  process.stdout.write(`${page}: ${part} written\n`);
}

for (const block of GENERATED_BLOCKS)
  updatePage(block.page, block.name, (text) => replaceBlock(text, block));
updatePage('deploy/RUNBOOK.md', 'remedies', replaceRemedies);
