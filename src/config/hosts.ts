import ipaddr from 'ipaddr.js';
import type { HostName } from '../model/settings.ts';
import type { Address } from '../model/socket.ts';
import { Problem, quote } from './problem.ts';

/**
 * An address in its shortest form, IPv4-mapped ones as plain IPv4; `null` where the text is none.
 * IPv6 may stand in brackets. Only the dotted-decimal form of IPv4 counts: what else the C library
 * takes (`10.1`, `010.0.0.1`) means another address than it seems to.
 */
export function normalAddress(text: string): Address | null {
  if (ipaddr.IPv4.isValidFourPartDecimal(text)) return text;
  const bare = text.startsWith('[') && text.endsWith(']') ? text.slice(1, -1) : text;
  if (!bare.includes(':') || bare.includes('%') || !ipaddr.IPv6.isValid(bare)) return null;
  return ipaddr.process(bare).toString();
}

export function isWildcard(address: Address): boolean {
  return address === '0.0.0.0' || address === '::';
}

/** One of the pod's own addresses. */
export function parsePodAddress(text: string): Address {
  const address = normalAddress(text);
  if (address === null) {
    throw new Problem(`${quote(text)} is not an IP address; write it as 10.0.0.7 or fd00::7`);
  }
  if (isWildcard(address)) {
    throw new Problem(`${quote(text)} means every address; write the pod's own`);
  }
  return address;
}

/** A host by name or address, as one entry of a member list. */
export function parseHost(text: string): HostName {
  const address = normalAddress(text);
  if (address !== null) {
    if (isWildcard(address)) {
      throw new Problem(`${quote(text)} means every address; write the member's own`);
    }
    return { name: address, literal: true };
  }
  if (isHostName(text)) return { name: text, literal: false };
  throw new Problem(whatIsWrong(text));
}

/** A Kubernetes service, alone or with its namespace and domain. */
export function parseServiceName(text: string): string {
  if (isHostName(text)) return hostKey(text);
  throw new Problem(
    `${quote(text)} is not the name of a service; write it as zk or zk.default.svc`,
  );
}

/** A name of 254 characters with two ports, or with a third by mistake. */
const LONGEST_WITH_PORTS = 300;

function whatIsWrong(text: string): string {
  if (/^server\.\d+\s*=/i.test(text)) {
    return `${quote(text)} is a line of zoo.cfg; write only the name, or name the file with --members-file`;
  }
  // Of what could be a host at all: the expression tries each colon of a longer text.
  const withPort = /^(.*?):\d+(?::\d+)*$/.exec(text.slice(0, LONGEST_WITH_PORTS))?.[1];
  if (withPort !== undefined && (normalAddress(withPort) !== null || isHostName(withPort))) {
    return `${quote(text)} has a port; write ${quote(withPort)}, and set other ports with --ports`;
  }
  if (text.includes('%') && normalAddress(text.replace(/%[^\]]*/, '')) !== null) {
    return `${quote(text)} names an interface; leave out the part from the % on`;
  }
  return `${quote(text)} is neither an IP address nor a host name; write it as 10.0.0.7, fd00::7 or zk-0.zk`;
}

/**
 * RFC 1123 names, underscores allowed as Docker's resolver knows them, with or without the root's dot.
 * The last label is never all digits: such text is a mistyped address.
 */
export function isHostName(text: string): boolean {
  const labels = text.replace(/\.$/, '').split('.');
  return (
    text.length <= 254 &&
    labels.every((label) => /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/i.test(label)) &&
    !/^\d+$/.test(labels.at(-1) ?? '')
  );
}

/** What two spellings of one host have in common: case and the root's dot do not count. */
export function hostKey(name: string): string {
  return name.replace(/\.$/, '').toLowerCase();
}

/** An address with a port; a `host` of `null` is every address of both families, or loopback of either. */
interface HostPort {
  readonly host: string | null;
  readonly port: number;
}

/** `[HOST:]PORT`: without a host, or with `*` for it: every address of both families. Port 0 takes a free one. */
export function parseListen(text: string): HostPort {
  const [, host = '', digits] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? [];
  if (digits === undefined) {
    throw new Problem(`${quote(text)} has no port; write it as 4888 or 127.0.0.1:4888`);
  }
  const port = Number(digits);
  if (port > 65_535) {
    throw new Problem(`${quote(text)} has no valid port; write a number from 0 to 65535`);
  }
  return { host: listenHost(host, text), port };
}

function listenHost(host: string, text: string): string | null {
  if (host === '' || host === '*') return null;
  if (host.includes(':') && !host.startsWith('[')) {
    throw new Problem(
      `${quote(text)} is ambiguous; put an IPv6 address in brackets, as [::1]:4888`,
    );
  }
  const address = normalAddress(host);
  if (address !== null) return address;
  if (isHostName(host)) return host;
  throw new Problem(`${quote(text)} has no host; write it as 4888 or 127.0.0.1:4888`);
}

/**
 * Where a mesh proxy's admin is, as `15000` or `[::1]:15000`. It has no authentication: whatever is not
 * the pod's own loopback is not asked, since an admin that is no longer there would be another's.
 */
export function parseEnvoyAdmin(text: string): HostPort {
  const [, host = 'localhost', digits = ''] = /^(?:(.*):)?(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  const isBare = host.includes(':') && !host.startsWith('[');
  const address = isBare ? null : normalAddress(host);
  const isLoopback = address === '::1' || address?.startsWith('127.') === true;
  if (port < 1 || port > 65_535 || !(isLoopback || host === 'localhost')) {
    throw new Problem(
      `${quote(text)} is not the admin interface of this pod's proxy; write its port, such as 15000, or a loopback address and the port, such as 127.0.0.1:15000 or [::1]:15000`,
    );
  }
  return { host: address, port };
}
