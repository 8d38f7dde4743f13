import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createTempFolder,
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  withPod,
} from '../fake-cluster.ts';

test('a connected member whose status requests all time out is not counted as a voter', async () => {
  const healthy = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const { ensemble, codes, calls } = await diagnoseAsJson(
    withPod(healthy, 'zookeeper-0', { forward: { 2181: null } }),
  );
  assert.equal(
    ensemble?.members.find(({ name }) => name === 'zookeeper-0')?.report?.inQuorum,
    false,
  );
  assert.ok(codes.includes('server-unresponsive'), codes.join());
  assert.ok(calls.some((call) => /^logs .*zookeeper-0/.test(call)));
});

/** Creates three Vault servers with Consul storage. They listen on ports 8200 and 8201. */
function createVaultCluster(t: TestContext): FakeCluster {
  const proc = createTempFolder(t);
  const header =
    '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n';
  const listeners = ['2008', '2009'].map(
    (port, at) =>
      `   ${at}: 00000000:${port} 00000000:0000 0A 00000000:00000000 00:00000000 00000000   100        0 ${at + 1} 1 0000000000000000 100 0 0 10 0\n`,
  );
  mkdirSync(join(proc, 'net'));
  writeFileSync(join(proc, 'version'), 'Linux version 6.1.0\n');
  writeFileSync(join(proc, 'net/tcp'), header + listeners.join(''));
  for (const file of ['tcp6', 'snmp', 'netstat'])
    writeFileSync(join(proc, 'net', file), file === 'tcp6' ? header : '');
  const { objects, pods } = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const names = Object.keys(pods);
  const spec = {
    containers: [{ name: 'zookeeper', image: 'hashicorp/vault:2', args: ['server'] }],
  };
  const createResponse = (standby: boolean): string => {
    const body = JSON.stringify({ standby, storage_type: 'consul' });
    return `HTTP/1.1 ${standby ? 429 : 200} X\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`;
  };
  return {
    objects: {
      ...objects,
      pods: names.map((name, at) => pod(name, ADDRESSES[at] ?? '', { spec })),
    },
    pods: Object.fromEntries(
      names.map((name, at) => [name, { reads: [proc], forward: { 8200: createResponse(at > 0) } }]),
    ),
  };
}

test('servers without a quorum in their configuration are healthy, with a note', async (t) => {
  const { health, causes, summary } = await diagnoseAsJson(createVaultCluster(t));
  assert.equal(health, 'healthy', summary);
  assert.ok(causes.some(({ code }) => code === 'quorum-not-used'));
  assert.doesNotMatch(summary, /voters/);
});
