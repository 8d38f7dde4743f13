import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { writeProcFolder } from '../../cli/rollout/fake-rollout.ts';
import { listByAddress, listCodes, scanCapture } from '../quorum/scans.ts';
import { fileText } from '../sockets/kernel-text.ts';

/** Formats a table with a wildcard listener on port 26379. */
function formatTable(addressDigits: number): string {
  const any = '0'.repeat(addressDigits);
  return `${fileText([])}   0: ${any}:670B ${any}:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 ${addressDigits} 1 0000000000000000 100 0 0 10 0\n`;
}

for (const [bind, tables, prefix, isReported] of [
  ['0.0.0.0', [formatTable(8), fileText([])], 'fd00::', true],
  ['0.0.0.0', [formatTable(8), fileText([])], '10.0.0.', false],
  ['::', [fileText([]), formatTable(32)], 'fd00::', false],
  ['both wildcards', [formatTable(8), formatTable(32)], 'fd00::', false],
] as const) {
  test(`a peer port on ${bind} is ${isReported ? 'unreachable' : 'reachable'} at ${prefix}1`, async (t) => {
    const report = await scanCapture(writeProcFolder(t, tables), `${prefix}1`, {
      profile: redisSentinel,
      ensemble: listByAddress(`${prefix}1`, `${prefix}2`, `${prefix}3`),
    });
    assert.equal(listCodes(report).includes('loopback-only-listener'), isReported);
    assert.deepEqual(report.ports[0]?.listener?.addresses, ['*']);
  });
}
