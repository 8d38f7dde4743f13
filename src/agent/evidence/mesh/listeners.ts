import type {
  InboundProtocol,
  IstioResourceName,
  MtlsMode,
} from '../../../common/model/evidence.ts';
import {
  getField,
  getList,
  getNonNegativeInteger,
  getString,
  getTopLevelArray,
} from '../../../common/util/pure/json-fields.ts';

/** The addresses that mean "all interfaces". */
export const WILDCARD_ADDRESSES = ['0.0.0.0', '::'];

/** The filter chains of one listener, including the default chain. */
export type FilterChains = readonly unknown[];

export interface InboundListeners {
  /**
   * The filter chains of Istio's `virtualInbound` listener, to which iptables redirects inbound
   * traffic. Null if Envoy has no such listener.
   */
  readonly virtualInbound: FilterChains | null;
  /**
   * The filter chains of Envoy listeners that bind an application port directly, by port. Istio
   * creates them if iptables redirection is off (`captureMode` or `interceptionMode` is NONE).
   */
  readonly byPort: ReadonlyMap<number, FilterChains>;
}

/**
 * Parses the inbound listeners of a full `/config_dump` or its `dynamic_listeners`. Returns null
 * for any other JSON.
 */
export function readInboundListeners(dump: unknown): InboundListeners | null {
  if (getTopLevelArray(dump, 'configs') === null) return null;
  let virtualInbound: FilterChains | null = null;
  const byPort = new Map<number, FilterChains>();
  for (const listener of listActiveListeners(dump)) {
    const port = readListenerPort(listener);
    if (getString(listener, 'name') === 'virtualInbound') virtualInbound = listChains(listener);
    else if (port !== null && isBoundInbound(listener)) byPort.set(port, listChains(listener));
  }
  return { virtualInbound, byPort };
}

/** Finds the listener that receives inbound connections to `port`. */
export function findInboundListener(dump: unknown, port: number): unknown {
  const listeners = listActiveListeners(dump);
  return (
    listeners.find((listener) => readListenerPort(listener) === port && isBoundInbound(listener)) ??
    listeners.find((listener) => getString(listener, 'name') === 'virtualInbound')
  );
}

export function listActiveListeners(dump: unknown): unknown[] {
  return getList(dump, 'configs')
    .flatMap((config) => [config, ...getList(config, 'dynamic_listeners')])
    .flatMap((holder) => {
      const listener = getField(holder, 'active_state', 'listener');
      return typeof listener === 'object' ? [{ name: getString(holder, 'name'), ...listener }] : [];
    });
}

export function readListenerPort(listener: unknown): number | null {
  return getNonNegativeInteger(listener, 'address', 'socket_address', 'port_value');
}

export function listChains(listener: unknown): FilterChains {
  const last = getField(listener, 'default_filter_chain');
  return [...getList(listener, 'filter_chains'), ...(last === undefined ? [] : [last])];
}

/**
 * Returns true if other pods connect to an Envoy listener directly, without iptables redirection.
 * The listener must be inbound and must bind a non-loopback address (istio#40854). If
 * `traffic_direction` is unset, the direction is inferred from the listener's target clusters.
 */
function isBoundInbound(listener: unknown): boolean {
  const host = getString(listener, 'address', 'socket_address', 'address') ?? '';
  if (getField(listener, 'bind_to_port') === false || isLoopback(host)) return false;
  const direction = getString(listener, 'traffic_direction') ?? 'UNSPECIFIED';
  if (direction !== 'UNSPECIFIED') return direction === 'INBOUND';
  const clusters = listChains(listener).flatMap((chain) =>
    getList(chain, 'filters').map((filter) => getString(filter, 'typed_config', 'cluster')),
  );
  return clusters.every((cluster) => cluster === null || cluster.startsWith('inbound|'));
}

function isLoopback(host: string): boolean {
  return host === '::1' || host.startsWith('127.');
}

/**
 * Envoy's inbound port. Istio's iptables rules redirect inbound traffic to this port. Envoy rejects
 * clients that connect to it directly.
 */
const CAPTURE_PORT = 15_006;

/** If no chain matches the port, Envoy uses the chains that match any port. */
export function listServingChains(port: number, chains: FilterChains): FilterChains {
  const own = chains.filter((chain) => readChainPort(chain) === port);
  return own.length > 0 ? own : chains.filter((chain) => readChainPort(chain) === null);
}

/**
 * Lists the chains that can handle a connection from another member to `port`. Such a connection
 * does not use Envoy's chain for TLS passthrough.
 */
export function listPeerChains(port: number, chains: FilterChains): FilterChains {
  return listServingChains(port, chains).filter(
    (chain) =>
      getField(chain, 'transport_socket') !== undefined ||
      getString(chain, 'filter_chain_match', 'transport_protocol') !== 'tls',
  );
}

/** Determines how a listener's filter chains handle connections to `port`. */
export function readPortFilterChains(port: number, chains: FilterChains, meshCertificate: string) {
  const own = chains.filter((chain) => readChainPort(chain) === port);
  const peerChains = listPeerChains(port, own);
  return {
    mtls: detectMtlsMode(listServingChains(port, chains), meshCertificate),
    protocol: detectProtocol(peerChains),
    triesAgain: hasConnectRetries(peerChains),
    origin: findOrigin(own),
  };
}

