import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readSetup, SETUP_MARKERS } from './setups.ts';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));

test("the benchmark finds the settings and the probes of the README's manifests", () => {
  const plain = readSetup(CHECKOUT, SETUP_MARKERS['without settings']);
  assert.deepEqual(plain, { environment: {}, probes: [] });
  const probed = readSetup(CHECKOUT, SETUP_MARKERS['with the readiness probe']);
  assert.equal(probed.environment['QUORUM_PROBE_REPLICAS'], '3');
  assert.deepEqual(
    probed.probes.map(({ path }) => path),
    ['/readyz', '/readyz', '/livez'],
  );
});
