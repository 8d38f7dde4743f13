import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getBuiltInProfile } from '../../../../src/agent/config/profile-names.ts';
import { findDataContainer } from '../../../../src/cli/diagnose/collect/pod-details.ts';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import { pod } from '../fake-cluster.ts';

const PROXY = { name: 'istio-proxy', image: 'istio/proxyv2' };
const EXPORTER = { name: 'metrics', image: 'redis-exporter' };
const SENTINEL = { name: 'sentinel', image: 'redis', args: ['--sentinel'] };
const DATA = { name: 'data', image: 'redis' };
const CUSTOM = { ...DATA, image: 'custom' };

for (const [layout, profile, containers] of [
  ['after a mesh proxy', 'redis-cluster', [PROXY, DATA, EXPORTER]],
  ['after a sentinel and an exporter', 'redis-sentinel', [PROXY, SENTINEL, EXPORTER, DATA]],
  ["in the sentinel's container", 'redis-sentinel', [{ ...SENTINEL, ...DATA }, EXPORTER]],
  [
    'by its port',
    'redis-sentinel',
    [SENTINEL, EXPORTER, { ...CUSTOM, ports: [{ containerPort: 6379 }] }],
  ],
] as const) {
  test(`the data server is found ${layout}`, () => {
    const [parsed] = parsePods([pod('db-0', '10.96.6.10', { spec: { containers } })]);
    assert.ok(parsed);
    assert.equal(findDataContainer(parsed, getBuiltInProfile(profile))?.name, 'data');
  });
}
