import type { InboundProtocol, MtlsMode, ResourceName } from '../../model/evidence.ts';
import {
  getField,
  getList,
  getNonNegativeInteger,
  getRootList,
  getString,
} from '../json-fields.ts';

/** The filter chains of one listener, including the default chain. */
export type FilterChains = readonly unknown[];

export interface InboundListeners {
  /**
   * The chains of the listener that receives redirected traffic, or null if there is no such
   * listener.
   */
  readonly virtualInbound: FilterChains | null;
  /**
   * The chains of listeners that bind their own port (`captureMode` or `interceptionMode` NONE).
   */
  readonly byPort: ReadonlyMap<number, FilterChains>;
}

/**
 * Parses the inbound listeners of a full `/config_dump` or its `dynamic_listeners`. Returns null
 * for any other JSON.
 */
export function readInboundListeners(dump: unknown): InboundListeners | null {
  const configs = getRootList(dump, 'configs');
  if (configs === null) return null;
  let virtualInbound: FilterChains | null = null;
  const byPort = new Map<number, FilterChains>();
  for (const config of configs) {
    for (const holder of [config, ...getList(config, 'dynamic_listeners')]) {
      const listener = getField(holder, 'active_state', 'listener');
      if (listener === undefined) continue;
      const name = getString(listener, 'name') ?? getString(holder, 'name');
      if (name === 'virtualInbound') virtualInbound = listChains(listener);
      else if (isBoundInbound(listener)) {
        const port = getNonNegativeInteger(listener, 'address', 'socket_address', 'port_value');
        if (port !== null) byPort.set(port, listChains(listener));
      }
    }
  }
  return { virtualInbound, byPort };
}

function listChains(listener: unknown): FilterChains {
  const last = getField(listener, 'default_filter_chain');
  return [...getList(listener, 'filter_chains'), ...(last === undefined ? [] : [last])];
}

/**
 * Whether other pods can connect to this listener directly. Without interception, some listeners
 * bind loopback (istio#40854), which no peer can reach. If a listener has no direction, its
 * clusters show whether it is inbound.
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
 * The port to which Istio's iptables rules redirect inbound traffic. The filter chain for this port
 * only rejects connections that address the port directly.
 */
const CAPTURE_PORT = 15_006;

/** Determines how a listener's filter chains handle connections to `port`. */
export function readPortFilterChains(port: number, chains: FilterChains, meshCertificate: string) {
  const own = chains.filter((chain) => readChainPort(chain) === port);
  // If no chain matches the port, Envoy uses the chains that match any port.
  const serving = own.length > 0 ? own : chains.filter((chain) => readChainPort(chain) === null);
  // Connections between members never use the chain that passes non-mesh TLS through.
  const peerChains = own.filter(
    (chain) =>
      getField(chain, 'transport_socket') !== undefined ||
      getString(chain, 'filter_chain_match', 'transport_protocol') !== 'tls',
  );
  return {
    mtls: detectMtlsMode(serving, meshCertificate),
    protocol: detectProtocol(peerChains),
    triesAgain: hasConnectRetries(peerChains),
    origin: findOrigin(own),
  };
}

/**
 * Derives the mTLS mode from the chains that Istio's `filterchain_options.go` generates. An mTLS
 * chain requires a client certificate, and a plaintext chain has no transport socket. A certificate
 * other than `meshCertificate` belongs to the user's own TLS (a Sidecar's `ingress.tls`), which
 * istiod configures only if mTLS is disabled.
 */
function detectMtlsMode(chains: FilterChains, meshCertificate: string): MtlsMode {
  const kinds = new Set(chains.map((chain) => detectTls(chain, meshCertificate)));
  const plain = kinds.has('none') || kinds.has('own');
  if (kinds.has('mutual')) return plain ? 'permissive' : 'strict';
  return plain ? 'disable' : 'unknown';
}

/**
 * Returns `http` if all of a port's filter chains expect HTTP, in which case Envoy rejects any
 * other protocol. Istio generates such chains for a Service port named `http-…`. A port whose name
 * declares no protocol gets both HTTP and TCP chains, and counts as `tcp`.
 */
function detectProtocol(chains: FilterChains): InboundProtocol {
  if (chains.length === 0) return 'unknown';
  const isHttp = (chain: unknown): boolean =>
    getList(chain, 'filters').some(
      (filter) => getString(filter, 'name')?.endsWith('http_connection_manager') === true,
    );
  return chains.every(isHttp) ? 'http' : 'tcp';
}

/**
 * Whether the proxy retries while the server is not listening yet. Retries count only with
 * `backoff_options`, because they otherwise end within milliseconds. Null if the port has no chains
 * of its own.
 */
function hasConnectRetries(chains: FilterChains): boolean | null {
  if (chains.length === 0) return null;
  return chains.every((chain) =>
    getList(chain, 'filters').some(
      (filter) =>
        (getNonNegativeInteger(filter, 'typed_config', 'max_connect_attempts') ?? 1) > 1 &&
        getField(filter, 'typed_config', 'backoff_options') !== undefined,
    ),
  );
}

function readChainPort(chain: unknown): number | null {
  const port = getNonNegativeInteger(chain, 'filter_chain_match', 'destination_port');
  // The chain that prevents loops has this name since Istio 1.5. Earlier versions identify it only
  // by its port.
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
  | { readonly kind: 'sidecar'; readonly sidecar: ResourceName }
  /** The port has chains of its own, and none of them names a Sidecar. */
  | { readonly kind: 'no-sidecar' }
  | { readonly kind: 'unknown' };

function findOrigin(chains: FilterChains): FilterChainOrigin {
  const sidecar = chains
    .map((chain) => findSourceResource(chain, 'sidecar'))
    .find((name) => name !== null);
  if (sidecar !== undefined) return { kind: 'sidecar', sidecar };
  return { kind: chains.length === 0 ? 'unknown' : 'no-sidecar' };
}

/**
 * Returns true if the metadata of any filter chain names the Istio resource from which the chain
 * was generated. Only istiod 1.24 and later write this metadata.
 */
export function hasSourceMetadata({ virtualInbound, byPort }: InboundListeners): boolean {
  return [...(virtualInbound ?? []), ...[...byPort.values()].flat()].some(
    (chain) => readSourcePath(chain) !== null,
  );
}

function readSourcePath(config: unknown): string | null {
  return getString(config, 'metadata', 'filter_metadata', 'istio', 'config');
}

/**
 * Returns the resource of the given kind from which istiod generated a chain or a cluster. The
 * metadata has the form `/apis/networking.istio.io/v1/namespaces/NAMESPACE/KIND/NAME`.
 */
export function findSourceResource(
  config: unknown,
  kind: 'sidecar' | 'destination-rule',
): ResourceName | null {
  const [, namespace, found, name] =
    /^\/apis\/networking\.istio\.io\/v1(?:alpha3|beta1)?\/namespaces\/([a-z\d-]{1,63})\/([a-z-]{1,32})\/([a-z\d.-]{1,253})$/.exec(
      readSourcePath(config) ?? '',
    ) ?? [];
  return namespace === undefined || name === undefined || found !== kind
    ? null
    : { namespace, name };
}
