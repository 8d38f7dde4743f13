import type { ConnectFailures, EnvoyPart, EnvoyResponse } from '../../model/evidence.ts';
import type { Address } from '../../model/socket.ts';
import { parseBoundedJson } from '../bounded.ts';
import { type BoundedGet, boundedGet, type GetResult } from '../bounded-get.ts';
import { readConnectFailures, readInboundClusters, readOutboundTransports } from './clusters.ts';
import { readServerInfo } from './info.ts';
import { readInboundListeners } from './listeners.ts';
import { describeEnvoyPort } from './ports.ts';

/**
 * `admin` in Istio's `envoy_bootstrap.json`: loopback only, no authentication; on `::1` in pods that
 * have IPv6 alone.
 */
const LOOPBACK_HOSTS = ['127.0.0.1', '::1'] as const;
export const ENVOY_ADMIN_PORT = 15_000;

type GetLimits = Pick<BoundedGet, 'timeoutMs' | 'maxBytes'>;

export interface EnvoyQuery {
  readonly watchedPorts: readonly number[];
  /** Those among them between members, whose failed connects are asked for; all if left out. */
  readonly peerPorts?: readonly number[];
  /** For all requests together: each but the last may use half of what is left. */
  readonly timeoutMs: number;
  /** Of one answer; what is longer is missing. */
  readonly maxBytes: number;
  /** A loopback address of the admin; both families' if left out or `null`. */
  readonly host?: string | null;
  /** The admin's port; `ENVOY_ADMIN_PORT` if left out. */
  readonly port?: number;
  /** Another way to the admin than over the network; it is asked once for each path. */
  readonly get?: (path: string, limits: GetLimits) => Promise<GetResult>;
  /** Parts that are not to be asked this time, since their answer is too long. */
  readonly skip?: readonly EnvoyPart[];
}

/**
 * Asks the pod's own mesh proxy, with GET alone: that changes nothing in Envoy. One question at a
 * time, the cheapest first; a part that fails is missing, and an admin that does not say what it is
 * has failed.
 */
