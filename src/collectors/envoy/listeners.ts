import type { InboundProtocol, MtlsMode, ResourceName } from '../../model/evidence.ts';
import { getCount, getField, getList, getRootList, getString } from '../json-fields.ts';

/** Filter chains of one listener, the default one among them. */
export type FilterChains = readonly unknown[];

export interface InboundListeners {
  /** Of the listener that takes what the rules redirect; `null` where there is none. */
  readonly virtualInbound: FilterChains | null;
  /** Of listeners that are bound to a port themselves (`captureMode` or `interceptionMode` NONE). */
  readonly byPort: ReadonlyMap<number, FilterChains>;
}

/**
 * Reads `/config_dump?resource=dynamic_listeners`, or a whole `/config_dump`; `null` where the JSON is
 * neither. Listeners of outbound traffic are left out.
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
        const port = getCount(listener, 'address', 'socket_address', 'port_value');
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
 * A listener that other pods reach at its port. Without interception some of both directions are bound to
 * loopback (istio#40854), where no peer comes in. Where the direction is missing, an outbound listener shows
 * itself by its clusters or by not being bound.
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

/** The proxy's own port, whose chain only refuses connections made to it directly. */
const CAPTURE_PORT = 15_006;

/** What the chains of a listener say of connections to `port`. */
export function readChains(port: number, chains: FilterChains, meshCertificate: string) {
  const own = chains.filter((chain) => readChainPort(chain) === port);
  // A port without chains of its own falls to those without a port.
  const serving = own.length > 0 ? own : chains.filter((chain) => readChainPort(chain) === null);
  // Members' connections do not fall to the one that passes on TLS which is not the mesh's.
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
 * Which connections the proxy takes: those with the mesh's TLS alone, plain ones too, or plain ones
 * alone. Chains after Istio's `filterchain_options.go`: what ends mutual TLS has a transport socket
 * that requires a client certificate, what passes plain bytes on has none. Where the socket shows
 * another certificate than `meshCertificate`, the TLS is the user's own (a Sidecar's `ingress.tls`),
 * which Istiod sets only where the mesh's is off.
 */
function detectMtlsMode(chains: FilterChains, meshCertificate: string): MtlsMode {
  const kinds = new Set(chains.map((chain) => detectTls(chain, meshCertificate)));
  const plain = kinds.has('none') || kinds.has('own');
  if (kinds.has('mutual')) return plain ? 'permissive' : 'strict';
  return plain ? 'disable' : 'unknown';
}

/**
 * As what the proxy reads connections. A Service port that is named `http-…` gets chains of HTTP alone, which
 * answer anything else with an error; where the name says nothing there are chains of both.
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
 * Whether the proxy tries again while nobody listens on the port yet. Without `backoff_options` all attempts are over
 * within milliseconds. `null` where the port has no chains of its own.
 */
function hasConnectRetries(chains: FilterChains): boolean | null {
  if (chains.length === 0) return null;
  return chains.every((chain) =>
    getList(chain, 'filters').some(
      (filter) =>
        (getCount(filter, 'typed_config', 'max_connect_attempts') ?? 1) > 1 &&
        getField(filter, 'typed_config', 'backoff_options') !== undefined,
    ),
  );
}

function readChainPort(chain: unknown): number | null {
  const port = getCount(chain, 'filter_chain_match', 'destination_port');
  // The chain that blocks loops is named so since Istio 1.5; before, its port alone shows it.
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

/** What the chains of a port say of the resource that they were made from. */
export type ChainOrigin =
  | { readonly kind: 'sidecar'; readonly sidecar: ResourceName }
  /** The port has chains of its own, and none of them names a Sidecar. */
  | { readonly kind: 'no-sidecar' }
  | { readonly kind: 'unknown' };

function findOrigin(chains: FilterChains): ChainOrigin {
  const sidecar = chains
    .map((chain) => findSourceResource(chain, 'sidecar'))
    .find((name) => name !== null);
  if (sidecar !== undefined) return { kind: 'sidecar', sidecar };
  return { kind: chains.length === 0 ? 'unknown' : 'no-sidecar' };
}

/** Whether any chain names the resource it was made from: Istiod is 1.24 or later then. */
export function hasSourceMetadata({ virtualInbound, byPort }: InboundListeners): boolean {
  return [...(virtualInbound ?? []), ...[...byPort.values()].flat()].some(
    (chain) => readSourcePath(chain) !== null,
  );
}

function readSourcePath(config: unknown): string | null {
  return getString(config, 'metadata', 'filter_metadata', 'istio', 'config');
}

/**
 * The resource that Istiod made a chain or a cluster from, if of that kind:
 * `/apis/networking.istio.io/v1/namespaces/NAMESPACE/KIND/NAME`, names as Kubernetes allows them.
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
