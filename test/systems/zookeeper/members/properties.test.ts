import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { readProperties } from '../../../../src/systems/zookeeper/members/properties.ts';

/** Each text with the entries that `java.util.Properties` loads from it. */
const CASES: readonly (readonly [text: string, settings: Record<string, string>])[] = [
  ['a=b', { a: 'b' }],
  ['a:b', { a: 'b' }],
  ['a b=c', { a: 'b=c' }],
  ['a = : b', { a: ': b' }],
  ['a', { a: '' }],
  [' \t\fa\t=\tb', { a: 'b' }],
  ['#a=b\n!c=d\n\n  # e=f', {}],
  ['a=b\\\n   c', { a: 'bc' }],
  ['a=b\\\r\n#c', { a: 'b#c' }],
  ['\\\n#a=b\nc=d', { c: 'd' }],
  ['\\\n\na=b', { a: 'b' }],
  ['a=b\\\\\nc=d', { a: 'b\\', c: 'd' }],
  ['a=zk\\:2888\\:3888', { a: 'zk:2888:3888' }],
  ['a\\=b\\ c\\:d=e', { 'a=b c:d': 'e' }],
  ['\\u0061=\\u003A\\tb\\q', { a: ':\tbq' }],
  ['a=\\\\u0061', { a: '\\u0061' }],
  ['\\#a=b', { '#a': 'b' }],
  ['a=1\na=2', { a: '2' }],
  ['a=b\rc=d', { a: 'b', c: 'd' }],
  ['a=b\\', { a: 'b' }],
];

for (const [text, settings] of CASES) {
  test(`${JSON.stringify(text)} is read as Java reads it`, () => {
    const read = readProperties(text).map(({ key, value }) => [key, value]);
    assert.deepEqual(Object.fromEntries(read), settings);
  });
}

test('a setting has the number of its first line', () => {
  const lines = readProperties('\n# c\na=1\\\n2\r\nb=3').map(({ key, line }) => [key, line]);
  assert.deepEqual(lines, [
    ['a', 3],
    ['b', 5],
  ]);
});

test('any escaped key and value survive a round trip', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a=: \\\n#!.') }).map((inner) => `x${inner}x`);
  const encode = (raw: string) => raw.replace(/[=: \\#!]/g, '\\$&').replaceAll('\n', '\\n');
  await fc.assert(
    fc.property(text, text, (key, value) => {
      assert.deepEqual(readProperties(`${encode(key)}=${encode(value)}`), [
        { line: 1, key, value },
      ]);
    }),
    { seed: 1 },
  );
});
