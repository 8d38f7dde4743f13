import { isHostName, isWildcard, toCanonicalAddress } from '../../../common/input/hosts.ts';
import { listStatusPorts, type Profile } from '../../../common/model/profile.ts';
import { formatOwner, isLoopback, type Owner } from '../../../common/model/socket.ts';

const MAX_ENDPOINT_LENGTH = 512;

/** Extracts the host from a URL, a `host:port` pair or a bare host. Returns null for a wildcard or invalid host. */
export function extractHost(endpoint: unknown): string | null {
  if (typeof endpoint !== 'string' || endpoint.length > MAX_ENDPOINT_LENGTH) return null;
  const [, bracketed, plain] =
    /^(?:\w+:\/\/)?(?:\[([^\]]+)\]|([^:/]+))(?::\d+)?(?:\/|$)/.exec(endpoint) ?? [];
  const host = bracketed ?? plain ?? endpoint;
  const address = toCanonicalAddress(host);
  if (address !== null) return isWildcard(address) ? null : address;
  return isHostName(host) ? host : null;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /**
   * True if the server listens on a wildcard address, so that `::1` is tried if `host` refuses. /proc
   * does not show whether a listener on `::` also accepts IPv4 connections.
   */
  readonly mayBeIPv6Only?: boolean;
  /** Changes when the server opens the port again. It is undefined if nothing is known to listen there. */
  readonly listenerId?: string | undefined;
}

/**
 * The listening sockets and IP addresses of this pod, from which the address for status requests is
 * chosen.
 */
export interface LocalListeners {
  readonly listeners: readonly {
    readonly address: string;
    readonly port: number;
    readonly inode?: number | undefined;
    readonly owner?: Owner | undefined;
  }[];
  /**
   * The pod's own IP addresses. Status requests can carry credentials, so they are sent only to
   * these addresses or to loopback.
   */
  readonly localAddresses: readonly string[];
}

/**
 * Chooses an address and port on which the local server listens for status requests. Some servers
 * listen only on the pod IP or only on a TLS port. The function picks the first open port in
 * `ports`, or `fallbackPort` if it finds none.
 */
export function chooseLocalServerEndpoint(
  ports: readonly number[],
  fallbackPort: number,
  { listeners, localAddresses }: LocalListeners,
): Endpoint {
  const port = ports.find((candidate) => listeners.some((listener) => listener.port === candidate));
  const open = listeners.filter((listener) => listener.port === port);
  const bound = open.map(({ address }) => address);
  const host = bound.includes('*')
    ? undefined
    : ['127.0.0.1', '::1', ...localAddresses, ...bound.filter(isLoopback)].find((address) =>
        bound.includes(address),
      );
  return {
    host: host ?? '127.0.0.1',
    port: port ?? fallbackPort,
    mayBeIPv6Only: bound.includes('*'),
    listenerId:
      port === undefined
        ? undefined
        : open
            .map(({ inode }) => inode)
            .sort()
            .join(),
  };
}

/** The default of ZooKeeper's `admin.serverPort`. */
const ZOOKEEPER_ADMIN_PORT = 8080;

export function listAdminPorts({ status }: Profile): number[] {
  return status?.protocol === 'zookeeper' ? [ZOOKEEPER_ADMIN_PORT] : [];
}

/**
 * Finds the server's own HTTP port for administration, which shows what its status port may deny. Many programs use
 * such a port, so it counts only if it belongs to the same user as the server's status port.
 */
export function findAdminServer(profile: Profile, local: LocalListeners): Endpoint | undefined {
  const statusPorts = listStatusPorts(profile);
  const serverOwners = local.listeners
    .filter(({ port }) => statusPorts.includes(port))
    .flatMap(({ owner }) => (owner && formatOwner(owner)) ?? []);
  const listeners = local.listeners.filter(
    ({ owner }) => owner !== undefined && serverOwners.some((one) => one === formatOwner(owner)),
  );
  const endpoint = chooseLocalServerEndpoint(listAdminPorts(profile), 0, { ...local, listeners });
  return endpoint.port === 0 ? undefined : endpoint;
}
