import type { EnvoyPortConfig } from '../../../common/model/evidence.ts';
import {
  getField,
  getList,
  getNonNegativeInteger,
  getString,
} from '../../../common/util/pure/json-fields.ts';
import {
  isEvaluatedRbacFilter,
  listSubjectAltNameMatchers,
  readTrustDomain,
  terminatesTls,
} from './authorization.ts';
import { keepsDestination, readClientTlsMode } from './clusters.ts';
import type { EnvoyInfo } from './info.ts';
import { isHttpChain, listPeerChains } from './listeners.ts';
import { readTargetCluster } from './outbound-listeners.ts';
import type { PathSide, PortPath } from './path.ts';

/** The filters that Istio adds by itself and that never reject a connection. */
const PASSIVE_FILTERS = new Set([
  'istio.metadata_exchange',
  'istio.stats',
  'istio.stackdriver',
  'istio_authn',
  'envoy.filters.listener.original_dst',
  'envoy.filters.listener.original_src',
  'envoy.filters.listener.tls_inspector',
  'envoy.filters.listener.http_inspector',
]);

/** Lower limits can work too, but that depends on the network and on the server's traffic. */
const MIN_CONNECT_TIMEOUT_SECONDS = 1;
const MIN_IDLE_TIMEOUT_SECONDS = 60;
const MIN_CONNECTION_LIMIT = 100;

/** The known fields of an Envoy message. A field is harmless always, or if it passes a test. */
type KnownFields = Readonly<Record<string, true | ((value: unknown) => boolean)>>;

const CHAIN_MATCH_FIELDS: KnownFields = {
  destination_port: true,
  transport_protocol: true,
  application_protocols: true,
};

const TCP_PROXY_FIELDS: KnownFields = {
  '@type': true,
  stat_prefix: true,
  cluster: true,
  access_log: true,
  access_log_options: true,
  hash_policy: true,
  max_connect_attempts: true,
  backoff_options: true,
  // The value 0 disables the timeout.
  idle_timeout: (value) => value === '0s' || parseSeconds(value) >= MIN_IDLE_TIMEOUT_SECONDS,
};

const CLUSTER_FIELDS: KnownFields = {
  '@type': true,
  name: true,
  alt_stat_name: true,
  metadata: true,
  type: true,
  load_assignment: true,
  lb_policy: true,
  common_lb_config: true,
  cleanup_interval: true,
  outlier_detection: true,
  upstream_bind_config: true,
  upstream_connection_options: true,
  per_connection_buffer_limit_bytes: true,
  typed_extension_protocol_options: true,
  transport_socket: true,
  connect_timeout: (value) => parseSeconds(value) >= MIN_CONNECT_TIMEOUT_SECONDS,
  filters: (value) => getList(value).every(isPassiveFilter),
  circuit_breakers: (value) =>
    getList(value, 'thresholds').every(
      (limits) =>
        (getNonNegativeInteger(limits, 'max_connections') ?? MIN_CONNECTION_LIMIT) >=
        MIN_CONNECTION_LIMIT,
    ),
};

/**
 * Returns true if the configuration shows that a TCP connection from one member reaches the same
 * port of the member that it addresses. Any unknown filter or setting makes the result false.
 */
export function isPathComplete(path: PortPath, config: EnvoyPortConfig, info: EnvoyInfo): boolean {
  return (
    config.sending.kind !== 'unknown' &&
    config.denial === undefined &&
    isOutboundComplete(path, config, info) &&
    isInboundComplete(path, config, info)
  );
}

function isOutboundComplete(
  { port, outbound, inbound }: PortPath,
  { sending }: EnvoyPortConfig,
  info: EnvoyInfo,
): boolean {
  if (outbound === null) return true;
  const trustDomain = inbound?.chains.map(readTrustDomain).find((domain) => domain !== null);
  const identity = `spiffe://${trustDomain}/ns/${info.namespace}/sa/${info.serviceAccount}`;
  const isUsable = (cluster: unknown): boolean =>
    keepsDestination(cluster) &&
    (sending.kind === 'tls'
      ? readClientTlsMode(cluster) === 'ISTIO_MUTUAL' && acceptsServer(cluster, identity)
      : readClientTlsMode(cluster) === 'DISABLE');
  return (
    !outbound.chains.some(terminatesTls) &&
    outbound.clusters.every(isUsable) &&
    forwardsUnchanged(outbound, port, isPassiveFilter)
  );
}

