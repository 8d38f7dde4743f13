import assert from 'node:assert/strict';
import { test } from 'node:test';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import * as fc from 'fast-check';
import { explainUnsupportedInput } from '../../../../src/cli/scan/listings/formats.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import { computeHostCoverage } from './coverage-summary.ts';
import { read } from './reading.ts';

/** Fragments that the parsers match. Repeating them would expose nonlinear behaviour. */
const PIECES = [
  'tcp ',
  'tcp6       0      0 ',
  'tcp 0 0 a:1 ',
  'TCP 1:1 ',
  'ESTAB 0 0 ',
  'ESTAB 0 0 1:1 1:1 users:((',
  ' IPv4 1 0t0 TCP *:1',
  '0: 0A08600A:0F30 ',
  'netstat -an | grep ',
  'ss -tan sport = :1 or (',
  'lsof -i :1 ',
  'kubectl exec -n x ',
  'a@b:~$ ',
  '&nbsp;',
  '<br>',
  '<a ',
  '&#x',
  '\\n',
  '> ',
  '| ',
  ' ',
  '\t',
  '.',
  '1.',
  ':',
  '…',
  '\u001b[',
  '\u00a0',
  '(((',
  'timer:(',
] as const;

test('500 kB of pathological input is parsed in under two seconds, as one line or as many lines', () => {
  for (const piece of PIECES) {
    for (const text of [
      piece.repeat(500_000 / piece.length),
      `${piece.repeat(200)}\n`.repeat(500_000 / (piece.length * 200)),
      `${piece}\n`.repeat(500_000 / (piece.length + 1)),
    ]) {
      const started = process.cpuUsage().user;
      computeHostCoverage(text);
      explainUnsupportedInput(text);
      assert.ok(process.cpuUsage().user - started < 2_000_000, JSON.stringify(piece));
    }
  }
});

test('arbitrary input never makes the parsers throw, for any profile', async () => {
  const words = fc.oneof(
    fc.constantFrom(...PIECES),
    fc.constantFrom(
      '\n',
      '10.0.0.1:2888',
      '[::1]:2181',
      '*:*',
      'LISTEN',
      'ESTABLISHED',
      '7/java',
      '$ ',
    ),
    fc.string({ unit: 'binary', maxLength: 8 }),
  );
  const text = fc.array(words, { maxLength: 80 }).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(text, fc.constantFrom(...PROFILES.values()), (input, profile) => {
      computeHostCoverage(input, profile);
      for (const { local, remote } of read(input).sockets) {
        assert.ok(local.port <= 65_535 && remote.port <= 65_535);
      }
    }),
    { numRuns: 500 },
  );
  await fc.assert(fc.property(fc.uint8Array(), (bytes) => void legacyHookDecode(bytes)));
});
