import type { EnvoyPort, InboundDelivery, LoopbackCause } from '../../model/evidence.ts';
import { LOOPBACK_CAUSES } from '../../model/vocabulary.ts';
import type { InboundClusters, OutboundTransports } from './clusters.ts';
import { type EnvoyInfo, isRedirected } from './info.ts';
import {
  type ChainOrigin,
  hasSourceMetadata,
  type InboundListeners,
  readChains,
} from './listeners.ts';

/** The proxy's configuration, as far as it could be had. */
interface ProxyConfiguration {
  readonly info: EnvoyInfo;
  /** `null` where they could not be had. */
  readonly listeners: InboundListeners | null;
  readonly clusters: InboundClusters | null;
  readonly outbound: OutboundTransports | null;
}

const UNKNOWN_PORT: EnvoyPort = {
  delivery: { kind: 'unknown' },
  mtls: 'unknown',
  causes: [],
  sidecar: null,
  protocol: 'unknown',
  triesAgain: null,
  sending: { kind: 'unknown', rule: null },
};
const NOT_CAPTURED: EnvoyPort = {
  ...UNKNOWN_PORT,
  delivery: { kind: 'not-captured' },
  mtls: 'not-captured',
};

/** What becomes of connections to `port` that come from outside the pod, and of those that leave it for that port. */
export function describeEnvoyPort(configuration: ProxyConfiguration, port: number): EnvoyPort {
  return {
    ...describeInbound(configuration, port),
    sending: describeOutbound(configuration, port),
  };
}

function describeOutbound(
  { info, outbound }: ProxyConfiguration,
  port: number,
): EnvoyPort['sending'] {
  if (info.excludedOutbound.has(port)) return { kind: 'past', rule: null };
  return outbound?.get(port) ?? UNKNOWN_PORT.sending;
}

function describeInbound(
  configuration: ProxyConfiguration,
  port: number,
): Omit<EnvoyPort, 'sending'> {
  const { info, listeners, clusters } = configuration;
  if (listeners?.byPort.has(port) !== true) {
    const redirected = isRedirected(info.redirection, port);
    if (redirected === null) return UNKNOWN_PORT;
    if (!redirected) return mayBeBound(configuration, port) ? UNKNOWN_PORT : NOT_CAPTURED;
  }
  const { proxyMinor, meshCertificate } = info;
  // A listener of the port's own comes before that of all ports.
  const chains = listeners?.byPort.get(port) ?? listeners?.virtualInbound ?? [];
  const { origin, ...chainSettings } = readChains(port, chains, meshCertificate);
  const configsNamed = listeners !== null && hasSourceMetadata(listeners);
  return {
    ...chainSettings,
    delivery: findDelivery(configuration, port),
    causes:
      clusters === null
        ? []
        : findLoopbackCauses(port, { clusters, proxyMinor, origin, configsNamed }),
    sidecar: origin.kind === 'sidecar' ? origin.sidecar : null,
  };
}

/** Without interception a cluster is that of a listener bound to the port, which may not have been seen. */
function mayBeBound({ info, listeners, clusters }: ProxyConfiguration, port: number): boolean {
  return info.redirection.kind === 'none' && listeners === null && clusters?.has(port) !== false;
}

/** A port without a cluster falls to the catch-all, which keeps the dialled address. */
function findDelivery({ listeners, clusters }: ProxyConfiguration, port: number): InboundDelivery {
  const named = clusters?.get(port);
  if (named !== undefined) return named;
  const isBound = listeners?.byPort.has(port) === true;
  if (clusters === null || isBound) return { kind: 'unknown' };
  // Without any sign of Istio's configuration nothing is known to catch it.
  const catches = clusters.size > 0 || (listeners !== null && listeners.virtualInbound !== null);
  return { kind: catches ? 'catch-all' : 'unknown' };
}

/** What is known beside the delivery itself. */
interface CauseHints {
  readonly clusters: InboundClusters;
  /** The minor of Istio 1 of the proxy; `null` where it is not known. */
  readonly proxyMinor: number | null;
  readonly origin: ChainOrigin;
  /** Whether Istiod names the resources that chains were made from. */
  readonly configsNamed: boolean;
}

/** How many minor releases Istiod may be ahead of its proxies (Istio's support policy). */
const MAX_VERSION_SKEW = 2;

/** Minors of Istiod in which each setting of the whole mesh has this effect. */
const AFFECTED_MINOR_VERSIONS: Readonly<
  Record<Exclude<LoopbackCause, 'sidecar-default-endpoint'>, readonly [number, number]>
> = {
  'istio-before-1.10': [0, 9],
  // PILOT_ENABLE_INBOUND_PASSTHROUGH went with istio#48718, in 1.21.0.
  'inbound-passthrough-disabled': [10, 20],
  // meshConfig.inboundTrafficPolicy came with istio#49035, in 1.22.0.
  'inbound-traffic-policy-localhost': [22, Number.POSITIVE_INFINITY],
};

/** Istiod names the resource of each Sidecar's ingress since 1.24 (istio#52903). */
const SOURCE_METADATA_SINCE = 24;

/**
 * Which settings may have led to the loopback delivery of `port`; empty where it has another. Istiod
 * decides the delivery, and the proxy tells its own version only: Istiod is of the same or up to two
 * minors later. Where Istiod names the Sidecar that a listener was made from, or does not though it
 * would, the cause is exact. Else a Sidecar's `defaultEndpoint` alone gives another port than the
 * cluster's own, and alone leaves other ports with another delivery (its listeners are not merged with
 * those of Services, by default).
 */
export function findLoopbackCauses(port: number, hints: CauseHints): readonly LoopbackCause[] {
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

function listMeshWideCauses(proxyMinor: number | null): readonly LoopbackCause[] {
  return LOOPBACK_CAUSES.filter((cause) => {
    if (cause === 'sidecar-default-endpoint') return false;
    const [since, until] = AFFECTED_MINOR_VERSIONS[cause];
    return proxyMinor === null || (proxyMinor <= until && proxyMinor + MAX_VERSION_SKEW >= since);
  });
}
