import { parseBoundedJson } from '../../../common/io/bounded.ts';
import {
  type HttpGetOptions,
  type HttpGetResult,
  sendHttpGetWithLimits,
} from '../../../common/io/bounded-get.ts';
import type {
  EnvoyAdminRequestName,
  EnvoyConnectFailureCount,
  EnvoyResponse,
} from '../../../common/model/evidence.ts';
import type { Address } from '../../../common/model/socket.ts';
import { listClusters, readConnectFailures, readInboundClusters } from './clusters.ts';
import { parseEnvoyServerInfo } from './info.ts';
import { readInboundListeners, WILDCARD_ADDRESSES } from './listeners.ts';
import { describeEnvoyPort } from './ports.ts';

/**
 * The addresses at which Envoy's admin API is tried. Istio binds it to 127.0.0.1, or to `::1` in
 * IPv6-only pods, without authentication (see Istio's `envoy_bootstrap.json`).
 */
const LOOPBACK_HOSTS = ['127.0.0.1', '::1'] as const;
export const ENVOY_ADMIN_PORT = 15_000;

type GetLimits = Pick<HttpGetOptions, 'timeoutMs' | 'maxBytes'>;

export interface EnvoyAdminQueryOptions {
  readonly watchedPorts: readonly number[];
  /**
   * The ports on which members connect to each other. The query reads Envoy's counts of failed
   * outbound connections for these ports. Defaults to `watchedPorts`.
   */
  readonly peerPorts?: readonly number[];
  /**
   * The other members' addresses, if they are known. Only their outbound listeners are then
   * requested, instead of those of all pods that use the peer ports.
   */
  readonly peerAddresses?: readonly Address[];
  /**
   * The total timeout for the sequence of requests to Envoy's admin API. Each request except the
   * last gets half of the remaining time, so that one slow request cannot starve the others.
   */
  readonly timeoutMs: number;
  /** The size limit for one admin API response. A larger response is discarded. */
  readonly maxBytes: number;
  /** The admin interface's loopback address. By default both address families are tried. */
  readonly host?: string | null;
  /** The port of Envoy's admin API. Defaults to `ENVOY_ADMIN_PORT`. */
  readonly port?: number;
  /**
   * Sends a GET request for an admin API path. By default, the request goes to `host` and `port`
   * over HTTP.
   */
  readonly get?: (path: string, limits: GetLimits) => Promise<HttpGetResult>;
  /** The admin API requests to skip, because their previous response exceeded `maxBytes`. */
  readonly skip?: readonly EnvoyAdminRequestName[];
}

/**
 * Reads the configuration and connection statistics of the pod's Envoy proxy from its admin API.
 * The whole query fails if `/server_info` fails. If a later request fails, the result is partial
 * and lists that request in `missing`.
 */
