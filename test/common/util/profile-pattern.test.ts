import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { createHttpAdapter } from '../../../src/agent/evidence/server/http.ts';
import {
  compileProfilePattern,
  PatternTimeoutError,
} from '../../../src/common/util/profile-pattern.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { serveResponses } from '../../agent/evidence/server/fake-servers.ts';

const SENTENCE = 'the member is waiting for the leader to send a snapshot of the database.';
const SEARCH = { matchesWhole: false, isBuiltIn: false };

/** Includes the syntax that RE2 lacks or reads differently. */
const TOKENS =
  String.raw`a b . \s \S \w \d \b \B ^ $ | * + ? *? {2} {1,} {,2} {01} { ] [^] [] [^a] [\b] [[:alpha:]] \z \A \p{L} \Q \x61 \u00a0 \cJ \c \0 \1 \k<n> (a|b) (?<n>a*) (?:a|) (?=a) (?!(b)) (?<=a) (?<!b)`.split(
    ' ',
  );

function isValid(source: string): boolean {
  try {
    new RegExp(source);
    return true;
  } catch {
    return false;
  }
}

test('a custom pattern matches the same texts as in JavaScript', async () => {
  const sources = fc.string({ unit: fc.constantFrom(...TOKENS), maxLength: 5 }).filter(isValid);
  const texts = fc.array(fc.string({ unit: fc.constantFrom(...'aabzA1 \n\r\u00a0{]') }));
  await fc.assert(
    fc.property(sources, texts, fc.boolean(), (source, inputs, matchesWhole) => {
      const pattern = compileProfilePattern(source, { matchesWhole, isBuiltIn: false });
      const native = matchesWhole ? new RegExp(`^(?:${source})$`, 's') : new RegExp(source);
      for (const text of inputs) {
        assert.equal(pattern.test(text, { remainingMs: 10_000 }), native.test(text));
        assert.equal(pattern.search(text, { remainingMs: 10_000 }), text.search(native));
      }
    }),
    { numRuns: 300 },
  );
});

test('nested repetition needs no backtracking', () => {
  const pattern = compileProfilePattern(String.raw`(\w+ ?)+ failed`, SEARCH);
  assert.equal(pattern.test(SENTENCE, { remainingMs: 0 }), false);
  assert.equal(pattern.test(`${SENTENCE} It failed`, { remainingMs: 0 }), true);
});

test('a pattern with lookaround backtracks only on a text that may match', () => {
  const pattern = compileProfilePattern(String.raw`(\w+ ?)+ failed(?! once)`, SEARCH);
  assert.equal(pattern.test(SENTENCE, { remainingMs: 0 }), false);
  assert.equal(pattern.test('it failed twice', { remainingMs: 10_000 }), true);
});

test('a backtracking pattern stops when it has used its budget', () => {
  for (const source of [String.raw`(?=(\w+ ?)+!)`, String.raw`(\w+ ?)+\1\.(?=x)`]) {
    const pattern = compileProfilePattern(source, SEARCH);
    assert.throws(() => pattern.test(SENTENCE, { remainingMs: 20 }), PatternTimeoutError);
  }
});

test("the server's status is unknown if a rule's pattern takes too long", async (t) => {
  assert.equal(etcd.status?.protocol, 'http');
  const adapter = createHttpAdapter(
    {
      ...etcd.status,
      requests: [{ name: 'health', path: '/health' }],
      rules: [{ when: { 'health.text': String.raw`(?!(\w+ ?)+!).*` }, state: 'serving' }],
    },
    () => 0,
  );
  t.after(() => adapter.close?.());
  const port = await serveResponses(t, { '/health': `200 ${SENTENCE}` });
  const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 10_000 };
  const { status } = await adapter.query({ ...target, client: undefined });
  assert.equal(status.state, 'unknown');
  assert.match(status.reason ?? '', /takes too long/);
});
