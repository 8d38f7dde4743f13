import type {
  EnvoyConnectFailureCount,
  InboundForwardingTarget,
  OutboundTlsConfig,
} from '../../../common/model/evidence.ts';
import type { Address } from '../../../common/model/socket.ts';
import {
  getField,
  getIntegerOrZero,
  getList,
  getNonNegativeInteger,
  getString,
  getTopLevelArray,
} from '../../../common/util/pure/json-fields.ts';
import { parseAddress } from '../../sockets/printed-address.ts';
import { findOriginatingIstioResource } from './listeners.ts';

/**
 * Where Envoy forwards inbound connections, by port. Each entry comes from an Envoy cluster named
 * `inbound|PORT||`.
 */
export type InboundClusters = ReadonlyMap<number, InboundForwardingTarget>;

/**
 * Reads where Envoy forwards each inbound port. `dump` is Envoy's full `/config_dump` or only its
 * `dynamic_active_clusters`; any other JSON gives null. Istio generates the inbound clusters in
 * `buildInboundCluster` (`cluster_builder.go`).
 */
export function readInboundClusters(dump: unknown): InboundClusters | null {
  const clusters = listClusters(dump);
  if (clusters === null) return null;
  const deliveries = new Map<number, InboundForwardingTarget>();
  for (const cluster of clusters) {
    const port = parseInboundPort(getString(cluster, 'name'));
    if (port !== null) deliveries.set(port, readDelivery(cluster));
  }
  return deliveries;
}

/**
 * Extracts the port from an Envoy cluster name such as `inbound|8080||`. Before Istio 1.8, the name
 * also had text after the second and third `|`.
 */
function parseInboundPort(name: string | null): number | null {
  const match = /^inbound\|(\d{1,5})\|[^|]*\|[^|]*$/.exec(name ?? '');
  return match === null ? null : Number(match[1]);
}

function readDelivery(cluster: unknown): InboundForwardingTarget {
  // Envoy may omit the cluster type from the JSON if it has the default value, STATIC.
  const type = getString(cluster, 'type') ?? 'STATIC';
  if (type === 'ORIGINAL_DST') {
    const source = getString(cluster, 'upstream_bind_config', 'source_address', 'address');
    return { kind: 'original-destination', source: parseAddress(source ?? '') };
  }
  const [endpoints] = getList(cluster, 'load_assignment', 'endpoints');
  const [endpoint] = getList(endpoints, 'lb_endpoints');
  if (type !== 'STATIC') return { kind: 'unknown' };
  if (getString(endpoint, 'endpoint', 'address', 'pipe', 'path') !== null) return { kind: 'unix' };
  const target = readSocketAddress(getField(endpoint, 'endpoint', 'address'));
  if (target === null) return { kind: 'unknown' };
  const loopback = target.address.startsWith('127.') || target.address === '::1';
  return { kind: loopback ? 'loopback' : 'fixed-address', ...target };
}

/**
 * Returns the clusters in Envoy's `/config_dump`, whether the dump is complete or limited to
 * clusters.
 */
export function listClusters(dump: unknown): readonly unknown[] | null {
  return (
    getTopLevelArray(dump, 'configs')
      ?.flatMap((config) => [config, ...getList(config, 'dynamic_active_clusters')])
      .map((holder) => getField(holder, 'cluster')) ?? null
  );
}

/**
 * Lists the outbound clusters of this pod's Services on `port`. Unrelated Services can use the same
 * port, so a Service is skipped if the inbound cluster shows that it does not select this pod.
 */
export function listOwnOutboundClusters(clusters: readonly unknown[], port: number): unknown[] {
  // For the ingress rule of a Sidecar resource, Istio can name a host that is not a Service.
  const ownHosts = clusters
    .filter((cluster) => parseInboundPort(getString(cluster, 'name')) === port)
    .flatMap((cluster) => getList(cluster, 'metadata', 'filter_metadata', 'istio', 'services'))
    .flatMap((service) => getString(service, 'host') ?? [])
    .filter((host) => host.includes('.svc.'));
  return clusters.filter(
    (cluster) =>
      getString(cluster, 'name')?.startsWith(`outbound|${port}||`) === true &&
      (ownHosts.length === 0 || ownHosts.includes(readOutboundHost(cluster))),
  );
}

