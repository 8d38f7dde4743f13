import type {
  EnvoyPortConfig,
  InboundForwardingTarget,
  LoopbackForwardingCause,
} from '../../../common/model/evidence.ts';
import { LOOPBACK_FORWARDING_CAUSES } from '../../../common/model/vocabulary.ts';
import { getString } from '../../../common/util/pure/json-fields.ts';
import { findPolicyDenial } from './authorization.ts';
import type { InboundClusters } from './clusters.ts';
import { type EnvoyInfo, isPortRedirectedToProxy } from './info.ts';
import {
  type FilterChainOrigin,
  findInboundListener,
  hasIstioResourceMetadata,
  type InboundListeners,
  listChains,
  listServingChains,
  readPortFilterChains,
} from './listeners.ts';
import { describeOutbound } from './outbound.ts';
import { readTargetCluster } from './outbound-listeners.ts';
import { bypassesProxyOutbound } from './outbound-redirection.ts';
import { listListenerFilters, listPathResources, type PathSide } from './path.ts';
import { isPathComplete } from './path-completeness.ts';
import { computePathDigest } from './path-digest.ts';

/** The proxy's configuration. A part is null if it could not be read. */
interface ProxyConfiguration {
  readonly info: EnvoyInfo;
  readonly listeners: InboundListeners | null;
  readonly clusters: InboundClusters | null;
  /** The ports for which the outbound listeners and clusters were requested. */
  readonly peerPorts: readonly number[];
  readonly listenerDump: unknown;
  /** False if `listenerDump` lacks the outbound listeners, because they exceed the size limit. */
  readonly hasOutboundListeners: boolean;
  readonly allClusters: readonly unknown[];
}

const UNKNOWN_PORT: EnvoyPortConfig = {
  delivery: { kind: 'unknown' },
  mtls: 'unknown',
  causes: [],
  sidecar: null,
  protocol: 'unknown',
  triesAgain: null,
  sending: { kind: 'unknown', rule: null },
};
const NOT_CAPTURED: EnvoyPortConfig = {
  ...UNKNOWN_PORT,
  delivery: { kind: 'not-captured' },
  mtls: 'not-captured',
};

/** Describes how the proxy handles inbound and outbound connections on `port`. */
export function describeEnvoyPort(
  configuration: ProxyConfiguration,
  port: number,
): EnvoyPortConfig {
  const { info, peerPorts } = configuration;
  const { sending, side: outbound } = readOutboundSide(configuration, port);
  const config = { ...describeInbound(configuration, port, sending.kind), sending };
  if (!peerPorts.includes(port)) return config;
  const inbound = config.mtls === 'not-captured' ? null : readInboundSide(configuration, port);
  const path = { port, outbound, inbound };
  const resources = listPathResources(path);
  const isRead = [outbound, inbound].every(
    (side) => side === null || (side.chains.length > 0 && configuration.clusters !== null),
  );
  return {
    ...config,
    ...(resources.length > 0 && { resources }),
    ...(isRead && {
      isPathComplete: isPathComplete(path, config, info),
      pathDigest: computePathDigest(path),
    }),
  };
}

function readOutboundSide(
  configuration: ProxyConfiguration,
  port: number,
): { readonly sending: EnvoyPortConfig['sending']; readonly side: PathSide | null } {
  const { info, clusters, peerPorts, listenerDump, allClusters } = configuration;
  if (bypassesProxyOutbound(info.annotations, info.podAddresses, port))
    return { sending: { kind: 'past', rule: null }, side: null };
  // A route counts as missing only if the responses would have contained it.
  const isRouteVisible =
    configuration.hasOutboundListeners &&
    clusters !== null &&
    info.namespace !== null &&
    peerPorts.includes(port);
  return describeOutbound(isRouteVisible ? listenerDump : undefined, allClusters, port);
}

function readInboundSide(
  { listenerDump, allClusters }: ProxyConfiguration,
  port: number,
): PathSide {
  const listener = findInboundListener(listenerDump, port);
  const chains = listServingChains(port, listChains(listener));
  const targets = chains.map(readTargetCluster);
  const clusters = allClusters.filter((cluster) => {
    const name = getString(cluster, 'name') ?? '';
    return name.startsWith('InboundPassthroughCluster')
      ? targets.includes(name)
      : name.startsWith(`inbound|${port}|`);
  });
  return { listenerFilters: listListenerFilters([listener], port), chains, clusters };
}

function describeInbound(
  configuration: ProxyConfiguration,
  port: number,
  sending: EnvoyPortConfig['sending']['kind'],
): Omit<EnvoyPortConfig, 'sending'> {
  const { info, listeners, clusters } = configuration;
  if (listeners?.byPort.has(port) !== true) {
    const redirected = isPortRedirectedToProxy(info.redirection, port);
    if (redirected === null) return UNKNOWN_PORT;
    if (!redirected) return mayBeBound(configuration, port) ? UNKNOWN_PORT : NOT_CAPTURED;
  }
  const { proxyMinor, meshCertificate } = info;
  // A listener that binds the port takes precedence over the virtual inbound listener.
  const chains = listeners?.byPort.get(port) ?? listeners?.virtualInbound ?? [];
  const { origin, ...chainSettings } = readPortFilterChains(port, chains, meshCertificate);
  const configsNamed = listeners !== null && hasIstioResourceMetadata(listeners);
  const denial = findPolicyDenial(port, chains, sending, info);
  return {
    ...chainSettings,
    ...(denial && { denial }),
    delivery: findDelivery(configuration, port),
    causes:
      clusters === null
        ? []
        : findLoopbackForwardingCauses(port, { clusters, proxyMinor, origin, configsNamed }),
    sidecar: origin.kind === 'sidecar' ? origin.sidecar : null,
  };
}