/**
 * Infers a port's Istio mTLS mode from its Envoy filter chains (Istio's `filterchain_options.go`):
 * - `strict`: all chains use mTLS.
 * - `permissive`: some chains use mTLS.
 * - `disable`: no chain uses mTLS.
 *
 * TLS with the user's own certificate (`ingress.tls` in a Sidecar resource) does not count as mTLS.
 */
function detectMtlsMode(chains: FilterChains, meshCertificate: string): MtlsMode {
  const kinds = new Set(chains.map((chain) => detectTls(chain, meshCertificate)));
  const plain = kinds.has('none') || kinds.has('own');
  if (kinds.has('mutual')) return plain ? 'permissive' : 'strict';
  return plain ? 'disable' : 'unknown';
}

/**
 * Returns `http` if Envoy accepts only HTTP on a port, as it does for a Service port named
 * `http-…`. Returns `tcp` if at least one of the port's filter chains accepts other traffic.
 */
function detectProtocol(chains: FilterChains): InboundProtocol {
  if (chains.length === 0) return 'unknown';
  return chains.every(isHttpChain) ? 'http' : 'tcp';
}

export function isHttpChain(chain: unknown): boolean {
  return getList(chain, 'filters').some(
    (filter) => getString(filter, 'name')?.endsWith('http_connection_manager') === true,
  );
}

/**
 * Returns true if Envoy retries an inbound connection while the local server is not listening yet.
 * Retries without `backoff_options` do not count, because they end within milliseconds. Returns
 * null if no chain proxies TCP. Istio adds an HTTP chain to a port without a declared protocol, and
 * that chain has no such setting.
 */
function hasConnectRetries(chains: FilterChains): boolean | null {
  const tcpChains = chains.filter((chain) => !isHttpChain(chain));
  if (tcpChains.length === 0) return null;
  return tcpChains.every((chain) =>
    getList(chain, 'filters').some(
      (filter) =>
        (getNonNegativeInteger(filter, 'typed_config', 'max_connect_attempts') ?? 1) > 1 &&
        getField(filter, 'typed_config', 'backoff_options') !== undefined,
    ),
  );
}

function readChainPort(chain: unknown): number | null {
  const port = getNonNegativeInteger(chain, 'filter_chain_match', 'destination_port');
  // Istio's "blackhole" filter chain applies only to Envoy's own port 15006. Return that port,
  // because null would mean "all ports". Before Istio 1.5, the chain has no name and declares the
  // port itself.
  if (getString(chain, 'name') === 'virtualInbound-blackhole') return CAPTURE_PORT;
  return port;
}

function detectTls(chain: unknown, meshCertificate: string): 'none' | 'mutual' | 'own' | 'unknown' {
  const socket = getField(chain, 'transport_socket');
  if (socket === undefined) return 'none';
  const secrets = getList(
    socket,
    'typed_config',
    'common_tls_context',
    'tls_certificate_sds_secret_configs',
  );
  const certificates = secrets.map((secret) => getString(secret, 'name'));
  if (certificates.some((name) => name !== null && name !== meshCertificate)) return 'own';
  const required = getField(socket, 'typed_config', 'require_client_certificate');
  return required === true ? 'mutual' : 'unknown';
}

/** The Istio resource from which a port's filter chains were generated. */
export type FilterChainOrigin =
  | { readonly kind: 'sidecar'; readonly sidecar: IstioResourceName }
  /** Envoy has filter chains for this port, but their metadata names no Istio Sidecar resource. */
  | { readonly kind: 'no-sidecar' }
  | { readonly kind: 'unknown' };

function findOrigin(chains: FilterChains): FilterChainOrigin {
  const sidecar = chains
    .map((chain) => findOriginatingIstioResource(chain, 'sidecar'))
    .find((name) => name !== null);
  if (sidecar !== undefined) return { kind: 'sidecar', sidecar };
  return { kind: chains.length === 0 ? 'unknown' : 'no-sidecar' };
}

/**
 * Returns true if the metadata of any filter chain names the Istio resource from which the chain
 * was generated. Only istiod 1.24 and later write this metadata.
 */
export function hasIstioResourceMetadata({ virtualInbound, byPort }: InboundListeners): boolean {
  return [...(virtualInbound ?? []), ...[...byPort.values()].flat()].some(
    (chain) => readSourcePath(chain) !== null,
  );
}

function readSourcePath(config: unknown): string | null {
  return getString(config, 'metadata', 'filter_metadata', 'istio', 'config');
}

/**
 * Returns the Istio resource of this kind from which an Envoy filter chain or cluster was
 * generated, or null. Istiod records it in the metadata as
 * `/apis/networking.istio.io/v1/namespaces/NAMESPACE/KIND/NAME`.
 */
export function findOriginatingIstioResource(
  config: unknown,
  kind: 'sidecar' | 'destination-rule' | 'virtual-service',
): IstioResourceName | null {
  const [, namespace, found, name] =
    /^\/apis\/networking\.istio\.io\/v1(?:alpha3|beta1)?\/namespaces\/([a-z\d-]{1,63})\/([a-z-]{1,32})\/([a-z\d.-]{1,253})$/.exec(
      readSourcePath(config) ?? '',
    ) ?? [];
  return namespace === undefined || name === undefined || found !== kind
    ? null
    : { namespace, name };
}