export function readOutboundHost(cluster: unknown): string {
  return getString(cluster, 'name')?.split('|')[3] ?? '';
}

/** The cluster of a headless Service connects to the address that the client chose. */
export function keepsDestination(cluster: unknown): boolean {
  return getString(cluster, 'type') === 'ORIGINAL_DST';
}

/**
 * Determines whether the clusters of the members' headless Services use TLS. If the Services
 * differ, the result is unknown, because a connection could use any of them.
 */
export function readOutboundTls(clusters: readonly unknown[]): OutboundTlsConfig {
  const [mode, ...others] = new Set(clusters.map(readClientTlsMode));
  if (mode === undefined || others.length > 0) return { kind: 'unknown', rule: null };
  return {
    kind: mode === 'DISABLE' ? 'plain' : 'tls',
    rule: findOriginatingIstioResource(clusters.at(-1), 'destination-rule'),
    ...((mode === 'SIMPLE' || mode === 'MUTUAL') && { customTlsMode: mode }),
  };
}

/**
 * Infers the `tls.mode` from which Istio generated a cluster (`cluster_tls.go`). The mesh's client
 * certificate is the secret `default`. If it comes from files, the ALPN value `istio` identifies it.
 */
export function readClientTlsMode(
  cluster: unknown,
): 'DISABLE' | 'ISTIO_MUTUAL' | 'SIMPLE' | 'MUTUAL' | 'unknown' {
  const socket = getField(cluster, 'transport_socket');
  if (socket === undefined) return 'DISABLE';
  const context = getField(socket, 'typed_config', 'common_tls_context');
  if (context === undefined) return 'unknown';
  const [certificate] = [
    ...getList(context, 'tls_certificate_sds_secret_configs'),
    ...getList(context, 'tls_certificates'),
  ];
  if (certificate === undefined) return 'SIMPLE';
  const isFromMesh =
    getString(certificate, 'name') === 'default' ||
    getList(context, 'alpn_protocols').includes('istio');
  return isFromMesh ? 'ISTIO_MUTUAL' : 'MUTUAL';
}

/**
 * The maximum number of destinations (address and port) whose failed connection attempts are read
 * from one Envoy response.
 */
const MAX_FAILURES = 256;

/**
 * Returns Envoy's count of failed connections to each destination on `ports`. Returns null if
 * `clusters` is not a response from `/clusters?format=json`.
 *
 * For a pod of a headless Service, Envoy discards the count about 5 s after the last attempt.
 */
export function readConnectFailures(
  clusters: unknown,
  ports: readonly number[],
): readonly EnvoyConnectFailureCount[] | null {
  const statuses = getTopLevelArray(clusters, 'cluster_statuses');
  if (statuses === null) return null;
  const failures = new Map<string, EnvoyConnectFailureCount>();
  for (const status of statuses) {
    if (!isOutbound(getString(status, 'name'))) continue;
    for (const host of getList(status, 'host_statuses')) {
      const peer = readSocketAddress(getField(host, 'address'));
      if (peer === null || !ports.includes(peer.port)) continue;
      const stat = getList(host, 'stats').find(
        (candidate) => getString(candidate, 'name') === 'cx_connect_fail',
      );
      const key = `${peer.address} ${peer.port}`;
      const count = getIntegerOrZero(stat, 'value');
      if (count === null) return null;
      const failed = count + (failures.get(key)?.failures ?? 0);
      if (failures.has(key) || failures.size < MAX_FAILURES) {
        failures.set(key, { ...peer, failures: failed });
      }
    }
  }
  return [...failures.values()];
}

function isOutbound(cluster: string | null): boolean {
  return cluster !== null && !/^inbound/i.test(cluster);
}

/**
 * Parses an `envoy.config.core.v3.Address`. Returns null unless it is an IP address with a port.
 */
function readSocketAddress(
  address: unknown,
): { readonly address: Address; readonly port: number } | null {
  const host = parseAddress(getString(address, 'socket_address', 'address') ?? '');
  const port = getNonNegativeInteger(address, 'socket_address', 'port_value');
  return host === null || port === null || port > 65_535 ? null : { address: host, port };
}
