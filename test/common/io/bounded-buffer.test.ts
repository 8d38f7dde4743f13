import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { createBoundedBuffer } from '../../../src/common/io/bounded.ts';

test('input within the limit is returned unchanged for any chunk size', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 5000 }), { maxLength: 20 }), (chunks) => {
      const all = Buffer.concat(chunks);
      const buffer = createBoundedBuffer(all.length);
      assert.ok(chunks.every((chunk) => buffer.add(chunk)));
      assert.equal(buffer.size(), all.length);
      assert.equal(buffer.text(), all.toString());
    }),
  );
});

test('input that exceeds the limit by one byte is discarded', () => {
  const buffer = createBoundedBuffer(3);
  assert.equal(buffer.add(Buffer.from('abc')), true);
  assert.equal(buffer.add(Buffer.from('d')), false);
  assert.equal(buffer.text(), '');
});
