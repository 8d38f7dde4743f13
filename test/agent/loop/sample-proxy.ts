import assert from 'node:assert/strict';
import type { EnvoyPortConfig, EnvoyResponse } from '../../../src/common/model/evidence.ts';
import { createEnvoyEvidence } from '../quorum/asked-evidence.ts';

const WORKING_PORT: EnvoyPortConfig = {
  delivery: { kind: 'original-destination', source: '127.0.0.6' },
  mtls: 'strict',
  causes: [],
  sidecar: null,
  protocol: 'tcp',
  triesAgain: true,
  sending: { kind: 'tls', rule: null },
  isPathComplete: true,
  pathDigest: 'default',
};

/** Describes a working mesh proxy with the given changes to the quorum port and the election port. */
export function describeProxy(
  quorum: Partial<EnvoyPortConfig> = {},
  election: Partial<EnvoyPortConfig> = {},
): EnvoyResponse {
  const ports = new Map([
    [2888, { ...WORKING_PORT, ...quorum }],
    [3888, { ...WORKING_PORT, ...election }],
  ]);
  return createEnvoyEvidence(ports).envoy?.answer ?? assert.fail('the proxy has answered');
}