export async function queryEnvoy(query: EnvoyAdminQueryOptions): Promise<EnvoyResponse> {
  const endMs = performance.now() + query.timeoutMs;
  const leftMs = (): number => endMs - performance.now();
  // `/server_info` is requested first because it says which ports are redirected to the proxy. The
  // listeners and clusters cannot be interpreted without that information.
  const first = await getFromLoopback(query, SERVER_INFO_PATH, () => leftMs() / 2);
  if (first.kind !== 'json')
    return { kind: 'failed', reason: `${SERVER_INFO_PATH}: ${first.reason}` };
  const info = parseEnvoyServerInfo(first.value);
  if (info === null)
    return {
      kind: 'failed',
      reason: `${SERVER_INFO_PATH}: the response contains no Envoy or Istio version`,
    };
  const peerPorts = query.peerPorts ?? query.watchedPorts;
  const paths = buildEnvoyAdminUrlPaths(
    query.watchedPorts,
    peerPorts,
    info.podAddresses,
    info.namespace,
    query.peerAddresses,
  );
  const missing: string[] = [];
  const tooLong: EnvoyAdminRequestName[] = [];
  const timedOut: EnvoyAdminRequestName[] = [];
  const fetchPart = async (part: EnvoyAdminRequestName): Promise<unknown> => {
    const path = paths[part];
    const json: Json =
      query.skip?.includes(part) === true
        ? {
            kind: 'refused',
            reason: 'skipped this request because its previous response exceeded the size limit',
          }
        : await getJson(query, first.host, path, part === 'peers' ? leftMs() : leftMs() / 2);
    if (json.kind === 'json') return json.value;
    missing.push(`${path.split('&')[0]}: ${json.reason}`);
    if (json.kind === 'too-long') tooLong.push(part);
    if (json.kind === 'timeout') timedOut.push(part);
    return undefined;
  };
  // Envoy has an outbound listener for every pod in the mesh that uses a peer port. These can exceed
  // the size limit, and an Envoy without Istio's bootstrap rejects their long filter
  // (`re2.max_program_size`). The inbound listeners are then requested alone.
  const allListeners = await fetchPart('all-listeners');
  const isRetried = allListeners === undefined && !timedOut.includes('all-listeners');
  const listenerDump = isRetried ? await fetchPart('listeners') : allListeners;
  const clusterDump = await fetchPart('clusters');
  const connectFailures = readConnectFailures(await fetchPart('peers'), peerPorts);
  const configuration = {
    info,
    peerPorts,
    listenerDump,
    hasOutboundListeners: allListeners !== undefined,
    listeners: readInboundListeners(listenerDump),
    clusters: readInboundClusters(clusterDump),
    allClusters: listClusters(clusterDump) ?? [],
  };
  return {
    kind: 'answered',
    version: info.version,
    istioVersion: info.istioVersion,
    redirection: info.isRedirectionKnown ? 'told' : 'not-told',
    ports: new Map(
      query.watchedPorts.map((port) => [port, describeEnvoyPort(configuration, port)]),
    ),
    connectFailures,
    missing,
    tooLong,
  };
}

export type ConnectFailuresResponse =
  | { readonly kind: 'shown'; readonly failures: readonly EnvoyConnectFailureCount[] }
  /**
   * The response exceeded `maxBytes`, because this Envoy version ignores the `filter` parameter and
   * returns statistics for the whole mesh.
   */
  | { readonly kind: 'too-long' }
  | { readonly kind: 'missing' };

/**
 * Reads only Envoy's counts of failed connections to other members. Envoy discards these counts
 * within seconds, so they must be polled more often than its configuration.
 */
export async function queryConnectFailures(
  query: EnvoyAdminQueryOptions,
): Promise<ConnectFailuresResponse> {
  const peerPorts = query.peerPorts ?? query.watchedPorts;
  const json = await getFromLoopback(query, buildClustersPath(peerPorts), () => query.timeoutMs);
  if (json.kind === 'too-long') return { kind: 'too-long' };
  const failures = json.kind === 'json' ? readConnectFailures(json.value, peerPorts) : null;
  return failures === null ? { kind: 'missing' } : { kind: 'shown', failures };
}

/**
 * Requests `path` from Envoy's admin API, trying each loopback address until one accepts the
 * connection. `timeoutMs` is called before each attempt to get that attempt's timeout.
 */
async function getFromLoopback(
  query: EnvoyAdminQueryOptions,
  path: string,
  timeoutMs: () => number,
) {
  const reasons = new Set<string>();
  let kind: RequestFailure['kind'] = 'no-listener';
  for (const host of query.host == null ? LOOPBACK_HOSTS : [query.host]) {
    const json = await getJson(query, host, path, timeoutMs());
    if (json.kind === 'json') return { ...json, host };
    reasons.add(json.reason);
    kind = json.kind;
    if (kind !== 'no-listener') break;
  }
  return { kind, reason: [...reasons].join(', ') };
}

const MAX_JSON_VALUES = 32_768;

type Json = { readonly kind: 'json'; readonly value: unknown } | RequestFailure;

interface RequestFailure {
  /**
   * Why the request failed. `no-listener` means that no connection could be made, `too-long` that
   * the response was too large, and `refused` covers every other error except a `timeout`.
   */
  readonly kind: 'refused' | 'too-long' | 'timeout' | 'no-listener';
  readonly reason: string;
}

/**
 * A request is skipped if less than this much time remains. A timer can fire a millisecond early,
 * so a little time can remain even after the previous request has timed out.
 */
const MIN_TIMEOUT_MS = 5;

