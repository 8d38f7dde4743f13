import { parseAddress } from '../../../agent/sockets/printed-address.ts';
import type { Endpoint } from '../../../common/model/socket.ts';
import type { SocketToolName } from './formats.ts';

/** A parsed local or remote `ADDRESS:PORT` column of netstat, ss or lsof output. */
interface ParsedEndpoint {
  readonly endpoint: Endpoint;
  /**
   * True if the tool printed a host or service name, such as `localhost:http-alt`, instead of
   * numbers.
   */
  readonly named: boolean;
  /** True if the tool may have truncated the address. An incomplete address ends in `…`. */
  readonly truncated: boolean;
}

/**
 * Why an endpoint could not be parsed: it has an unknown name, a truncated port or an invalid
 * address.
 */
export type EndpointParseError = 'name' | 'cut-port' | 'bad-address';

/** Without `-W`, Linux `netstat` truncates an endpoint to this width. */
const COLUMN_CHARS = 23;

/**
 * Parses `ADDRESS:PORT` (Linux, Windows) or `ADDRESS.PORT` (BSD, macOS). The port `*` becomes 0.
 * Known service names and `localhost` are resolved. Other host names are accepted only from `lsof`,
 * because the other tools truncate them.
 */
export function parseEndpoint(
  text: string,
  tool: SocketToolName,
): ParsedEndpoint | EndpointParseError {
  const at = text.lastIndexOf(hasDottedPort(text) ? '.' : ':');
  const host = text.slice(0, at);
  const service = text.slice(at + 1);
  const isFull = tool === 'netstat' && text.length === COLUMN_CHARS;
  if (at < 1) return 'bad-address';
  if (service === '') return isFull ? 'cut-port' : 'bad-address';
  const port = parsePort(service);
  if (port === null) return 'bad-address';
  const address = parseAddress(host);
  const named = !/^(?:\d+|\*)$/.test(service);
  if (port === 'unknown')
    return address === null && isDamagedAddress(host) ? 'bad-address' : 'name';
  const end = (found: string, by: 'name' | 'truncated' | 'number'): ParsedEndpoint => ({
    endpoint: { address: found, port },
    named: named || by === 'name',
    truncated: by === 'truncated',
  });
  if (address !== null) {
    const isTruncated = isFull && host.includes(':') && !host.includes('[');
    // BusyBox truncates the end of the column, including the port. net-tools truncates only the
    // address.
    if (isTruncated && /^::ffff:[\d.]+$/i.test(host) && port < 10_000) return 'cut-port';
    return end(address, isTruncated ? 'truncated' : 'number');
  }
  // Match only the start of the host name, so that `localhost.localdomain` and its truncated forms
  // also resolve to loopback.
  if (/^(?:ip6-)?(?:localhost|loopback)/i.test(host))
    return end(host.includes('6') ? '::1' : '127.0.0.1', 'name');
  // This pattern matches a truncated IPv6 address.
  if (host.length > 12 && /^[\da-f]*:[\da-f:.]*:[\da-f:.]*$/i.test(host))
    return end(`${host.toLowerCase()}…`, 'truncated');
  if (isDamagedAddress(host)) return 'bad-address';
  const isWholeName = tool === 'lsof' && /^[a-z\d_][\w.-]*$/i.test(host);
  return isWholeName ? end(host.toLowerCase(), 'name') : 'name';
}

/** Returns whether an unparsable host looks like a damaged IP address rather than a name. */
function isDamagedAddress(host: string): boolean {
  return /^[\d.]+$/.test(host) || (/^[\da-f:.]+$/i.test(host) && host.includes(':'));
}

/** Returns whether a dot separates the port from the address, as on BSD and macOS. */
export function hasDottedPort(text: string): boolean {
  return !text.endsWith(']') && text.lastIndexOf('.') > text.lastIndexOf(':');
}

/**
 * Parses a port number or service name. Returns `unknown` for an unrecognized name and `null` for
 * invalid text.
 */
export function parsePort(service: string): number | 'unknown' | null {
  if (service === '*') return 0;
  if (/^\d+$/.test(service)) return Number(service) <= 65_535 ? Number(service) : null;
  if (!/^[a-z\d][\w.+/-]*$/i.test(service)) return null;
  return SERVICES.get(service.toLowerCase()) ?? 'unknown';
}

/**
 * Maps the service names that netstat, ss and lsof print without `-n` back to port numbers. The map
 * covers the ports of the supported systems and of mesh proxies. The sources are the IANA service
 * name registry and Debian's `/etc/services`.
 */
const SERVICES: ReadonlyMap<string, number> = new Map([
  ['eforward', 2181],
  ['lnvconsole', 2281],
  ['etcd-client', 2379],
  ['etcd-server', 2380],
  ['spcsdlobby', 2888],
  ['mysql', 3306],
  ['ciphire-serv', 3888],
  ['cedros_fds', 4140],
  ['oidsr', 4143],
  ['epmd', 4369],
  ['krb524', 4444],
  ['nv-video', 4444],
  ['tram', 4567],
  ['bmc-reporting', 4568],
  ['amqps', 5671],
  ['amqp', 5672],
  ['redis', 6379],
  ['afs3-fileserver', 7000],
  ['bbs', 7000],
  ['afs3-callback', 7001],
  ['http-alt', 8080],
  ['webcache', 8080],
  ['trivnet1', 8200],
  ['trivnet2', 8201],
  ['tmi', 8300],
  ['pcsync-https', 8443],
  ['fmtp', 8500],
  ['cmtp-mgt', 8501],
  ['xmlipcregsvc', 9092],
  ['copycat', 9093],
  ['wap-wsp', 9200],
  ['vrace', 9300],
  ['hydap', 15_000],
  ['dnp', 20_000],
]);
