import type { OutboundTlsConfig } from '../../../common/model/evidence.ts';
import { getString } from '../../../common/util/pure/json-fields.ts';
import {
  keepsDestination,
  listOwnOutboundClusters,
  readOutboundHost,
  readOutboundTls,
} from './clusters.ts';
import { findOutboundRoute, readTargetCluster } from './outbound-listeners.ts';
import { listListenerFilters, type PathSide } from './path.ts';

/** Describes how the proxy sends the connections that it intercepts to `port` on other members. */
export function describeOutbound(
  listenerDump: unknown,
  clusters: readonly unknown[],
  port: number,
): { readonly sending: OutboundTlsConfig; readonly side: PathSide } {
  const own = listOwnOutboundClusters(clusters, port);
  const headless = own.filter(keepsDestination);
  const route = findOutboundRoute(listenerDump, port, headless.map(readOutboundHost));
  const { chains } = route;
  const listenerFilters = listListenerFilters(route.listeners, port);
  // The default route follows the `outboundTrafficPolicy` of the mesh or of a Sidecar resource.
  const target = route.isDefault && own.length === 0 ? readTargetCluster(chains[0]) : null;
  if (target !== 'PassthroughCluster' && target !== 'BlackHoleCluster') {
    // Without a headless Service, the members may connect through one Service for each pod.
    const used = headless.length > 0 ? headless : own;
    return {
      sending: readOutboundTls(headless),
      side: { listenerFilters, chains, clusters: used },
    };
  }
  const defaults = clusters.filter((cluster) => getString(cluster, 'name') === target);
  return {
    sending:
      target === 'PassthroughCluster'
        ? { kind: 'plain', rule: null, defaultRoute: 'ALLOW_ANY' }
        : { kind: 'unknown', rule: null, defaultRoute: 'REGISTRY_ONLY' },
    side: { listenerFilters, chains, clusters: defaults },
  };
}
