import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  type InboundClusters,
  readConnectFailures,
  readInboundClusters,
} from '../../../../src/agent/evidence/mesh/clusters.ts';
import { findLoopbackForwardingCauses } from '../../../../src/agent/evidence/mesh/ports.ts';
import type { LoopbackForwardingCause } from '../../../../src/common/model/evidence.ts';
import { LOOPBACK_FORWARDING_CAUSES } from '../../../../src/common/model/vocabulary.ts';
import { parseBothSpellings, readEnvoyFixture } from './fixture.ts';

function readClusters(name: string): InboundClusters {
  const [first, second] = parseBothSpellings(name).map(readInboundClusters);
  assert.ok(first);
  assert.deepEqual(first, second);
  return first;
}

test('passthrough clusters deliver to the original destination from 127.0.0.6', () => {
  const passthrough = readClusters('clusters-passthrough');
  assert.deepEqual(passthrough.get(3888), {
    kind: 'original-destination',
    source: '127.0.0.6',
  });
  assert.deepEqual(findCauses(passthrough, 20), []);
});

test('static clusters for 127.0.0.1 deliver to loopback, with old and new cluster names', () => {
  for (const name of ['clusters-loopback', 'clusters-before-1.8']) {
    assert.deepEqual(readClusters(name).get(3888), {
      kind: 'loopback',
      address: '127.0.0.1',
      port: 3888,
    });
  }
});

test('static clusters for the pod address deliver to that address', () => {
  const fixed = readClusters('clusters-pod-address');
  assert.deepEqual(fixed.get(2888), {
    kind: 'fixed-address',
    address: '10.96.8.10',
    port: 2888,
  });
  assert.deepEqual(findCauses(fixed, 9, 2888), []);
});

test('a static cluster for a Unix socket is recognized', () => {
  const pipe = { address: { pipe: { path: '/var/run/zk.sock' } } };
  const assigned = { endpoints: [{ lb_endpoints: [{ endpoint: pipe }] }] };
  const cluster = { name: 'inbound|2181||', type: 'STATIC', load_assignment: assigned };
  assert.deepEqual(readInboundClusters({ configs: [{ cluster }] })?.get(2181), { kind: 'unix' });
});

function findCauses(
  clusters: InboundClusters,
  proxyMinor: number | null,
  port = 3888,
  more: Partial<Parameters<typeof findLoopbackForwardingCauses>[1]> = {},
): readonly LoopbackForwardingCause[] {
  const origin = { kind: 'unknown' } as const;
  return findLoopbackForwardingCauses(port, {
    clusters,
    proxyMinor,
    origin,
    configsNamed: false,
    ...more,
  });
}

test('the loopback causes cover every istiod version that supports the proxy', () => {
  const loopback = readClusters('clusters-loopback');
  const [old, off, policy, sidecar] = LOOPBACK_FORWARDING_CAUSES;
  for (const [minor, expected] of [
    [7, [old]],
    [8, [old, off, sidecar]],
    [10, [off, sidecar]],
    [19, [off, sidecar]],
    [20, [off, policy, sidecar]],
    [21, [policy, sidecar]],
    [22, [policy, sidecar]],
    [32, [policy, sidecar]],
    [null, [old, off, policy, sidecar]],
  ] as const) {
    assert.deepEqual(findCauses(loopback, minor), expected, `1.${minor}`);
  }
});

test('a Sidecar endpoint is recognized by a different port or by mixed deliveries', () => {
  const only = ['sidecar-default-endpoint'];
  assert.deepEqual(findCauses(readClusters('clusters-sidecar'), 22), only);
  const [port = 0] = readClusters('clusters-sidecar-port').keys();
  assert.deepEqual(findCauses(readClusters('clusters-sidecar-port'), 22, port), only);
});

test('the cause is exact if istiod records source resources', () => {
  const mixed = readClusters('clusters-sidecar');
  const origin = { kind: 'no-sidecar' } as const;
  const policy = ['inbound-traffic-policy-localhost'];
  assert.deepEqual(findCauses(mixed, 24, 3888, { origin }), policy);
  assert.deepEqual(findCauses(mixed, 22, 3888, { origin, configsNamed: true }), policy);
  assert.deepEqual(findCauses(mixed, 22, 3888, { origin }), ['sidecar-default-endpoint']);
  const sidecar = { kind: 'sidecar', sidecar: { namespace: 'lab', name: 'zk' } } as const;
  assert.deepEqual(findCauses(readClusters('clusters-loopback'), 30, 3888, { origin: sidecar }), [
    'sidecar-default-endpoint',
  ]);
});

test('a full dump and a single-resource dump give the same clusters', () => {
  const dump = JSON.parse(readEnvoyFixture('clusters-loopback'));
  const whole = { configs: [{ version_info: 'x' }, { dynamic_active_clusters: dump.configs }] };
  assert.deepEqual(readInboundClusters(whole), readInboundClusters(dump));
});

test('connect failures are summed by peer over outbound clusters of watched ports', () => {
  for (const statuses of parseBothSpellings('cluster-statuses')) {
    assert.deepEqual(readConnectFailures(statuses, [2888, 3888]), [
      { address: '10.96.6.11', port: 3888, failures: 17 },
      { address: '10.96.7.10', port: 3888, failures: 2 },
    ]);
  }
});

test('the number of hosts with failures is limited', () => {
  const hosts = Array.from({ length: 5000 }, (_, index) => ({
    address: {
      socket_address: { address: `10.${index >> 8}.${index & 255}.1`, port_value: 3888 },
    },
  }));
  const answer = { cluster_statuses: [{ name: 'outbound|3888||x', host_statuses: hosts }] };
  assert.equal(readConnectFailures(answer, [3888])?.length, 256);
});

test('an empty filtered response means no failures', () => {
  assert.deepEqual(readInboundClusters({}), new Map());
  assert.deepEqual(readConnectFailures({}, [3888]), []);
});

test('arbitrary JSON never throws and is not mistaken for an empty dump', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      readConnectFailures(value, [3888]);
      readInboundClusters({
        configs: [value, { cluster: value }, { dynamic_active_clusters: value }],
      });
      readConnectFailures(
        { cluster_statuses: [value, { name: 'x', host_statuses: [value] }] },
        [1],
      );
    }),
  );
  for (const value of [null, undefined, 'x', 3, [], { error: 'x' }, { configs: {} }]) {
    assert.equal(readInboundClusters(value), null);
    assert.equal(readConnectFailures(value, [3888]), null);
  }
});