function isInboundComplete(
  { port, inbound }: PortPath,
  { sending, mtls, delivery }: EnvoyPortConfig,
  { podAddresses }: EnvoyInfo,
): boolean {
  const sendsTls = sending.kind === 'tls';
  if (inbound === null) return !sendsTls;
  const isAccepted = mtls === 'permissive' || mtls === (sendsTls ? 'strict' : 'disable');
  // Whether the server listens on loopback is not a matter of the proxy's configuration. The
  // finding `mesh-loopback-delivery` compares the two.
  const isDelivered =
    'port' in delivery
      ? delivery.port === port &&
        (delivery.kind === 'loopback' || podAddresses.includes(delivery.address))
      : delivery.kind === 'original-destination' || delivery.kind === 'catch-all';
  const chains = listPeerChains(port, inbound.chains).filter(
    (chain) => terminatesTls(chain) === sendsTls,
  );
  return (
    isAccepted &&
    isDelivered &&
    inbound.clusters.every((cluster) => readClientTlsMode(cluster) === 'DISABLE') &&
    forwardsUnchanged(
      { ...inbound, chains },
      port,
      (filter) => isPassiveFilter(filter) || isEvaluatedRbacFilter(filter),
    )
  );
}

/** Returns true if every TCP chain leads to one of the side's clusters, with known settings only. */
function forwardsUnchanged(
  { listenerFilters, chains, clusters }: PathSide,
  port: number,
  isKnownFilter: (filter: unknown) => boolean,
): boolean {
  const tcpChains = chains.filter((chain) => !isHttpChain(chain));
  const clusterFields: KnownFields = {
    ...CLUSTER_FIELDS,
    original_dst_lb_config: (value) =>
      hasOnlyKnownFields(value, { upstream_port_override: (override) => override === port }),
  };
  const isKnownChain = (chain: unknown): boolean => {
    const filters = getList(chain, 'filters');
    return (
      hasOnlyKnownFields(getField(chain, 'filter_chain_match'), CHAIN_MATCH_FIELDS) &&
      filters.slice(0, -1).every(isKnownFilter) &&
      getString(filters.at(-1), 'name') === 'envoy.filters.network.tcp_proxy' &&
      hasOnlyKnownFields(getField(filters.at(-1), 'typed_config'), TCP_PROXY_FIELDS) &&
      clusters.some((cluster) => getString(cluster, 'name') === readTargetCluster(chain))
    );
  };
  return (
    tcpChains.length > 0 &&
    tcpChains.every(isKnownChain) &&
    listenerFilters.every(isPassiveFilter) &&
    clusters.every((cluster) => hasOnlyKnownFields(cluster, clusterFields))
  );
}

/** Returns true if the cluster accepts a server certificate with the members' SPIFFE identity. */
function acceptsServer(cluster: unknown, identity: string): boolean {
  const matchers = listSubjectAltNameMatchers(cluster);
  return matchers.length === 0 || matchers.some((one) => getString(one, 'exact') === identity);
}

function isPassiveFilter(filter: unknown): boolean {
  return PASSIVE_FILTERS.has(getString(filter, 'name') ?? '');
}

function hasOnlyKnownFields(message: unknown, known: KnownFields): boolean {
  return Object.entries(message ?? {}).every(([name, value]) => {
    const test = Object.hasOwn(known, name) ? known[name] : undefined;
    return test === true || test?.(value) === true;
  });
}

/** Parses a protobuf duration such as `0.100s`. Any other value gives NaN. */
function parseSeconds(duration: unknown): number {
  return typeof duration === 'string' ? Number(/^([\d.]+)s$/.exec(duration)?.[1]) : Number.NaN;
}
