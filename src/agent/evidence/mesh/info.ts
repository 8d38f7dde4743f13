import type { Address } from '../../../common/model/socket.ts';
import { getField, getString } from '../../../common/util/pure/json-fields.ts';
import { parseAddress } from '../../sockets/printed-address.ts';

/**
 * The proxy's version, pod identity and port redirection, from Envoy's `/server_info` endpoint.
 * They are needed to interpret the proxy's listeners and clusters.
 */
export interface EnvoyInfo {
  readonly version: string | null;
  readonly istioVersion: string | null;
  /** The proxy's Istio minor version, such as 20 for 1.20.3. Null if unknown. */
  readonly proxyMinor: number | null;
  readonly redirection: Redirection;
  readonly isRedirectionKnown: boolean;
  /** The pod's annotations, as Envoy's metadata has them. */
  readonly annotations: unknown;
  /** The pod's Kubernetes namespace, or null if unknown. */
  readonly namespace: string | null;
  /** The name of the pod's service account, or null if unknown. */
  readonly serviceAccount: string | null;
  /** The pod's IP addresses, which Istio uses in the names of Envoy listeners. Empty if unknown. */
  readonly podAddresses: readonly Address[];
  /**
   * The name of the secret in Envoy's secret discovery service (SDS) that holds the mTLS
   * certificate.
   */
  readonly meshCertificate: string;
}

/** Parses `/server_info`. Returns null if the response does not come from Envoy. */
export function parseEnvoyServerInfo(info: unknown): EnvoyInfo | null {
  const metadata = getField(info, 'node', 'metadata');
  const version = parseVersion(getString(info, 'version')?.split('/')[1] ?? null);
  const istioVersion = parseVersion(getString(metadata, 'ISTIO_VERSION'));
  if (version === null && istioVersion === null) return null;
  const proxyMinor = readMinorVersion(metadata);
  return {
    version,
    istioVersion,
    proxyMinor,
    redirection: readRedirection(metadata),
    isRedirectionKnown: isRedirectionKnown(metadata, proxyMinor),
    annotations: getField(metadata, 'ANNOTATIONS'),
    namespace: readNamespace(info),
    serviceAccount: getString(metadata, 'SERVICE_ACCOUNT'),
    podAddresses: readPodAddresses(info),
    meshCertificate: readMeshCertificateName(metadata),
  };
}

/**
 * Extracts a leading version such as `1.20.3` and drops other text, so that the result is safe to
 * use as a metric label.
 */
function parseVersion(text: string | null): string | null {
  return (
    /^\d{1,4}\.\d{1,4}(?:\.\d{1,4})?(?:-(?:alpha|beta|rc)[\d.]{0,8})?/.exec(text ?? '')?.[0] ?? null
  );
}

/** The maximum number of pod addresses to read. Even a dual-stack pod has fewer. */
const MAX_ADDRESSES = 8;

/**
 * Reads the pod's IP addresses from Envoy's `/server_info`. The node ID contains the first address
 * (`sidecar~ADDRESS~POD.NAMESPACE~DOMAIN`). `INSTANCE_IPS` adds the second address of a dual-stack
 * pod.
 */
function readPodAddresses(info: unknown): readonly Address[] {
  const [, first = ''] = getString(info, 'node', 'id')?.split('~') ?? [];
  const more = getString(info, 'node', 'metadata', 'INSTANCE_IPS')?.split(',') ?? [];
  const addresses = [first, ...more].slice(0, MAX_ADDRESSES).flatMap((text) => {
    const address = parseAddress(text.trim());
    return address === null ? [] : [address];
  });
  return [...new Set(addresses)];
}

/** Reads the pod's namespace from Envoy's node ID, which ends in `NAMESPACE.svc.cluster.local`. */
function readNamespace(info: unknown): string | null {
  const domain = getString(info, 'node', 'id')?.split('~')[3] ?? '';
  return /^([a-z\d-]{1,63})\.svc\./.exec(domain)?.[1] ?? null;
}

