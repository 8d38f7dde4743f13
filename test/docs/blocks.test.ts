import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GENERATED_BLOCKS, readPage, replaceBlock } from '../../deploy/generate/docs/blocks.ts';

for (const block of GENERATED_BLOCKS) {
  test(`the ${block.name} block of ${block.page} is up to date (run "npm run docs")`, () => {
    const page = readPage(block.page);
    assert.equal(page, replaceBlock(page, block));
  });
}

test('a block is replaced completely, and a missing block is an error', () => {
  const block = { page: '', name: 'figures', text: 'new\n' };
  const page = 'a\n<!-- begin figures -->\nold\n<!-- end figures -->\nb\n';
  const written = 'a\n<!-- begin figures -->\n\nnew\n\n<!-- end figures -->\nb\n';
  assert.equal(replaceBlock(page, block), written);
  assert.equal(replaceBlock(written, block), written);
  assert.throws(() => replaceBlock('a\n', block), /no block "<!-- begin figures -->"/);
  assert.throws(() => replaceBlock(page + page, block), /twice/);
});
