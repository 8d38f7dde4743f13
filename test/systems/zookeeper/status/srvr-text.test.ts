import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseSrvr } from '../../../../src/systems/zookeeper/status/srvr.ts';

const readFixture = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/srvr/${name}.txt`, import.meta.url), 'utf8');

test("every field of a real follower's response is parsed", () => {
  assert.deepEqual(parseSrvr(readFixture('follower')), {
    kind: 'serving',
    mode: 'follower',
    version: '3.8.0',
    zxid: '0x0',
    outstanding: 0,
    connections: 1,
    nodeCount: 5,
    latencyMs: { min: 0, avg: 0, max: 0 },
    received: 3,
    sent: 2,
  });
});

for (const mode of ['leader', 'observer'] as const) {
  test(`the mode of a real ${mode} is recognized`, () => {
    const answer = parseSrvr(readFixture(mode));
    assert.equal(answer?.kind === 'serving' && answer.mode, mode);
  });
}

test('the response of a server without a quorum is parsed as not serving', () => {
  assert.deepEqual(parseSrvr(readFixture('not-serving')), { kind: 'not-serving' });
});

test('a whitelist rejection is distinguished from a server that does not serve', () => {
  assert.deepEqual(parseSrvr('srvr is not executed because it is not in the whitelist.\n'), {
    kind: 'not-whitelisted',
  });
});

test('read-only mode prints one more line and its own mode', () => {
  const text = readFixture('follower')
    .replace('\n', '\nREAD-ONLY mode; serving only read-only clients\n')
    .replace('Mode: follower', 'Mode: read-only');
  const answer = parseSrvr(text);
  assert.equal(answer?.kind === 'serving' && answer.mode, 'read-only');
});

test('an average is read as Java prints it, however small or large', () => {
  const printed = [
    ['0/6.0E-4/12', 0.0006],
    ['0/0.001/12', 0.001],
    ['0/0.2857/1', 0.2857],
    ['2/1.23456789012E7/98765432', 12_345_678.9012],
    ['0/3/9', 3],
    ['-2/1.0E10/18446744073709551615', 1e10],
  ] as const;
  for (const [latency, avg] of printed) {
    const answer = parseSrvr(readFixture('follower').replace(/(avg\/max: ).*/, `$1${latency}`));
    assert.equal(answer?.kind === 'serving' && answer.latencyMs.avg, avg, latency);
  }
});

test('the version keeps its release and drops the commit', () => {
  const versions: readonly (readonly [string, string])[] = [
    ['3.4.14-4c25d480e66aadd371de8bd2fd8da255ac140bcf, built on 03/06/2019', '3.4.14'],
    ['3.5.3-beta-8ce24f9e675cbefffb8f21a47e06b42864475a60, built on 04/03/2017', '3.5.3-beta'],
    ['3.9.2-e454e8c7283100c7caec6dcae2bc82aaecb63023, built on 2024-02-12', '3.9.2'],
  ];
  for (const [printed, release] of versions) {
    const text = readFixture('leader').replace(/version: .*/, `version: ${printed}`);
    const answer = parseSrvr(text);
    assert.equal(answer?.kind === 'serving' && answer.version, release);
  }
});

test('a response with a missing or invalid line is rejected', () => {
  const whole = readFixture('follower');
  for (const line of whole.trimEnd().split('\n')) {
    assert.equal(parseSrvr(whole.replace(`${line}\n`, '')), null, line);
    assert.equal(parseSrvr(whole.replace(line, line.replace(/: .*/, ': ~'))), null, line);
  }
});

test('a truncated response never counts as serving', async () => {
  const whole = readFixture('leader');
  const complete = whole.indexOf('Node count: 5') + 'Node count: 5'.length;
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: complete - 1 }), (length) => {
      assert.equal(parseSrvr(whole.slice(0, length)), null);
    }),
  );
});

test('arbitrary text never throws', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      assert.equal(parseSrvr(text), null);
    }),
  );
});
