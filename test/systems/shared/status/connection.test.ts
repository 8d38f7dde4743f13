import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { buildLocalServerTarget } from '../../../../src/agent/evidence/server/query.ts';
import { overridePorts } from '../../../../src/common/model/profile.ts';
import { cassandra } from '../../../../src/systems/cassandra/profile.ts';
import { consul } from '../../../../src/systems/consul/profile.ts';
import { extractHost } from '../../../../src/systems/shared/status/hosts.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { flood } from '../../../agent/evidence/hostile-server.ts';
import { queryStatus, serveTcp } from '../../../agent/evidence/server/fake-servers.ts';

/** The connection must be open before this timeout expires, also on a busy machine. */
const SILENCE_MS = 500;
const TLS_CLIENT = { tls: { serverName: null, isUnverified: true }, authorization: null };

for (const system of ['etcd', 'redis-cluster', 'redis-sentinel', 'zookeeper']) {
  test(`a silent ${system} server is unresponsive`, async (t) => {
    const port = await serveTcp(t, () => {});
    assert.equal(
      (await queryStatus(system, port, { timeoutMs: SILENCE_MS })).state,
      'unresponsive',
    );
  });

  test(`an endless, foreign or empty response leaves ${system} unknown`, async (t) => {
    const ports = await Promise.all([
      serveTcp(t, (socket) => flood(socket, 'HTTP/1.1 200 OK\r\n\r\n'.repeat(1_000))),
      serveTcp(t, (socket) => flood(socket, '$999999999\r\n'.repeat(1_000))),
      serveTcp(t, (socket) => socket.end('*1\r\n'.repeat(1_000))),
      serveTcp(t, (socket) => socket.end()),
    ]);
    for (const port of ports) assert.equal((await queryStatus(system, port)).state, 'unknown');
  });
}

test('a plaintext server that ignores a TLS handshake is unknown, not unresponsive', async (t) => {
  const port = await serveTcp(t, () => {});
  assert.equal(
    (await queryStatus('redis-cluster', port, { timeoutMs: SILENCE_MS, client: TLS_CLIENT })).state,
    'unknown',
  );
});

test('the target follows the listeners but never leaves the pod', () => {
  for (const [address, ports, client, expected] of [
    ['*', [2181, 2281], undefined, '127.0.0.1 2181'],
    ['*', [2181, 2281], TLS_CLIENT, '127.0.0.1 2281'],
    ['*', [], TLS_CLIENT, '127.0.0.1 2181'],
    ['::1', [2181], undefined, '::1 2181'],
    ['192.0.2.1', [2181], undefined, '192.0.2.1 2181'],
    ['192.0.2.2', [2181], undefined, '127.0.0.1 2181'],
  ] as const) {
    const listeners = ports.map((port) => ({ address, port }));
    const target = buildLocalServerTarget(zookeeper, null, client, {
      listeners,
      localAddresses: ['192.0.2.1'],
    });
    assert.ok('host' in target);
    assert.equal(`${target.host} ${target.port}`, expected);
  }
});

test('no request goes to a TLS port without TLS settings, or by default to a closed port', () => {
  const bitnami = overridePorts(zookeeper, new Map([['client', [2181, 3181]]]));
  for (const [profile, open, override, needsListener, expected] of [
    [zookeeper, 2281, null, false, /^port 2281 expects TLS/],
    [bitnami, 3181, null, true, /^port 3181 expects TLS/],
    [consul, 8501, null, true, /^port 8501 expects TLS/],
    [cassandra, 9142, null, true, /^port 9142 expects TLS/],
    [zookeeper, 2281, 2281, false, /^2281$/],
    [zookeeper, 3888, null, false, /^2181$/],
    [zookeeper, 3888, null, true, /^the server does not listen on port 2181$/],
  ] as const) {
    const local = { listeners: [{ address: '*', port: open }], localAddresses: [] };
    const target = buildLocalServerTarget(profile, override, undefined, local, { needsListener });
    assert.match(String('status' in target ? target.status.reason : target.port), expected);
  }
});

test('a host is extracted from a URL, an endpoint or a bare address', () => {
  assert.deepEqual(
    ['https://etcd-0.etcd:2380/', '[fd00:0::1]:8300', 'fd00::1', '0.0.0.0:1', 'a b', '', 7].map(
      extractHost,
    ),
    ['etcd-0.etcd', 'fd00::1', 'fd00::1', null, null, null, null],
  );
});

for (const host of ['127.0.0.1', '::1']) {
  test(`a wildcard listener is reached if it accepts connections only on ${host}`, async (t) => {
    const server = createServer((socket) =>
      socket.once('data', () =>
        socket.end('This ZooKeeper instance is not currently serving requests\n'),
      ),
    );
    t.after(() => server.close());
    try {
      await once(server.listen(0, host), 'listening');
    } catch {
      return t.skip(`this machine does not have the address ${host}`);
    }
    const bound = server.address();
    assert.ok(typeof bound === 'object' && bound !== null);
    const { port } = bound;
    const target = buildLocalServerTarget(zookeeper, port, undefined, {
      listeners: [{ address: '*', port }],
      localAddresses: [],
    });
    const { state } = await queryStatus('zookeeper', port, { ...target, timeoutMs: 30_000 });
    assert.equal(state, 'not-serving');
  });
}
