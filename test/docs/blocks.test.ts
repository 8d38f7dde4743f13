import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GENERATED_BLOCKS, readPage, replaceBlock } from '../../deploy/generate/docs/blocks.ts';

for (const block of GENERATED_BLOCKS) {
  test(`${block.page} has the ${block.name} as the code has them ("npm run docs" writes them)`, () => {
    const page = readPage(block.page);
    assert.equal(page, replaceBlock(page, block));
  });
}

test('a block is replaced whole, and a page without it is told', () => {
  const block = { page: '', name: 'figures', text: 'new\n' };
  const page = 'a\n<!-- begin figures -->\nold\n<!-- end figures -->\nb\n';
  const written = 'a\n<!-- begin figures -->\n\nnew\n\n<!-- end figures -->\nb\n';
  assert.equal(replaceBlock(page, block), written);
  assert.equal(replaceBlock(written, block), written);
  assert.throws(() => replaceBlock('a\n', block), /no block "<!-- begin figures -->"/);
  assert.throws(() => replaceBlock(page + page, block), /twice/);
});
