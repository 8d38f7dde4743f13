import { readFileSync } from 'node:fs';
import {
  type FilterChains,
  readInboundListeners,
} from '../../../../src/agent/evidence/mesh/listeners.ts';

/**
 * Reads the inbound listener of a ZooKeeper member in Istio 1.31 with STRICT mutual TLS. The Service
 * ports declare no protocol. The routes and tracing settings of the HTTP chains were removed.
 */
export function readLiveListeners(name: string): unknown {
  const file = new URL(`../../../fixtures/envoy/istio-1.31/${name}.json`, import.meta.url);
  return JSON.parse(readFileSync(file, 'utf8'));
}

export function readLiveChains(name: string): FilterChains {
  return readInboundListeners(readLiveListeners(name))?.virtualInbound ?? [];
}
