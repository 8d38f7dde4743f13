import type { Address } from '../../model/socket.ts';
import { parseAddress } from '../../sockets/printed-address.ts';
import { getField, getString } from '../json-fields.ts';

/** What `/server_info` says, as far as the reading of the other answers rests on it. */
export interface EnvoyInfo {
  readonly version: string | null;
  readonly istioVersion: string | null;
  /** The minor of Istio 1 of the proxy; `null` where it is not given. */
  readonly proxyMinor: number | null;
  readonly redirection: Redirection;
  readonly isRedirectionKnown: boolean;
  readonly excludedOutbound: ReadonlySet<number>;
  /** `null` where it is not given, or is none of Kubernetes. */
  readonly namespace: string | null;
  /** The pod's own, as listeners of its own ports are named after them; empty where none is given. */
  readonly podAddresses: readonly Address[];
  /** The name of the secret that holds the proxy's certificate of the mesh. */
  readonly meshCertificate: string;
}

/** Reads `/server_info`; `null` where it is not an Envoy's. */
export function readServerInfo(info: unknown): EnvoyInfo | null {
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
    excludedOutbound: readExcludedOutboundPorts(metadata),
    namespace: readNamespace(info),
    podAddresses: readPodAddresses(info),
    meshCertificate: readMeshCertificateName(metadata),
  };
}

/** A release number alone, such as `1.20.3`, fit for a label. */
function parseVersion(text: string | null): string | null {
  return (
    /^\d{1,4}\.\d{1,4}(?:\.\d{1,4})?(?:-(?:alpha|beta|rc)[\d.]{0,8})?/.exec(text ?? '')?.[0] ?? null
  );
}

/** More addresses than a pod has of both families. */
const MAX_ADDRESSES = 8;

/** The node's id is `sidecar~ADDRESS~POD.NAMESPACE~DOMAIN`; `INSTANCE_IPS` has the other family's too. */
function readPodAddresses(info: unknown): readonly Address[] {
  const [, first = ''] = getString(info, 'node', 'id')?.split('~') ?? [];
  const more = getString(info, 'node', 'metadata', 'INSTANCE_IPS')?.split(',') ?? [];
  const addresses = [first, ...more].slice(0, MAX_ADDRESSES).flatMap((text) => {
    const address = parseAddress(text.trim());
    return address === null ? [] : [address];
  });
  return [...new Set(addresses)];
}

/** `DOMAIN` of the node's id is `NAMESPACE.svc.cluster.local`. */
function readNamespace(info: unknown): string | null {
  const domain = getString(info, 'node', 'id')?.split('~')[3] ?? '';
  return /^([a-z\d-]{1,63})\.svc\./.exec(domain)?.[1] ?? null;
}

/** The agent's own is `default`, unless it takes the mesh's certificate from files (Istio's `SdsCertificateConfig`). */
function readMeshCertificateName(metadata: unknown): string {
  const chain = getString(metadata, 'TLS_SERVER_CERT_CHAIN') ?? '';
  const key = getString(metadata, 'TLS_SERVER_KEY') ?? '';
  return chain !== '' && key !== '' ? `file-cert:${chain}~${key}` : 'default';
}

/**
 * Which inbound ports the pod's redirection rules hand to the proxy. Istiod makes the same listeners
 * and clusters whatever these rules leave out: only the pod's annotations say it.
 */
type Redirection =
  | { readonly kind: 'all-but'; readonly ports: ReadonlySet<number> }
  | { readonly kind: 'only'; readonly ports: ReadonlySet<number> }
  /** `interceptionMode: NONE`: only listeners that are bound to their port themselves take anything. */
  | { readonly kind: 'none' }
  | { readonly kind: 'unknown' };

const MODE = 'sidecar.istio.io/interceptionMode';
const INCLUDE = 'traffic.sidecar.istio.io/includeInboundPorts';
const EXCLUDE = 'traffic.sidecar.istio.io/excludeInboundPorts';
const EXCLUDE_OUTBOUND = 'traffic.sidecar.istio.io/excludeOutboundPorts';

/**
 * Reads `node.metadata` of `/server_info`. Istio's defaults are REDIRECT and every port; exclusions
 * apply to `*` alone (`handleInboundPortsInclude` in Istio's `tools/istio-iptables`).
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

/** Ports of others that the pod's own connections reach without the proxy. */
function readExcludedOutboundPorts(metadata: unknown): ReadonlySet<number> {
  const ports = parsePortList(getField(metadata, 'ANNOTATIONS', EXCLUDE_OUTBOUND) ?? '');
  return ports === null || ports === 'all' ? new Set() : ports;
}

/** Whether the rules hand connections to `port` to the proxy; `null` where that is not known. */
export function isRedirected(redirection: Redirection, port: number): boolean | null {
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

/** Since 1.12 the pod's annotations are in the metadata that Envoy shows. */
const ANNOTATIONS_SINCE = 12;

/** Whether an answer without an annotation says that there is none. */
function isRedirectionKnown(metadata: unknown, proxyMinor: number | null): boolean {
  const annotated = getField(metadata, 'ANNOTATIONS') !== undefined;
  return annotated || (proxyMinor !== null && proxyMinor >= ANNOTATIONS_SINCE);
}

/** The minor of Istio 1 that the proxy is of; `null` where it does not say. */
function readMinorVersion(metadata: unknown): number | null {
  const match = /^1\.(\d{1,3})(?:\D|$)/.exec(getString(metadata, 'ISTIO_VERSION') ?? '');
  return match === null ? null : Number(match[1]);
}

/** `*` is all; `null` where the text is no list of ports. */
function parsePortList(value: unknown): ReadonlySet<number> | 'all' | null {
  if (typeof value !== 'string') return null;
  const entries = value.split(',').map((entry) => entry.trim());
  if (entries.includes('*')) return 'all';
  const ports = entries.filter((entry) => entry !== '');
  return ports.every((entry) => /^\d{1,5}$/.test(entry)) ? new Set(ports.map(Number)) : null;
}