/**
 * Guesses whether Envoy listens directly on `port` if the request for Envoy's listeners failed.
 * With `interceptionMode: NONE`, Envoy listens on every port that has an inbound cluster.
 */
function mayBeBound({ info, listeners, clusters }: ProxyConfiguration, port: number): boolean {
  return info.redirection.kind === 'none' && listeners === null && clusters?.has(port) !== false;
}

/**
 * Determines where Envoy forwards inbound connections on `port`. A port without its own Envoy
 * cluster uses Istio's catch-all cluster, which keeps the original destination address.
 */
function findDelivery(
  { listeners, clusters }: ProxyConfiguration,
  port: number,
): InboundForwardingTarget {
  const named = clusters?.get(port);
  if (named !== undefined) return named;
  const isBound = listeners?.byPort.has(port) === true;
  if (clusters === null || isBound) return { kind: 'unknown' };
  // Istio gives Envoy a default route for undeclared ports, but other control planes do not.
  // Inbound clusters or a `virtualInbound` listener show that the control plane is Istio.
  const hasCatchAll =
    clusters.size > 0 || (listeners !== null && listeners.virtualInbound !== null);
  return { kind: hasCatchAll ? 'catch-all' : 'unknown' };
}

/**
 * The facts that help identify which Istio setting makes Envoy forward inbound connections to
 * localhost instead of the pod's IP address.
 */
interface CauseHints {
  readonly clusters: InboundClusters;
  /** The proxy's Istio minor version, or null if unknown. */
  readonly proxyMinor: number | null;
  readonly origin: FilterChainOrigin;
  /**
   * True if the metadata of Envoy's filter chains names the Istio resources that they were
   * generated from.
   */
  readonly configsNamed: boolean;
}

/** How many minor releases Istiod may be ahead of its proxies (Istio's support policy). */
const MAX_VERSION_SKEW = 2;

/**
 * The istiod versions that each cause of localhost forwarding applies to. For example, `[10, 20]`
 * means Istio 1.10 to 1.20.
 */
const AFFECTED_MINOR_VERSIONS: Readonly<
  Record<Exclude<LoopbackForwardingCause, 'sidecar-default-endpoint'>, readonly [number, number]>
> = {
  'istio-before-1.10': [0, 9],
  // Istio 1.21.0 removed PILOT_ENABLE_INBOUND_PASSTHROUGH (istio#48718).
  'inbound-passthrough-disabled': [10, 20],
  // Istio 1.22.0 added meshConfig.inboundTrafficPolicy (istio#49035).
  'inbound-traffic-policy-localhost': [22, Number.POSITIVE_INFINITY],
};

/**
 * Since Istio 1.24, a filter chain that was generated from a Sidecar resource names that resource
 * in its metadata (istio#52903).
 */
const SOURCE_METADATA_SINCE = 24;

/**
 * Lists the Istio settings that could make Envoy forward inbound connections on `port` to
 * localhost.
 *
 * The cause is either a Sidecar resource or a mesh-wide setting. The function returns several
 * candidates if Envoy's configuration and the Istio version fit more than one cause.
 */
export function findLoopbackForwardingCauses(
  port: number,
  hints: CauseHints,
): readonly LoopbackForwardingCause[] {
  const { clusters, proxyMinor, origin, configsNamed } = hints;
  const delivery = clusters.get(port);
  if (delivery?.kind !== 'loopback') return [];
  const meshWideCauses = listMeshWideCauses(proxyMinor);
  const isLegacyIstiod = proxyMinor !== null && proxyMinor + MAX_VERSION_SKEW < 10;
  if (isLegacyIstiod) return meshWideCauses;
  if (origin.kind === 'sidecar' || delivery.port !== port) return ['sidecar-default-endpoint'];
  const named = configsNamed || (proxyMinor !== null && proxyMinor >= SOURCE_METADATA_SINCE);
  if (origin.kind === 'no-sidecar' && named) return ['inbound-traffic-policy-localhost'];
  const isMixed = [...clusters.values()].some(
    ({ kind }) => kind === 'original-destination' || kind === 'fixed-address',
  );
  return isMixed ? ['sidecar-default-endpoint'] : [...meshWideCauses, 'sidecar-default-endpoint'];
}

function listMeshWideCauses(proxyMinor: number | null): readonly LoopbackForwardingCause[] {
  return LOOPBACK_FORWARDING_CAUSES.filter((cause) => {
    if (cause === 'sidecar-default-endpoint') return false;
    const [since, until] = AFFECTED_MINOR_VERSIONS[cause];
    return proxyMinor === null || (proxyMinor <= until && proxyMinor + MAX_VERSION_SKEW >= since);
  });
}
