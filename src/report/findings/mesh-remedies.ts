import { formatSentence } from '../format.ts';

/**
 * How ports are taken out of the mesh, as a clause. The annotations are lists that may hold other ports: the probe's own, for
 * one.
 */
export function adviseExcludingPorts(ports: readonly number[]): string {
  return `take the ports between members out of the mesh on all members, in both directions: add ${ports.join(',')} to the pods' annotations traffic.sidecar.istio.io/excludeInboundPorts and traffic.sidecar.istio.io/excludeOutboundPorts, beside the ports that these hold already`;
}

/** How a pod gets the sidecar that the others have, without a restart of theirs. */
export function adviseAddingSidecar(pod: string): string {
  return `Delete ${pod}: it gets a sidecar when it is made again, if its namespace has the label istio-injection=enabled or istio.io/rev. Restart no other member before that.`;
}

/** The first minor of Istio 1 whose proxy (Envoy 1.34) knows `backoff_options`. */
const KNOWS_BACKOFF = 26;

/** How elections become as quick as without a mesh, for the proxy's version; `null` where it is not known. */
export function adviseFasterElections(
  ports: readonly number[],
  istioVersion: string | null,
): string {
  const minor = /^1\.(\d+)/.exec(istioVersion ?? '')?.[1] ?? KNOWS_BACKOFF;
  return Number(minor) < KNOWS_BACKOFF
    ? `${formatSentence(adviseExcludingPorts(ports))} They are then in plain text. Where mutual TLS is STRICT, let them take plain text before that, or the roll-out stops at its first pod.`
    : `Let the proxies try again until the leader listens (Istio 1.${KNOWS_BACKOFF} and later), at the price of one short election: kubectl apply this in the members' namespace. ${JSON.stringify(buildConnectRetryFilter(ports))}`;
}

/** The StatefulSet for whose pods a filter is made. */
export interface FilterTarget {
  readonly name: string;
  readonly namespace: string | null;
  readonly labels: Readonly<Record<string, string>> | null;
}

/**
 * The EnvoyFilter by which proxies hold a connection to these ports and try again for about 5 s where nobody listens yet. Both
 * settings are needed: without a pause all attempts are over within 20 ms. Without a set it is for the whole namespace, where
 * it changes only ports of these numbers.
 */
export function buildConnectRetryFilter(
  ports: readonly number[],
  { name, namespace, labels }: FilterTarget = { name: 'members', namespace: null, labels: null },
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
