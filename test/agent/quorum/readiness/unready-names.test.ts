import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import { POD } from '../../connections/rows.ts';
import { published } from '../observation.ts';
import { listByName, startScans } from '../scans.ts';
import { LOOKING } from '../zookeeper-rows.ts';

const identity = {
  kind: 'known',
  pod: 'db-0',
  service: 'db',
  namespace: 'data',
  domain: 'cluster.local',
} as const;
const NAMES = ['db-0.db', 'db-1.db', 'db-2.db'];

/** Starts the first pod alone, and returns the rule by which it is ready in each second. */
function startCold(derivesBootstrap: boolean, publishedForMs: number) {
  const ensemble = listByName(...NAMES);
  const agent = startScans({
    ensemble,
    identity,
    podName: 'db-0',
    bootstrap: true,
    derivesBootstrap,
  });
  return Array.from({ length: 120 }, (_, second) => {
    const atMs = second * 1_000;
    const missing = (sinceMs: number): DnsAnswer => ({
      kind: 'unpublished',
      addresses: [],
      atMs,
      sinceMs,
      deniedSinceMs: sinceMs,
    });
    const own = atMs < publishedForMs ? published(atMs, POD) : missing(publishedForMs);
    const names = new Map(NAMES.map((name, at) => [name, at === 0 ? own : missing(0)]));
    return agent.scan(atMs, LOOKING, { names }).readiness.by;
  });
}

test('the first pod becomes ready once DNS has shown that it publishes unready pods, and stays so', () => {
  const rules = startCold(true, Number.POSITIVE_INFINITY);
  assert.deepEqual(new Set(rules.slice(0, 40)), new Set([null]));
  assert.deepEqual(new Set(rules.slice(42)), new Set(['missing-pod']));
});

test('a cached name of a hidden pod proves nothing', () => {
  assert.deepEqual(new Set(startCold(true, 35_000)), new Set([null, 'bootstrap']));
});

test('a name proves nothing if the pod may be ready without /readyz, or if --bootstrap is set', () => {
  assert.deepEqual(new Set(startCold(false, Number.POSITIVE_INFINITY)), new Set([null]));
});
