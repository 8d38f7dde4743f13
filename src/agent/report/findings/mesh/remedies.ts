import { AMBIENT_TUNNEL_PORT } from '../../../../common/problems/mesh-advice.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { formatPeerPorts, formatSentence } from '../../format.ts';

/**
 * Returns advice on excluding ports from Istio with pod annotations. It tells the user to keep the
 * existing entries, because they may include quorum-probe's own port.
 */
export function adviseExcludingPorts(ports: readonly number[]): string {
  return `exclude the peer ports from the mesh on all members and in both directions: add ${ports.join(',')} to the pods' annotations traffic.sidecar.istio.io/excludeInboundPorts and traffic.sidecar.istio.io/excludeOutboundPorts, and keep the ports that they already list`;
}

/** Names the ports on which a NetworkPolicy sees the traffic between the members. */
export function formatFilteredPorts(evaluation: Evaluation): string {
  return evaluation.sockets.mesh.kind === 'istio-ambient'
    ? `tunnel port ${AMBIENT_TUNNEL_PORT}, which carries the peer traffic in Istio's ambient mode`
    : formatPeerPorts(evaluation);
}

/** Explains how to give one pod a mesh sidecar without restarting the other members. */
export function adviseAddingMeshProxy(pod: string): string {
  return `Delete ${pod}. Its replacement gets an Istio sidecar if the namespace has the label istio-injection=enabled or istio.io/rev. Do not restart any other member until then.`;
}

/**
 * Istio 1.26 (Envoy 1.34) is the first release that can wait between TCP connection retries
 * (`backoff_options`).
 */
const MIN_ISTIO_MINOR_WITH_BACKOFF = 26;

/**
 * Explains how to speed up elections in a mesh. An unknown Istio version is assumed to be recent.
 */
export function adviseFasterElections(
  ports: readonly number[],
  istioVersion: string | null,
): string {
  const minor = /^1\.(\d+)/.exec(istioVersion ?? '')?.[1] ?? MIN_ISTIO_MINOR_WITH_BACKOFF;
  return Number(minor) < MIN_ISTIO_MINOR_WITH_BACKOFF
    ? `${formatSentence(adviseExcludingPorts(ports))} Their traffic is then unencrypted. If mutual TLS is STRICT, allow plain text on these ports first, or the rollout stops at its first pod.`
    : `Make the proxies retry until the leader listens (Istio 1.${MIN_ISTIO_MINOR_WITH_BACKOFF} and later). The change causes one short election. Apply this EnvoyFilter in the members' namespace: ${JSON.stringify(buildConnectRetryEnvoyFilter(ports))}`;
}

/** The StatefulSet whose pods an EnvoyFilter selects. */
interface EnvoyFilterTarget {
  readonly name: string;
  readonly namespace: string | null;
  readonly labels: Readonly<Record<string, string>> | null;
}

/**
 * Builds an EnvoyFilter that makes the proxies retry refused inbound connections for about 5 s. The
 * backoff is required, because all attempts would otherwise be over within 20 ms. Without a target,
 * the filter applies to these port numbers in the whole namespace.
 */
export function buildConnectRetryEnvoyFilter(
  ports: readonly number[],
  { name, namespace, labels }: EnvoyFilterTarget = {
    name: 'members',
    namespace: null,
    labels: null,
  },
): object {
  const tcpProxy = 'type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy';
  return {
    apiVersion: 'networking.istio.io/v1alpha3',
    kind: 'EnvoyFilter',
    metadata: { name: `${name}-quick-elections`, ...(namespace === null ? {} : { namespace }) },
    spec: {
      ...(labels === null ? {} : { workloadSelector: { labels } }),
      configPatches: ports.map((destinationPort) => ({
        applyTo: 'NETWORK_FILTER',
        match: {
          context: 'SIDECAR_INBOUND',
          listener: {
            filterChain: { destinationPort, filter: { name: 'envoy.filters.network.tcp_proxy' } },
          },
        },
        patch: {
          operation: 'MERGE',
          value: {
            typed_config: {
              '@type': tcpProxy,
              max_connect_attempts: 50,
              backoff_options: { base_interval: '0.1s', max_interval: '0.2s' },
            },
          },
        },
      })),
    },
  };
}
