import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  readConnectFailures,
  readInboundClusters,
} from '../../../../src/agent/evidence/mesh/clusters.ts';
import {
  readInboundListeners,
  readPortFilterChains,
} from '../../../../src/agent/evidence/mesh/listeners.ts';
import { readEnvoyFixture } from './fixture.ts';

/** Reads a response recorded from the lab's Envoy, which has mTLS on the peer ports only. */
function readRecording(name: string): unknown {
  return JSON.parse(readEnvoyFixture(`1.40.0/${name}`));
}

const PORTS = [2181, 2888, 3888];

test('a recorded cluster dump yields the delivery', () => {
  const passthrough = readInboundClusters(readRecording('clusters-passthrough')) ?? new Map();
  const loopback = readInboundClusters(readRecording('clusters-loopback')) ?? new Map();
  assert.deepEqual([...passthrough.keys()].sort(), PORTS);
  for (const port of PORTS) {
    const original = { kind: 'original-destination', source: '127.0.0.6' };
    assert.deepEqual(passthrough.get(port), original);
    const delivered = { kind: 'loopback', address: '127.0.0.1', port };
    assert.deepEqual(loopback.get(port), delivered);
  }
});

test('a recorded listener dump yields the ports that require mTLS', () => {
  const chains = readInboundListeners(readRecording('listeners'))?.virtualInbound ?? [];
  assert.deepEqual(
    PORTS.map((port) => readPortFilterChains(port, chains, 'default').mtls),
    ['disable', 'strict', 'strict'],
  );
});

test('a recorded host list yields the connection failures although zeros are omitted', () => {
  const failures = readConnectFailures(readRecording('cluster-statuses'), PORTS);
  assert.deepEqual(failures, [
    { address: '10.96.7.10', port: 2888, failures: 0 },
    { address: '10.96.8.10', port: 3888, failures: 0 },
  ]);
});