export async function queryEnvoy(query: EnvoyQuery): Promise<EnvoyResponse> {
  const endMs = performance.now() + query.timeoutMs;
  const leftMs = (): number => endMs - performance.now();
  // Without it nothing else is asked: which ports are redirected at all is told here.
  const first = await getFromLoopback(query, SERVER_INFO_PATH, () => leftMs() / 2);
  if (first.kind !== 'json')
    return { kind: 'failed', reason: `${SERVER_INFO_PATH}: ${first.reason}` };
  const info = readServerInfo(first.value);
  if (info === null) return { kind: 'failed', reason: `${SERVER_INFO_PATH}: not of Envoy` };
  const peerPorts = query.peerPorts ?? query.watchedPorts;
  const paths = buildEnvoyPaths(query.watchedPorts, peerPorts, info.podAddresses, info.namespace);
  const missing: string[] = [];
  const tooLong: EnvoyPart[] = [];
  const fetchPart = async (part: EnvoyPart): Promise<unknown> => {
    const path = paths[part];
    const json: Json =
      query.skip?.includes(part) === true
        ? { kind: 'refused', reason: 'not asked for now: its last answer was too long' }
        : await getJson(query, first.host, path, part === 'peers' ? leftMs() : leftMs() / 2);
    if (json.kind === 'json') return json.value;
    missing.push(`${path.split('&')[0]}: ${json.reason}`);
    if (json.kind === 'too-long') tooLong.push(part);
    return undefined;
  };
  const listeners = readInboundListeners(await fetchPart('listeners'));
  const dump = await fetchPart('clusters');
  const connectFailures = readConnectFailures(await fetchPart('peers'), peerPorts);
  const clusters = readInboundClusters(dump);
  const configuration = { info, listeners, clusters, outbound: readOutboundTransports(dump) };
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
  | { readonly kind: 'shown'; readonly failures: readonly ConnectFailures[] }
  /** Longer than `maxBytes`: the proxy does not know the filter. */
  | { readonly kind: 'too-long' }
  | { readonly kind: 'missing' };

/** Asks for the failed connects alone, which the proxy forgets within seconds. */
export async function queryConnectFailures(query: EnvoyQuery): Promise<ConnectFailuresResponse> {
  const peerPorts = query.peerPorts ?? query.watchedPorts;
  const json = await getFromLoopback(query, buildClustersPath(peerPorts), () => query.timeoutMs);
  if (json.kind === 'too-long') return { kind: 'too-long' };
  const failures = json.kind === 'json' ? readConnectFailures(json.value, peerPorts) : null;
  return failures === null ? { kind: 'missing' } : { kind: 'shown', failures };
}

/** Asks at one loopback address after the other until somebody listens; each has the time that `timeoutMs` gives it then. */
async function getFromLoopback(query: EnvoyQuery, path: string, timeoutMs: () => number) {
  const reasons = new Set<string>();
  let kind: RequestFailure['kind'] = 'nobody';
  for (const host of query.host == null ? LOOPBACK_HOSTS : [query.host]) {
    const json = await getJson(query, host, path, timeoutMs());
    if (json.kind === 'json') return { ...json, host };
    reasons.add(json.reason);
    kind = json.kind;
    if (kind !== 'nobody') break;
  }
  return { kind, reason: [...reasons].join(', ') };
}

const MAX_JSON_VALUES = 32_768;

type Json = { readonly kind: 'json'; readonly value: unknown } | RequestFailure;

interface RequestFailure {
  /** `nobody`: nothing listens at that address. */
  readonly kind: 'refused' | 'too-long' | 'nobody';
  readonly reason: string;
}

/** Timers are a millisecond early at times: what that leaves is no time for an answer. */
const MIN_TIMEOUT_MS = 5;

async function getJson(
  query: EnvoyQuery,
  host: string,
  path: string,
  timeoutMs: number,
): Promise<Json> {
  if (timeoutMs < MIN_TIMEOUT_MS) return { kind: 'refused', reason: 'no time was left to ask' };
  const { port = ENVOY_ADMIN_PORT, maxBytes } = query;
  const { get = (_, limits) => boundedGet({ host, port, path, ...limits }) } = query;
  const result = await get(path, { timeoutMs, maxBytes });
  switch (result.kind) {
    case 'body': {
      const json = parseBoundedJson(result.text, MAX_JSON_VALUES);
      if (json.kind === 'json') return json;
      return { kind: json.tooLarge ? 'too-long' : 'refused', reason: json.reason };
    }
    case 'too-long':
      return { kind: 'too-long', reason: result.reason };
    case 'refused':
    case 'not-asked':
      return { kind: 'nobody', reason: result.reason };
    default:
      return { kind: 'refused', reason: result.reason };
  }
}

const SERVER_INFO_PATH = '/server_info';

const CLUSTER_FIELDS = [
  ...['type', 'load_assignment', 'upstream_bind_config', 'name'],
  ...['transport_socket', 'metadata'],
];
/** What a listener that other pods reach may be bound to beside the pod's own addresses. */
const WILDCARD_ADDRESSES = ['0.0.0.0', '::'];

/**
 * The questions, each narrowed so that its answer is as short in a mesh of thousands of services as
 * in a small one. `name_regex` is RE2's and must match the whole name, so that a bare `|` would be an
 * alternation; Envoys that do not know it ignore it. A listener takes no mask: Envoy applies one to the
 * outermost `Any` alone (`config_dump_handler.cc`). `filter` is matched anywhere in a cluster's name
 * since Envoy 1.38; older ones ignore it, and answer with every cluster.
 */
export function buildEnvoyPaths(
  watchedPorts: readonly number[],
  peerPorts: readonly number[],
  podAddresses: readonly Address[],
  namespace: string | null = null,
): Readonly<Record<EnvoyPart, string>> {
  const bound =
    podAddresses.length === 0
      ? '.*'
      : joinAlternatives([...podAddresses, ...WILDCARD_ADDRESSES].map(escapeAddress));
  const listener = `virtualInbound|${bound}_${joinAlternatives(watchedPorts)}`;
  // Of the services' clusters those of the pod's own namespace, where the members' service is.
  const outbound =
    namespace === null
      ? ''
      : `|outbound[|]${joinAlternatives(peerPorts)}[|][|][^.]+[.]${namespace}[.]svc[.].*`;
  return {
    listeners: `/config_dump?resource=dynamic_listeners&name_regex=${encodeURIComponent(listener)}`,
    clusters: `/config_dump?resource=dynamic_active_clusters&name_regex=${encodeURIComponent(`inbound[|].*${outbound}`)}&mask=${CLUSTER_FIELDS.map((name) => `cluster.${name}`).join(',')}`,
    peers: buildClustersPath(peerPorts),
  };
}

/** Of the services' clusters of these ports, and of the one for whatever no Service names. */
function buildClustersPath(peerPorts: readonly number[]): string {
  const clusters = `^(outbound[|]${joinAlternatives(peerPorts)}[|]|PassthroughCluster$)`;
  return `/clusters?format=json&filter=${encodeURIComponent(clusters)}`;
}

function joinAlternatives(patterns: readonly (string | number)[]): string {
  return `(${patterns.join('|')})`;
}

function escapeAddress(address: Address): string {
  return address.replaceAll('.', '[.]');
}
