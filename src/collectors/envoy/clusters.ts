import type { ConnectFailures, InboundDelivery, OutboundTransport } from '../../model/evidence.ts';
import type { Address } from '../../model/socket.ts';
import { parseAddress } from '../../sockets/printed-address.ts';
import { getCount, getField, getList, getRootList, getString } from '../json-fields.ts';
import { findSourceResource } from './listeners.ts';

/** How the proxy delivers each port that an `inbound|PORT||` cluster names. */
export type InboundClusters = ReadonlyMap<number, InboundDelivery>;

/**
 * Reads `/config_dump?resource=dynamic_active_clusters`, or a whole `/config_dump`; `null` where the
 * JSON is neither. Shapes after Istio's `cluster_builder.go`, `buildInboundCluster`.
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

/** Istio before 1.8 filled the two last parts of the name. */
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

/** Of a dump of these alone, or of a whole one. */
function listClusters(dump: unknown): readonly unknown[] | null {
  return (
    getRootList(dump, 'configs')
      ?.flatMap((config) => [config, ...getList(config, 'dynamic_active_clusters')])
      .map((holder) => getField(holder, 'cluster')) ?? null
  );
}

/** What the proxy sends to each port of the other members, by port. */
export type OutboundTransports = ReadonlyMap<number, OutboundTransport>;

/**
 * Reads the clusters of headless services (ORIGINAL_DST, `outbound|PORT||HOST`) out of the same dump as
 * the inbound ones. Other ensembles have clusters of the same ports: the members' own service is the one that the inbound
 * cluster names (`metadata.filter_metadata.istio.services`), or any where it names none. `null` where the JSON is no dump.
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
    // Two services that disagree: which of them a connection takes is not known.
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

/** Entries kept of the failures: one per peer and port, and then some. */
const MAX_FAILURES = 256;

/**
 * Failed connects per host from `/clusters?format=json`, of outbound clusters and hosts of `ports`;
 * `null` where the JSON is something else. A headless service's hosts are the peers that were dialled
 * (an ORIGINAL_DST cluster), and are forgotten about 5 s after their last use; those of a port that
 * no Service names are in `PassthroughCluster`.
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
      // Zero, as any default, may be left out.
      const failed = (getCount(stat, 'value') ?? 0) + (failures.get(key)?.failures ?? 0);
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

/** An `envoy.config.core.v3.Address` of a TCP endpoint; `null` where it is something else. */
function readSocketAddress(
  address: unknown,
): { readonly address: Address; readonly port: number } | null {
  const host = parseAddress(getString(address, 'socket_address', 'address') ?? '');
  const port = getCount(address, 'socket_address', 'port_value');
  return host === null || port === null || port > 65_535 ? null : { address: host, port };
}
