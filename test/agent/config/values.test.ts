import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import {
  createDurationOptionType,
  createEnumListOptionType,
  createIntegerOptionType,
  createListOptionType,
  flagOptionType,
  portOverrideOptionType,
} from '../../../src/common/input/values.ts';

const anyDuration = createDurationOptionType('0s', '60m');

test('durations are read in milliseconds, seconds and minutes', () => {
  assert.equal(anyDuration.parse('500ms'), 500);
  assert.equal(anyDuration.parse('5s'), 5000);
  assert.equal(anyDuration.parse('1m'), 60_000);
  assert.equal(anyDuration.parse('0.25s'), 250);
  assert.equal(anyDuration.parse(' 5s '), 5000);
});

test('parses any whole number of milliseconds exactly', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 3_600_000 }), (ms) => {
      assert.equal(anyDuration.parse(`${ms}ms`), ms);
      assert.ok(Math.abs(anyDuration.parse(`${ms / 1000}s`) - ms) < 1e-6);
    }),
  );
});

test('throws a UsageError for an invalid duration', async () => {
  for (const text of [
    '',
    '5',
    '5 s',
    's',
    '-5s',
    '+5s',
    '5S',
    '1h',
    '1m30s',
    '5e3ms',
    '.5s',
    'NaNs',
  ]) {
    assert.throws(() => anyDuration.parse(text), UsageError, text);
  }
  await fc.assert(
    fc.property(fc.string(), (text) => {
      try {
        assert.ok(Number.isFinite(anyDuration.parse(text)));
      } catch (error) {
        assert.ok(error instanceof UsageError);
      }
    }),
  );
});

test('names the bounds if a duration is out of range', () => {
  assert.throws(() => createDurationOptionType('10ms', '30s').parse('31s'), {
    message: '"31s" is out of range; use a duration from 10ms to 30s',
  });
  assert.equal(createDurationOptionType('10ms', '30s').parse('10ms'), 10);
  assert.equal(createDurationOptionType('10ms', '30s').parse('30s'), 30_000);
});

test('counts are whole numbers within their bounds', () => {
  assert.equal(createIntegerOptionType(1, 9).parse('1'), 1);
  assert.equal(createIntegerOptionType(1, 9).parse('9'), 9);
  for (const text of ['0', '10', '3.0', '-1', '+3', '0x3', '', '1e0', '9999999999999999999']) {
    assert.throws(() => createIntegerOptionType(1, 9).parse(text), UsageError, text);
  }
});

test('flags accept only true, false, yes and no', () => {
  assert.equal(flagOptionType.parse('true'), true);
  assert.equal(flagOptionType.parse('false'), false);
  assert.equal(flagOptionType.parse('yes'), true);
  assert.equal(flagOptionType.parse('no'), false);
  for (const text of ['y', '1', 'TRUE', 'on', '']) {
    assert.throws(() => flagOptionType.parse(text), UsageError, text);
  }
});

test('lists are trimmed and refuse empty and repeated entries', () => {
  const words = createListOptionType(
    (text) => text,
    (word) => word.toLowerCase(),
  );
  assert.deepEqual(words.parse('a, b,c'), ['a', 'b', 'c']);
  assert.throws(() => words.parse('a,,b'), {
    message: 'the list has an empty entry; remove the extra comma',
  });
  assert.throws(() => words.parse('a,A'), {
    message: 'the list contains "A" twice; remove the duplicate',
  });
});

test('a list may have spaces instead of commas, as PowerShell passes it', () => {
  const sources = createEnumListOptionType(['server', 'peers', 'envoy']);
  assert.deepEqual(sources.parse('server peers envoy'), ['server', 'peers', 'envoy']);
  assert.throws(() => sources.parse('server server'), /twice/);
  assert.throws(() => sources.parse('server envy'), /is unknown/);
  assert.deepEqual(
    portOverrideOptionType.parse('client=2181+2281 quorum=2889'),
    portOverrideOptionType.parse('client = 2181+2281, quorum=2889'),
  );
});

test('a list entry that is valid with a space stays whole', () => {
  assert.deepEqual(createListOptionType(String, String).parse('Domain Admins'), ['Domain Admins']);
});
