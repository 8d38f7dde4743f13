import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseBoundedJson } from '../../src/collectors/bounded.ts';

const WIDE = 100_000;

test('any JSON within the limits comes out as JSON.parse gives it', () => {
  fc.assert(
    fc.property(fc.json(), (text) => {
      assert.deepEqual(parseBoundedJson(text, WIDE), { kind: 'json', value: JSON.parse(text) });
    }),
  );
});

test('a limit on all values refuses what holds more, however it is nested', () => {
  assert.equal(parseBoundedJson('[1,2,3]', 4).kind, 'json');
  for (const text of ['[1,2,3,4]', '{"a":{"b":{"c":{"d":1}}}}', '[[[[[]]]]]']) {
    assert.equal(parseBoundedJson(text, 4).kind, 'refused', text);
  }
});

test('what stands within a string is no value, and an escaped quote ends none', () => {
  const texts = [',,,,[[[[', '{"a":[1,2,3,4]}', '\\\\', '\\",[{,"\\'];
  for (const text of texts) {
    assert.equal(parseBoundedJson(JSON.stringify({ text }), 3).kind, 'json', text);
    const more = JSON.stringify([text, text, text, text]);
    assert.equal(parseBoundedJson(more, 3).kind, 'refused', text);
  }
});

test('a text of as many values as it holds is let through at that limit, and refused below', () => {
  const count = (value: unknown): number =>
    typeof value === 'object' && value !== null
      ? Object.values(value).reduce((sum: number, entry) => sum + count(entry), 1)
      : 1;
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const maxValues = count(value);
      const text = JSON.stringify(value);
      // An empty list or object counts one more than it holds.
      const empty = text.match(/\[\]|\{\}/g)?.length ?? 0;
      const kind = (most: number) => parseBoundedJson(text, most).kind;
      assert.equal(kind(maxValues + empty), 'json');
      if (empty === 0) assert.equal(kind(maxValues - 1), 'refused');
    }),
  );
});

test('text that is no JSON is refused, and deep nesting overflows nothing', () => {
  assert.equal(parseBoundedJson('<html>', WIDE).kind, 'refused');
  const deep = `${'['.repeat(50_000)}${']'.repeat(50_000)}`;
  assert.equal(parseBoundedJson(deep, WIDE).kind, 'json');
});