async function getJson(
  query: EnvoyAdminQueryOptions,
  host: string,
  path: string,
  timeoutMs: number,
): Promise<Json> {
  if (timeoutMs < MIN_TIMEOUT_MS)
    return {
      kind: 'refused',
      reason: 'the timeout for querying Envoy expired before this request was sent',
    };
  const { port = ENVOY_ADMIN_PORT, maxBytes } = query;
  const { get = (_, limits) => sendHttpGetWithLimits({ host, port, path, ...limits }) } = query;
  const result = await get(path, { timeoutMs, maxBytes });
  switch (result.kind) {
    case 'body': {
      const json = parseBoundedJson(result.text, MAX_JSON_VALUES);
      if (json.kind === 'json') return json;
      return { kind: json.tooLarge ? 'too-long' : 'refused', reason: json.reason };
    }
    case 'too-long':
    case 'timeout':
      return { kind: result.kind, reason: result.reason };
    case 'refused':
    case 'no-route':
    case 'not-asked':
      return { kind: 'no-listener', reason: result.reason };
    default:
      return { kind: 'refused', reason: result.reason };
  }
}

const SERVER_INFO_PATH = '/server_info';
/** Istio generates the same listener for each pod of a Service, so a sample is enough. */
const MAX_PEER_ADDRESSES = 8;

/**
 * Builds the URL paths for reading listeners, clusters and statistics from Envoy's admin API. Each
 * path has a filter that keeps the response small in a large mesh.
 *
 * Envoy restricts these filters:
 * - `name_regex` is an RE2 expression and must match the whole name.
 * - `mask` cannot select the nested fields of a listener (`config_dump_handler.cc`).
 * - `filter` is ignored before Envoy 1.38.
 */
export function buildEnvoyAdminUrlPaths(
  watchedPorts: readonly number[],
  peerPorts: readonly number[],
  podAddresses: readonly Address[],
  namespace: string | null = null,
  peerAddresses: readonly Address[] = [],
): Readonly<Record<EnvoyAdminRequestName, string>> {
  const bound = podAddresses.length === 0 ? '.*' : matchAddresses(podAddresses);
  const listener = `virtualInbound|${bound}_${joinAlternatives(watchedPorts)}`;
  // Envoy's outbound clusters are requested only for Services in this pod's namespace, because the
  // headless Service through which the members connect is in that namespace.
  const outbound =
    namespace === null
      ? ''
      : `|outbound[|]${joinAlternatives(peerPorts)}[|][|][^.]+[.]${namespace}[.]svc[.].*`;
  const destination =
    peerAddresses.length === 0 ? '.*' : matchAddresses(peerAddresses.slice(0, MAX_PEER_ADDRESSES));
  const outboundListener = `virtualOutbound|${destination}_${joinAlternatives(peerPorts)}`;
  const buildDumpPath = (resource: string, names: string): string =>
    `/config_dump?resource=${resource}&name_regex=${encodeURIComponent(names)}`;
  return {
    'all-listeners': buildDumpPath('dynamic_listeners', `${listener}|${outboundListener}`),
    listeners: buildDumpPath('dynamic_listeners', listener),
    clusters: buildDumpPath(
      'dynamic_active_clusters',
      `inbound[|].*|.*PassthroughCluster.*${outbound}`,
    ),
    peers: buildClustersPath(peerPorts),
  };
}

/**
 * Builds the admin API path for Envoy's outbound connection statistics on `peerPorts`. The filter
 * includes `PassthroughCluster`, because Envoy uses that cluster if no Service declares a port.
 */
function buildClustersPath(peerPorts: readonly number[]): string {
  const clusters = `^(outbound[|]${joinAlternatives(peerPorts)}[|]|PassthroughCluster$)`;
  return `/clusters?format=json&filter=${encodeURIComponent(clusters)}`;
}

function joinAlternatives(patterns: readonly (string | number)[]): string {
  return `(${patterns.join('|')})`;
}

/** A listener on a wildcard address also receives the connections to `addresses`. */
function matchAddresses(addresses: readonly Address[]): string {
  return joinAlternatives([...addresses, ...WILDCARD_ADDRESSES].map(escapeAddress));
}

function escapeAddress(address: Address): string {
  return address.replaceAll('.', '[.]');
}
