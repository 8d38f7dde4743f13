import type { ConnectFailures, InboundDelivery, OutboundTransport } from '../../model/evidence.ts';
import type { Address } from '../../model/socket.ts';
import { parseAddress } from '../../sockets/printed-address.ts';
import {
  getField,
  getList,
  getNonNegativeInteger,
  getRootList,
  getString,
} from '../json-fields.ts';
import { findSourceResource } from './listeners.ts';

/**
 * Maps each inbound port to the destination to which Envoy forwards its connections, as configured
 * in the Envoy cluster `inbound|PORT||`.
 */
export type InboundClusters = ReadonlyMap<number, InboundDelivery>;

/**
 * Parses a full `/config_dump` or its `dynamic_active_clusters`. Returns null for any other JSON.
 * Istio generates these clusters in `buildInboundCluster` (`cluster_builder.go`).
 */
export function readInboundClusters(dump: unknown): InboundClusters | null {
  const clusters = listClusters(dump);
  if (clusters === null) return null;
  const deliveries = new Map<number, InboundDelivery>();
  for (const cluster of clusters) {
    const port = parseInboundPort(getString(cluster, 'name'));
    if (port !== null) deliveries.set(port, readDelivery(cluster));
  }
  return deliveries;
}

/**
 * Extracts the port from an Envoy cluster name such as `inbound|8080||`. The last two parts may
 * contain text, because Istio filled them in before 1.8.
 */
function parseInboundPort(name: string | null): number | null {
  const match = /^inbound\|(\d{1,5})\|[^|]*\|[^|]*$/.exec(name ?? '');
  return match === null ? null : Number(match[1]);
}

function readDelivery(cluster: unknown): InboundDelivery {
  // The default of the enumeration is STATIC, and protobuf's JSON may leave defaults out.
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

/** Accepts both a full configuration dump and a dump of the clusters alone. */
function listClusters(dump: unknown): readonly unknown[] | null {
  return (
    getRootList(dump, 'configs')
      ?.flatMap((config) => [config, ...getList(config, 'dynamic_active_clusters')])
      .map((holder) => getField(holder, 'cluster')) ?? null
  );
}

/** How the proxy sends traffic to the other members, by port. */
export type OutboundTransports = ReadonlyMap<number, OutboundTransport>;

/**
 * Parses the outbound clusters of headless Services, which have the type ORIGINAL_DST. Other
 * ensembles can use the same ports, so only the Services in the inbound cluster's metadata count,
 * if it lists any. Returns null if the JSON is not a configuration dump.
 */
export function readOutboundTransports(dump: unknown): OutboundTransports | null {
  const clusters = listClusters(dump);
  if (clusters === null) return null;
  const hosts = new Map<number, ReadonlySet<string>>();
  const sending = new Map<number, OutboundTransport>();
  for (const cluster of clusters) {
    const port = parseInboundPort(getString(cluster, 'name'));
    if (port !== null) hosts.set(port, readServiceHosts(cluster));
  }
  for (const cluster of clusters) {
    const [, text, host = ''] =
      /^outbound\|(\d{1,5})\|\|(.+)$/.exec(getString(cluster, 'name') ?? '') ?? [];
    const port = Number(text);
    const own = hosts.get(port);
    if (text === undefined || getString(cluster, 'type') !== 'ORIGINAL_DST') continue;
    if (own !== undefined && own.size > 0 && !own.has(host)) continue;
    const kind = getField(cluster, 'transport_socket') === undefined ? 'plain' : 'tls';
    const before = sending.get(port);
    // If two Services disagree, the probe cannot know which one a connection uses.
    sending.set(
      port,
      before !== undefined && before.kind !== kind
        ? { kind: 'unknown', rule: null }
        : { kind, rule: findSourceResource(cluster, 'destination-rule') },
    );
  }
  return sending;
}

function readServiceHosts(cluster: unknown): ReadonlySet<string> {
  const services = getList(cluster, 'metadata', 'filter_metadata', 'istio', 'services');
  return new Set(services.flatMap((service) => getString(service, 'host') ?? []));
}

/** The maximum number of address and port pairs to keep. */
const MAX_FAILURES = 256;

/**
 * Parses the failed outbound connection attempts on `ports` from `/clusters?format=json`. Returns
 * null for any other JSON. Envoy lists a peer of a headless Service for about 5 s after it was last
 * dialed. Ports that no Service declares appear in `PassthroughCluster`.
 */
export function readConnectFailures(
  clusters: unknown,
  ports: readonly number[],
): readonly ConnectFailures[] | null {
  const statuses = getRootList(clusters, 'cluster_statuses');
  if (statuses === null) return null;
  const failures = new Map<string, ConnectFailures>();
  for (const status of statuses) {
    if (!isOutbound(getString(status, 'name'))) continue;
    for (const host of getList(status, 'host_statuses')) {
      const peer = readSocketAddress(getField(host, 'address'));
      if (peer === null || !ports.includes(peer.port)) continue;
      const stat = getList(host, 'stats').find(
        (candidate) => getString(candidate, 'name') === 'cx_connect_fail',
      );
      const key = `${peer.address} ${peer.port}`;
      // Protobuf's JSON omits a zero value.
      const failed =
        (getNonNegativeInteger(stat, 'value') ?? 0) + (failures.get(key)?.failures ?? 0);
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
