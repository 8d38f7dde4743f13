import ipaddr from 'ipaddr.js';
import type { HostName } from '../model/settings.ts';
import type { Address } from '../model/socket.ts';
import { quote, UsageError } from './usage-error.ts';

/**
 * Returns the canonical form of an IP address, or `null` if the text is not an address. IPv4-mapped
 * addresses become IPv4, and IPv6 may be in brackets. IPv4 must be dotted decimal, because the
 * other forms that libc accepts (`10.1`, `010.0.0.1`) are easy to misread.
 */
export function toCanonicalAddress(text: string): Address | null {
  if (ipaddr.IPv4.isValidFourPartDecimal(text)) return text;
  const bare = text.startsWith('[') && text.endsWith(']') ? text.slice(1, -1) : text;
  if (!bare.includes(':') || bare.includes('%') || !ipaddr.IPv6.isValid(bare)) return null;
  return ipaddr.process(bare).toString();
}

export function isWildcard(address: Address): boolean {
  return address === '0.0.0.0' || address === '::';
}

/** Parses one entry of `--pod-ip`. */
export function parsePodAddress(text: string): Address {
  const address = toCanonicalAddress(text);
  if (address === null) {
    throw new UsageError(
      `${quote(text)} is not an IP address; use a value such as 10.0.0.7 or fd00::7`,
    );
  }
  if (isWildcard(address)) {
    throw new UsageError(`${quote(text)} is a wildcard address; use the pod's own address`);
  }
  return address;
}

/** Parses one entry of a member list: a host name or an IP address. */
export function parseHost(text: string): HostName {
  const address = toCanonicalAddress(text);
  if (address !== null) {
    if (isWildcard(address)) {
      throw new UsageError(`${quote(text)} is a wildcard address; use the member's own address`);
    }
    return { name: address, literal: true };
  }
  if (isHostName(text)) return { name: text, literal: false };
  throw new UsageError(explainInvalidHost(text));
}

/** Parses the name of a Service, optionally followed by its namespace and domain. */
export function parseServiceName(text: string): string {
  if (isHostName(text)) return normalizeHostName(text);
  throw new UsageError(
    `${quote(text)} is not a valid Service name; use a value such as zk or zk.default.svc`,
  );
}

/**
 * The number of characters that are searched for a `host:port` pattern. The limit fits a host name
 * of 254 characters followed by several ports.
 */
const MAX_HOST_WITH_PORTS_LENGTH = 300;

function explainInvalidHost(text: string): string {
  if (/^server\.\d+\s*=/i.test(text)) {
    return `${quote(text)} is a line of zoo.cfg; specify only the host name, or pass the whole file with --members-file`;
  }
  // The text is truncated because the regular expression backtracks at every colon.
  const withPort = /^(.*?):\d+(?::\d+)*$/.exec(text.slice(0, MAX_HOST_WITH_PORTS_LENGTH))?.[1];
  if (withPort !== undefined && (toCanonicalAddress(withPort) !== null || isHostName(withPort))) {
    return `${quote(text)} must not include a port; use ${quote(withPort)}, and set non-default ports with --ports`;
  }
  if (text.includes('%') && toCanonicalAddress(text.replace(/%[^\]]*/, '')) !== null) {
    return `${quote(text)} must not include an IPv6 zone; remove the % and the interface name`;
  }
  return `${quote(text)} is neither an IP address nor a host name; use a value such as 10.0.0.7, fd00::7 or zk-0.zk`;
}

/**
 * Accepts RFC 1123 host names, with an optional trailing dot. Underscores are allowed because
 * Docker's resolver accepts them. A numeric last label is rejected as a mistyped IP address.
 */
export function isHostName(text: string): boolean {
  const labels = text.replace(/\.$/, '').split('.');
  return (
    text.length <= 254 &&
    labels.every((label) => /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/i.test(label)) &&
    !/^\d+$/.test(labels.at(-1) ?? '')
  );
}

/** Normalizes a host name for comparison: lower case, without a trailing dot. */
export function normalizeHostName(name: string): string {
  return name.replace(/\.$/, '').toLowerCase();
}

/** A host and port. A `null` host means all addresses for a listener, and loopback for a client. */
interface HostPort {
  readonly host: string | null;
  readonly port: number;
}

/** Parses `[HOST:]PORT`. An empty host or `*` means all addresses, and port 0 picks a free port. */
export function parseListenAddress(text: string): HostPort {
  const [, host = '', digits] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? [];
  if (digits === undefined) {
    throw new UsageError(`${quote(text)} has no port; use a value such as 4888 or 127.0.0.1:4888`);
  }
  const port = Number(digits);
  if (port > 65_535) {
    throw new UsageError(`${quote(text)} has no valid port; use a number from 0 to 65535`);
  }
  return { host: parseListenHost(host, text), port };
}

function parseListenHost(host: string, text: string): string | null {
  if (host === '' || host === '*') return null;
  if (host.includes(':') && !host.startsWith('[')) {
    throw new UsageError(
      `${quote(text)} is ambiguous; put an IPv6 address in brackets, as [::1]:4888`,
    );
  }
  const address = toCanonicalAddress(host);
  if (address !== null) return address;
  if (isHostName(host)) return host;
  throw new UsageError(
    `${quote(text)} has an invalid host; use a value such as 4888 or 127.0.0.1:4888`,
  );
}

/**
 * Parses the address of Envoy's admin interface, such as `15000` or `[::1]:15000`. Only loopback is
 * accepted, because the interface has no authentication and any other address could belong to
 * another pod's proxy.
 */
export function parseEnvoyAdminAddress(text: string): HostPort {
  const [, host = 'localhost', digits = ''] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  const isBare = host.includes(':') && !host.startsWith('[');
  const address = isBare ? null : toCanonicalAddress(host);
  const isLoopback = address === '::1' || address?.startsWith('127.') === true;
  if (port < 1 || port > 65_535 || !(isLoopback || host === 'localhost')) {
    throw new UsageError(
      `${quote(text)} is not a valid address for this pod's Envoy admin interface; use a port, such as 15000, or a loopback address and the port, such as 127.0.0.1:15000 or [::1]:15000`,
    );
  }
  return { host: address, port };
}

export function parseNamespaceName(text: string): string {
  if (/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/.test(text)) return text;
  throw new UsageError(
    `${quote(text)} is not the name of a namespace; use at most 63 lowercase letters, digits and hyphens`,
  );
}
