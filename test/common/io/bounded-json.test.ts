import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseBoundedJson } from '../../../src/common/io/bounded.ts';

const MAX_VALUES = 100_000;

test('JSON within the limit gives the same result as JSON.parse', async () => {
  await fc.assert(
    fc.property(fc.json(), (text) => {
      assert.deepEqual(parseBoundedJson(text, MAX_VALUES), {
        kind: 'json',
        value: JSON.parse(text),
      });
    }),
  );
});

test('the limit counts values at every nesting level', () => {
  assert.equal(parseBoundedJson('[1,2,3]', 4).kind, 'json');
  for (const text of ['[1,2,3,4]', '{"a":{"b":{"c":{"d":1}}}}', '[[[[[]]]]]']) {
    assert.equal(parseBoundedJson(text, 4).kind, 'refused', text);
  }
});

test('punctuation and escaped quotes inside a string do not count as values', () => {
  const texts = [',,,,[[[[', '{"a":[1,2,3,4]}', '\\\\', '\\",[{,"\\'];
  for (const text of texts) {
    assert.equal(parseBoundedJson(JSON.stringify({ text }), 3).kind, 'json', text);
    const more = JSON.stringify([text, text, text, text]);
    assert.equal(parseBoundedJson(more, 3).kind, 'refused', text);
  }
});

test('JSON is accepted exactly up to the limit', async () => {
  const count = (value: unknown): number =>
    typeof value === 'object' && value !== null
      ? Object.values(value).reduce((sum: number, entry) => sum + count(entry), 1)
      : 1;
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const maxValues = count(value);
      const text = JSON.stringify(value);
      // An empty list or object counts as one extra value.
      const empty = text.match(/\[\]|\{\}/g)?.length ?? 0;
      const kind = (limit: number) => parseBoundedJson(text, limit).kind;
      assert.equal(kind(maxValues + empty), 'json');
      if (empty === 0) assert.equal(kind(maxValues - 1), 'refused');
    }),
  );
});

test('invalid JSON is rejected, and deep nesting does not overflow the stack', () => {
  assert.equal(parseBoundedJson('<html>', MAX_VALUES).kind, 'refused');
  const deep = `${'['.repeat(50_000)}${']'.repeat(50_000)}`;
  assert.equal(parseBoundedJson(deep, MAX_VALUES).kind, 'json');
});
