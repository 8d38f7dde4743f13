import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatHealthText } from '../../../src/agent/http/health.ts';
import {
  applyStyle,
  escapeControlCharacters,
  sanitizeLine,
  stripEscapeSequences,
} from '../../../src/common/util/terminal.ts';
import { maskUrlPasswords } from '../../../src/common/util/url-passwords.ts';
import { assertWithin } from '../../support/timing.ts';

const CONTROLS = '\u001b[2J\u001b]0;title\u0007\u009b\u202e\r\0';

test('the filter escapes control characters, and keeps styles only if colour is on', () => {
  const styled = applyStyle('a\tb\n', { colour: true }, 'bold', 'red');
  assert.equal(escapeControlCharacters(styled, { colour: true }), styled);
  assert.ok(!escapeControlCharacters(styled).includes('\u001b'));
  assert.match(escapeControlCharacters(`${CONTROLS}\u001b[8m`, { colour: true }), /^[ -~]+$/);
});

test('the filter does not change the value of a JSON document', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      const value = text + CONTROLS;
      assert.equal(JSON.parse(escapeControlCharacters(JSON.stringify(value))), value);
    }),
  );
});

test('a health response contains no control characters from a profile', () => {
  const result = { endpoint: 'readyz', passed: false, checks: [], reason: CONTROLS };
  assert.match(formatHealthText(result, [], true), /^[ -~\n]+$/);
});

test('colours, titles and links are removed from captured output', () => {
  const text = '\u001b]0;a b\u0007\u001b[01;31m\u001b[Kx\u001b(B\u001b[m\u001b]8;;\u001b\\y';
  assert.equal(stripEscapeSequences(text), 'xy');
});

test('passwords in URLs are masked, also if the line is truncated inside the password', () => {
  for (const [text, expected] of [
    ['redis://default:secret@r-0:6379', 'redis://default:***@r-0:6379'],
    ['redis://:s@c/r:t@r-0 failed', 'redis://:***@r-0 failed'],
    ['amqp://a:x@h1,amqp://b:y@h2', 'amqp://a:***@h1,amqp://b:***@h2'],
    ['"http:\\/\\/a:secret@h"', '"http:\\/\\/a:***@h"'],
    ['jdbc:mysql://h/db?user=a&password=secret&b=1', 'jdbc:mysql://h/db?user=a&password=***&b=1'],
  ] as const) {
    assert.equal(maskUrlPasswords(text), expected);
  }
  for (const text of ['http://h:80/a@b', 'http://[::1]:80/@', 'docker://zk:3.9@sha256:ab']) {
    assert.equal(maskUrlPasswords(text), text);
  }
  assert.doesNotMatch(sanitizeLine(`http://a:${'secret'.repeat(200)}@h`), /secret/);
});

test('unterminated escape sequences and URLs take linear time', () => {
  for (const piece of ['\u001b]a', '\u001b[1;', '\u009b1', '://a:', ':', '?a']) {
    const text = `a://${piece.repeat(100_000)}`;
    const started = process.cpuUsage().user;
    stripEscapeSequences(text);
    maskUrlPasswords(text);
    assertWithin((process.cpuUsage().user - started) / 1_000, 1_000, JSON.stringify(piece));
  }
});