/**
 * Returns the name of the Envoy secret that holds the proxy's mTLS certificate. The name is
 * `default` unless the certificate comes from files (Istio's `SdsCertificateConfig`).
 */
function readMeshCertificateName(metadata: unknown): string {
  const chain = getString(metadata, 'TLS_SERVER_CERT_CHAIN') ?? '';
  const key = getString(metadata, 'TLS_SERVER_KEY') ?? '';
  return chain !== '' && key !== '' ? `file-cert:${chain}~${key}` : 'default';
}

/**
 * The inbound ports that iptables redirects to Envoy, according to the pod's annotations. Envoy's
 * listeners are no guide, because Istio also creates them for ports that bypass Envoy.
 */
type Redirection =
  | { readonly kind: 'all-but'; readonly ports: ReadonlySet<number> }
  | { readonly kind: 'only'; readonly ports: ReadonlySet<number> }
  /**
   * With `interceptionMode: NONE`, the proxy receives traffic only on ports that it binds itself.
   */
  | { readonly kind: 'none' }
  | { readonly kind: 'unknown' };

const MODE = 'sidecar.istio.io/interceptionMode';
const INCLUDE = 'traffic.sidecar.istio.io/includeInboundPorts';
const EXCLUDE = 'traffic.sidecar.istio.io/excludeInboundPorts';

/**
 * Determines from Envoy's `node.metadata` which inbound ports Istio redirects to the proxy. The
 * default is every port. The `excludeInboundPorts` annotation applies only if `includeInboundPorts`
 * is `*` (`handleInboundPortsInclude` in Istio's `tools/istio-iptables`).
 */
function readRedirection(metadata: unknown): Redirection {
  const annotations = getField(metadata, 'ANNOTATIONS');
  const mode = getField(metadata, 'INTERCEPTION_MODE') ?? getField(annotations, MODE) ?? 'REDIRECT';
  if (mode === 'NONE') return { kind: 'none' };
  if (mode !== 'REDIRECT' && mode !== 'TPROXY') return { kind: 'unknown' };
  const include = parsePortList(getField(annotations, INCLUDE) ?? '*');
  const exclude = parsePortList(getField(annotations, EXCLUDE) ?? '');
  if (include === null || exclude === null) return { kind: 'unknown' };
  if (include !== 'all') return { kind: 'only', ports: include };
  return exclude === 'all' ? { kind: 'unknown' } : { kind: 'all-but', ports: exclude };
}

/** Whether inbound connections to `port` are redirected to the proxy. Null if unknown. */
export function isPortRedirectedToProxy(redirection: Redirection, port: number): boolean | null {
  switch (redirection.kind) {
    case 'all-but':
      return !redirection.ports.has(port);
    case 'only':
      return redirection.ports.has(port);
    case 'none':
      return false;
    case 'unknown':
      return null;
  }
}

/** Envoy's metadata includes the pod's annotations since Istio 1.12. */
const ANNOTATIONS_SINCE = 12;

/**
 * Returns true if Envoy's metadata shows which ports are redirected to Envoy. Pod annotations
 * control the redirection, and the metadata omits them before Istio 1.12.
 */
function isRedirectionKnown(metadata: unknown, proxyMinor: number | null): boolean {
  const annotated = getField(metadata, 'ANNOTATIONS') !== undefined;
  return annotated || (proxyMinor !== null && proxyMinor >= ANNOTATIONS_SINCE);
}

function readMinorVersion(metadata: unknown): number | null {
  const match = /^1\.(\d{1,3})(?:\D|$)/.exec(getString(metadata, 'ISTIO_VERSION') ?? '');
  return match === null ? null : Number(match[1]);
}

/** Parses a comma-separated list of ports, or `*`. Returns null if the list is invalid. */
function parsePortList(value: unknown): ReadonlySet<number> | 'all' | null {
  if (typeof value !== 'string') return null;
  const entries = value.split(',').map((entry) => entry.trim());
  if (entries.includes('*')) return 'all';
  const ports = entries.filter((entry) => entry !== '');
  return ports.every((entry) => /^\d{1,5}$/.test(entry)) ? new Set(ports.map(Number)) : null;
}
