import type { EnvoyOptions } from '../../harness/mesh.ts';
import { PORTS } from '../zookeeper/zookeeper.ts';
import { buildClientTls, buildServerTls, type Identity, isMutual } from './envoy-tls.ts';

/** The members' headless Service. It lists every port that the servers listen on. */
const SERVICE = 'zk-headless.lab.svc.cluster.local';
const LISTENER = { '@type': 'type.googleapis.com/envoy.config.listener.v3.Listener' };

/**
 * Builds the listeners that Istio's `listener_builder.go`, `listener.go` and `listener_inbound.go`
 * generate for these ports.
 */
export function buildListeners(
  options: EnvoyOptions,
  identity: Identity,
  peers: readonly string[],
): readonly unknown[] {
  const chain = (cluster: string): object => buildChain(cluster, options);
  return [
    {
      ...LISTENER,
      name: 'virtualOutbound',
      traffic_direction: 'OUTBOUND',
      address: buildAddress('0.0.0.0', 15_001),
      use_original_dst: true,
      filter_chains: [chain('PassthroughCluster')],
    },
    // For a headless Service, Istio generates listeners for each pod except the local one.
    ...peers.flatMap((peer) =>
      Object.values(PORTS).map((port) => ({
        ...LISTENER,
        name: `${peer}_${port}`,
        traffic_direction: 'OUTBOUND',
        address: buildAddress(peer, port),
        bind_to_port: false,
        filter_chains: [chain(`outbound|${port}||${SERVICE}`)],
      })),
    ),
    buildVirtualInbound(options, identity),
  ];
}

/**
 * Builds the inbound listener. Envoy chooses a per-port or catch-all chain by port, TLS and ALPN.
 */
function buildVirtualInbound(options: EnvoyOptions, identity: Identity): object {
  const { mtls } = options;
  const ports = Object.values(PORTS);
  const toPort = (port: number): object[] => {
    const match = { destination_port: port };
    const chain = { name: `0.0.0.0_${port}`, ...buildChain(`inbound|${port}||`, options) };
    return matchTransport(isMutual(port, mtls), match, chain, identity);
  };
  const rest = { name: 'virtualInbound', ...buildChain('InboundPassthroughCluster', options) };
  return {
    ...LISTENER,
    name: 'virtualInbound',
    traffic_direction: 'INBOUND',
    address: buildAddress('0.0.0.0', 15_006),
    listener_filters: [
      buildListenerFilter('original_dst', 'OriginalDst'),
      {
        ...buildListenerFilter('tls_inspector', 'TlsInspector'),
        // Istiod inspects only ports whose chains ask for TLS.
        filter_disabled: matchAnyPort(ports.filter((port) => !isMutual(port, mtls))),
      },
    ],
    filter_chains: [
      {
        name: 'virtualInbound-blackhole',
        filter_chain_match: { destination_port: 15_006 },
        ...buildChain('BlackHoleCluster', options),
      },
      ...matchTransport(mtls === 'strict', {}, rest, identity),
      ...ports.flatMap(toPort),
    ],
  };
}

function matchTransport(
  mutual: boolean,
  match: object,
  chain: object,
  identity: Identity,
): object[] {
  return mutual
    ? [
        {
          ...chain,
          filter_chain_match: { ...match, transport_protocol: 'tls' },
          ...buildServerTls(identity),
        },
      ]
    : [{ ...chain, filter_chain_match: { ...match, transport_protocol: 'raw_buffer' } }];
}

function matchAnyPort(ports: readonly number[]): object {
  const rules = ports.map((port) => ({
    destination_port_range: { start: port, end: port + 1 },
  }));
  return {
    or_match: { rules: [...rules, { destination_port_range: { start: 15_006, end: 15_007 } }] },
  };
}

function buildListenerFilter(name: string, message: string): object {
  const type = `type.googleapis.com/envoy.extensions.filters.listener.${name}.v3.${message}`;
  return { name: `envoy.filters.listener.${name}`, typed_config: { '@type': type } };
}

function buildChain(cluster: string, { idleTimeoutS }: EnvoyOptions): object {
  return { filters: [buildTcpProxy(cluster, idleTimeoutS)] };
}

function buildTcpProxy(cluster: string, idleTimeoutS: number): object {
  return {
    name: 'envoy.filters.network.tcp_proxy',
    typed_config: {
      '@type': 'type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy',
      stat_prefix: cluster,
      cluster,
      idle_timeout: `${idleTimeoutS}s`,
    },
  };
}

/** Builds the clusters that Istio's `cluster_builder.go` generates for these ports. */
export function buildClusters(
  { delivery, mtls }: EnvoyOptions,
  identity: Identity,
): readonly unknown[] {
  const ports = Object.values(PORTS);
  const deliver = delivery === 'passthrough' ? () => FROM_127_0_0_6 : toLoopback;
  const clusters = [
    { name: 'BlackHoleCluster', type: 'STATIC' },
    { name: 'PassthroughCluster', ...ORIGINAL_DESTINATION },
    // For a headless Service, Envoy connects to the address that the application dialed.
    ...ports.map((port) => ({
      name: `outbound|${port}||${SERVICE}`,
      ...ORIGINAL_DESTINATION,
      ...(isMutual(port, mtls) ? buildClientTls(identity) : {}),
    })),
    ...ports.map((port) => ({ name: `inbound|${port}||`, ...deliver(port) })),
    { name: 'InboundPassthroughCluster', ...FROM_127_0_0_6 },
  ];
  return clusters.map((cluster) => ({
    '@type': 'type.googleapis.com/envoy.config.cluster.v3.Cluster',
    connect_timeout: '10s',
    ...cluster,
  }));
}

const ORIGINAL_DESTINATION = {
  type: 'ORIGINAL_DST',
  lb_policy: 'CLUSTER_PROVIDED',
  // Istio lifts Envoy's limit of 1,024 connections for each cluster.
  circuit_breakers: {
    thresholds: [{ max_connections: 2 ** 32 - 1, max_pending_requests: 2 ** 32 - 1 }],
  },
};
const FROM_127_0_0_6 = {
  ...ORIGINAL_DESTINATION,
  upstream_bind_config: { source_address: { address: '127.0.0.6', port_value: 0 } },
};

function toLoopback(port: number): object {
  const endpoint = { address: buildAddress('127.0.0.1', port) };
  return {
    type: 'STATIC',
    load_assignment: {
      cluster_name: `inbound|${port}||`,
      endpoints: [{ lb_endpoints: [{ endpoint }] }],
    },
  };
}

/** Builds a socket address in the format of Envoy's API. */
export function buildAddress(host: string, port: number, more: object = {}): object {
  return { socket_address: { address: host, port_value: port, ...more } };
}
