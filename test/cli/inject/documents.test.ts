import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Lexer } from 'yaml';
import { checkInputSize, parseManifests } from '../../../src/cli/inject/documents.ts';
import { inject } from '../../../src/cli/inject/inject.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import { HEAP_LIMIT_MIB } from '../../support/image-flags.ts';
import { FIXTURES, readFixture } from './fixtures.ts';

const HEAP_BYTES = HEAP_LIMIT_MIB * 1024 * 1024;
/** The heap that `inject` reserves for each token of a document. */
const TOKEN_BYTES = 1024;

/** Builds a YAML List with the given number of items. */
function list(entries: number): string {
  return `kind: List\nitems:\n${'- a\n'.repeat(entries)}`;
}

test("rejects a document that would not fit into the image's heap, naming its line", async () => {
  const text = `kind: Service\n---\n${list(HEAP_BYTES / TOKEN_BYTES)}`;
  let error = '';
  const exitCode = await inject([], {
    out: () => assert.fail('nothing is printed'),
    error: (more) => {
      error += more;
    },
    readText: () => Promise.reject(new Error('none')),
    readBytes: () => Promise.resolve(new TextEncoder().encode(text)),
    heapBytes: HEAP_BYTES,
  });
  assert.equal(exitCode, 2);
  assert.match(
    error,
    /^quorum-probe: standard input: the document at line 2 has more than \d+ tokens .*--max-old-space-size=1024[^\n]*\n$/,
  );
});

test('the token limit applies to each document separately', () => {
  const text = `${list(1000)}---\n`.repeat(100);
  checkInputSize(text, 'a file', HEAP_BYTES);
  const [one = ''] = text.split('---');
  const tokens = [...new Lexer().lex(one)].length;
  // Use only two documents, because all 100 would exceed the character limit of this small heap.
  const two = `${one}---\n${one}`;
  checkInputSize(two, 'a file', (tokens + 3) * TOKEN_BYTES);
  assert.throws(() => checkInputSize(two, 'a file', (tokens - 3) * TOKEN_BYTES), UsageError);
});

test('three dashes inside a value do not start a document', () => {
  const text = 'kind: List\nitems:\n- ---\n'.concat('- ---\n'.repeat(50));
  assert.throws(() => checkInputSize(text, 'a file', 60 * TOKEN_BYTES), /line 1 /);
});

test('rejects input whose text alone would fill the heap', () => {
  const few = 16 * 1000;
  checkInputSize('a'.repeat(1000), 'a file', few);
  assert.throws(
    () => checkInputSize('a'.repeat(1001), 'a file', few),
    /a file has 1001 characters, but only 1000 fit/,
  );
});

test('all fixtures and examples are far below the size limit', () => {
  for (const [name, text] of FIXTURES) checkInputSize(text, name, HEAP_BYTES / 10);
});

test('the size error names the first line of the oversized document', async () => {
  const before = [
    readFixture('zookeeper-chart.yaml'),
    'a: |\n  ---x\n  b\n',
    '# only this\n',
    '{"a": 1}\n',
  ];
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...before), { maxLength: 4 }), (texts) => {
      const start = texts.map((text) => `---\n${text.replace(/^---\n/, '')}`).join('');
      const text = `${start}---\n${list(3000)}`;
      const line = start.split('\n').length;
      assert.throws(
        () => checkInputSize(text, 'a file', 5000 * TOKEN_BYTES),
        (error) =>
          error instanceof UsageError && error.message.includes(`document at line ${line} `),
      );
    }),
    { numRuns: 30 },
  );
});

const NESTED_FORMS: Readonly<Record<string, (depth: number) => string>> = {
  JSON: (depth) => `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`,
  'unclosed brackets': (depth) => '['.repeat(depth),
  'lists on one line': (depth) => `${'- '.repeat(depth)}a\n`,
  'indented maps': (depth) =>
    Array.from({ length: depth }, (_, level) => `${' '.repeat(level)}a:\n`).join(''),
};

for (const [name, format] of Object.entries(NESTED_FORMS)) {
  test(`a document with deeply nested ${name} is refused before it is parsed`, () => {
    const parseAtDepth = (depth: number) =>
      parseManifests(format(depth), 'input', Number.POSITIVE_INFINITY);
    for (const depth of [210, 1_500])
      assert.throws(() => parseAtDepth(depth), /line 1 .* more than 200 levels/);
    if (name !== 'unclosed brackets') assert.equal(parseAtDepth(200).length, 1);
  });
}
