import type { ConnectFailures, EnvoySending, InboundDelivery } from '../../model/evidence.ts';
import type { Address } from '../../model/socket.ts';
import { parseAddress } from '../../sockets/printed-address.ts';
import { countField, field, listField, onlyList, textField } from '../json-fields.ts';
import { madeFrom } from './listeners.ts';

/** How the proxy delivers each port that an `inbound|PORT||` cluster names. */
export type InboundClusters = ReadonlyMap<number, InboundDelivery>;

/**
 * Reads `/config_dump?resource=dynamic_active_clusters`, or a whole `/config_dump`; `null` where the
 * JSON is neither. Shapes after Istio's `cluster_builder.go`, `buildInboundCluster`.
 */
export function readInboundClusters(dump: unknown): InboundClusters | null {
  const clusters = clustersIn(dump);
  if (clusters === null) return null;
  const deliveries = new Map<number, InboundDelivery>();
  for (const cluster of clusters) {
    const port = inboundPort(textField(cluster, 'name'));
    if (port !== null) deliveries.set(port, deliveryOf(cluster));
  }
  return deliveries;
}

/** Istio before 1.8 filled the two last parts of the name. */
function inboundPort(name: string | null): number | null {
  const match = /^inbound\|(\d{1,5})\|[^|]*\|[^|]*$/.exec(name ?? '');
  return match === null ? null : Number(match[1]);
}

function deliveryOf(cluster: unknown): InboundDelivery {
  // The default of the enumeration is STATIC, and protobuf's JSON may leave defaults out.
  const type = textField(cluster, 'type') ?? 'STATIC';
  if (type === 'ORIGINAL_DST') {
    const source = textField(cluster, 'upstream_bind_config', 'source_address', 'address');
    return { kind: 'original-destination', source: parseAddress(source ?? '') };
  }
  const [endpoints] = listField(cluster, 'load_assignment', 'endpoints');
  const [endpoint] = listField(endpoints, 'lb_endpoints');
  if (type !== 'STATIC') return { kind: 'unknown' };
  if (textField(endpoint, 'endpoint', 'address', 'pipe', 'path') !== null) return { kind: 'unix' };
  const target = readSocketAddress(field(endpoint, 'endpoint', 'address'));
  if (target === null) return { kind: 'unknown' };
  const loopback = target.address.startsWith('127.') || target.address === '::1';
  return { kind: loopback ? 'loopback' : 'fixed-address', ...target };
}

/** Of a dump of these alone, or of a whole one. */
function clustersIn(dump: unknown): readonly unknown[] | null {
  return (
    onlyList(dump, 'configs')
      ?.flatMap((config) => [config, ...listField(config, 'dynamic_active_clusters')])
      .map((holder) => field(holder, 'cluster')) ?? null
  );
}

/** What the proxy sends to each port of the other members, by port. */
export type OutboundSending = ReadonlyMap<number, EnvoySending>;

/**
 * Reads the clusters of headless services (ORIGINAL_DST, `outbound|PORT||HOST`) out of the same dump as
 * the inbound ones. Other ensembles have clusters of the same ports: the members' own service is the one that the inbound
 * cluster names (`metadata.filter_metadata.istio.services`), or any where it names none. `null` where the JSON is no dump.
 */
export function readOutboundSending(dump: unknown): OutboundSending | null {
  const clusters = clustersIn(dump);
  if (clusters === null) return null;
  const hosts = new Map<number, ReadonlySet<string>>();
  const sending = new Map<number, EnvoySending>();
  for (const cluster of clusters) {
    const port = inboundPort(textField(cluster, 'name'));
    if (port !== null) hosts.set(port, hostsOf(cluster));
  }
  for (const cluster of clusters) {
    const [, text, host = ''] =
      /^outbound\|(\d{1,5})\|\|(.+)$/.exec(textField(cluster, 'name') ?? '') ?? [];
    const port = Number(text);
    const own = hosts.get(port);
    if (text === undefined || textField(cluster, 'type') !== 'ORIGINAL_DST') continue;
    if (own !== undefined && own.size > 0 && !own.has(host)) continue;
    const kind = field(cluster, 'transport_socket') === undefined ? 'plain' : 'tls';
    const before = sending.get(port);
    // Two services that disagree: which of them a connection takes is not known.
    sending.set(
      port,
      before !== undefined && before.kind !== kind
        ? { kind: 'unknown', rule: null }
        : { kind, rule: madeFrom(cluster, 'destination-rule') },
    );
  }
  return sending;
}

function hostsOf(cluster: unknown): ReadonlySet<string> {
  const services = listField(cluster, 'metadata', 'filter_metadata', 'istio', 'services');
  return new Set(services.flatMap((service) => textField(service, 'host') ?? []));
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
  const statuses = onlyList(clusters, 'cluster_statuses');
  if (statuses === null) return null;
  const failures = new Map<string, ConnectFailures>();
  for (const status of statuses) {
    if (!isOutbound(textField(status, 'name'))) continue;
    for (const host of listField(status, 'host_statuses')) {
      const peer = readSocketAddress(field(host, 'address'));
      if (peer === null || !ports.includes(peer.port)) continue;
      const stat = listField(host, 'stats').find(
        (candidate) => textField(candidate, 'name') === 'cx_connect_fail',
      );
      const key = `${peer.address} ${peer.port}`;
      // Zero, as any default, may be left out.
      const failed = (countField(stat, 'value') ?? 0) + (failures.get(key)?.failures ?? 0);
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
  const host = parseAddress(textField(address, 'socket_address', 'address') ?? '');
  const port = countField(address, 'socket_address', 'port_value');
  return host === null || port === null || port > 65_535 ? null : { address: host, port };
}
