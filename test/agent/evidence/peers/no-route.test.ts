import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { SKIP_WITHOUT_UNSHARE, UNSHARE_ARGS } from '../../../support/isolated-network.ts';

const REQUEST = `
import { sendHttpGetWithLimits } from './src/common/io/bounded-get.ts';
const request = { host: '192.0.2.1', port: 4888, path: '/', timeoutMs: 60_000, maxBytes: 1 };
console.log(JSON.stringify(await sendHttpGetWithLimits(request)));`;

for (const [setUp, reason] of [
  ['true', 'ENETUNREACH'],
  ['ip route add unreachable 192.0.2.0/24', 'EHOSTUNREACH'],
]) {
  test(`${reason} is reported as a missing route`, { skip: SKIP_WITHOUT_UNSHARE }, () => {
    const node = [process.execPath, '--input-type=module', '--eval', REQUEST];
    const args = [...UNSHARE_ARGS, 'sh', '-c', `${setUp} && exec "$@"`, 'sh', ...node];
    const output = execFileSync('unshare', args, { encoding: 'utf8' });
    assert.deepEqual(JSON.parse(output), { kind: 'no-route', reason });
  });
}
