import type { EnvoyPortConfig, EnvoyResponse } from '../../../common/model/evidence.ts';
import { findProxyBypass } from '../../kubectl/mesh-redirection.ts';
import type { PodObject } from '../../kubectl/objects.ts';

/**
 * Removes the proxy's settings for the traffic that never reaches it. The proxy has such settings
 * because it does not know the mesh-wide port exclusions.
 */
export function applyProxyBypass(
  response: EnvoyResponse | null,
  pod: PodObject,
): EnvoyResponse | null {
  if (response?.kind !== 'answered') return response;
  const ports = [...response.ports].map(([port, config]): [number, EnvoyPortConfig] => {
    const { inbound, outbound } = findProxyBypass(pod, port);
    const isKnown =
      (!inbound || config.mtls === 'not-captured') && (!outbound || config.sending.kind === 'past');
    if (isKnown) return [port, config];
    const { pathDigest: _, ...remaining } = inbound ? describeUncapturedPort(config) : config;
    const sending = outbound ? ({ kind: 'past', rule: null } as const) : config.sending;
    return [port, { ...remaining, sending, isPathComplete: inbound && outbound }];
  });
  return { ...response, ports: new Map(ports) };
}

function describeUncapturedPort({ sending }: EnvoyPortConfig): EnvoyPortConfig {
  return {
    delivery: { kind: 'not-captured' },
    mtls: 'not-captured',
    causes: [],
    sidecar: null,
    protocol: 'unknown',
    triesAgain: null,
    sending,
  };
}
