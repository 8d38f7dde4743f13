import type { Endpoint } from '../../../model/socket.ts';
import { parseAddress } from '../../../sockets/printed-address.ts';
import type { Tool } from './formats.ts';

/** What a printed end of a connection says. */
interface PrintedEnd {
  readonly endpoint: Endpoint;
  /** True where a name stood for the address or the port. */
  readonly named: boolean;
  /** True where the tool may have cut the address short: the text that is left ends in `…`. */
  readonly cut: boolean;
}

/** A name says no number, a port may have been cut off, or it is no end of a connection. */
export type UnreadEnd = 'name' | 'cut-port' | 'bad-address';

/** The width of an address column, into which `netstat` of Linux fits an address without `-W`. */
const COLUMN_CHARS = 23;

/**
 * `ADDRESS:PORT` as Linux and Windows print it, or `ADDRESS.PORT` as BSD and macOS do; `*` stands for port 0.
 * Names are read for the ports that matter and for the loopback address. Those of hosts are cut short by all but
 * `lsof`, and tell hosts apart there alone.
 */
export function readEnd(text: string, tool: Tool): PrintedEnd | UnreadEnd {
  const at = text.lastIndexOf(isDotted(text) ? '.' : ':');
  const host = text.slice(0, at);
  const service = text.slice(at + 1);
  const isFull = tool === 'netstat' && text.length === COLUMN_CHARS;
  if (at < 1) return 'bad-address';
  if (service === '') return isFull ? 'cut-port' : 'bad-address';
  const port = portOf(service);
  if (port === null) return 'bad-address';
  const address = parseAddress(host);
  const named = !/^(?:\d+|\*)$/.test(service);
  if (port === 'unknown') return address === null && isBroken(host) ? 'bad-address' : 'name';
  const end = (found: string, by: 'name' | 'cut' | 'number'): PrintedEnd => ({
    endpoint: { address: found, port },
    named: named || by === 'name',
    cut: by === 'cut',
  });
  if (address !== null) {
    const isCut = isFull && host.includes(':') && !host.includes('[');
    // busybox cuts the whole text, net-tools the address alone, which then is not whole.
    if (isCut && /^::ffff:[\d.]+$/i.test(host) && port < 10_000) return 'cut-port';
    return end(address, isCut ? 'cut' : 'number');
  }
  // Also with a domain, or with its end cut off.
  if (/^(?:ip6-)?(?:localhost|loopback)/i.test(host))
    return end(host.includes('6') ? '::1' : '127.0.0.1', 'name');
  // Part of an IPv6 address, which does not read as a whole one.
  if (host.length > 12 && /^[\da-f]*:[\da-f:.]*:[\da-f:.]*$/i.test(host))
    return end(`${host.toLowerCase()}…`, 'cut');
  if (isBroken(host)) return 'bad-address';
  const isWholeName = tool === 'lsof' && /^[a-z\d_][\w.-]*$/i.test(host);
  return isWholeName ? end(host.toLowerCase(), 'name') : 'name';
}

/** Whether a text that is no address has only characters of one. */
function isBroken(host: string): boolean {
  return /^[\d.]+$/.test(host) || (/^[\da-f:.]+$/i.test(host) && host.includes(':'));
}

/** Whether a dot stands before the port, as BSD and macOS print it: after the last colon. */
export function isDotted(text: string): boolean {
  return !text.endsWith(']') && text.lastIndexOf('.') > text.lastIndexOf(':');
}

/** `unknown` for a service that is none of ours, `null` for what is neither a port nor a name. */
function portOf(service: string): number | 'unknown' | null {
  if (service === '*') return 0;
  if (/^\d+$/.test(service)) return Number(service) <= 65_535 ? Number(service) : null;
  if (!/^[a-z\d][\w.+/-]*$/i.test(service)) return null;
  return SERVICES.get(service.toLowerCase()) ?? 'unknown';
}

/**
 * Names that tools print for ports without `-n`, of the ports that a profile or a mesh proxy uses: from the
 * IANA registry of service names, and from `/etc/services` of Debian where it differs. Lower case.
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
