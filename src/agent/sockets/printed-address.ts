import { isIPv4, isIPv6 } from 'node:net';
import ipaddr from 'ipaddr.js';
import type { Address } from '../../common/model/socket.ts';

/**
 * Normalizes an address printed by `ss` or `netstat -n`. Brackets and the interface scope are
 * removed, IPv4-mapped addresses become IPv4, and wildcards become `*`. Returns `null` for a host
 * name.
 */
export function parseAddress(text: string): Address | null {
  const bare = text.replace(/%[^\]]*/, '').replace(/^\[(.*)\]$/, '$1');
  if (bare === '*') return '*';
  if (isIPv4(bare)) return bare === '0.0.0.0' ? '*' : bare;
  if (!isIPv6(bare)) return null;
  const parsed = ipaddr.IPv6.parse(bare);
  const plain = parsed.isIPv4MappedAddress() ? parsed.toIPv4Address() : parsed;
  const shortest = plain.toString();
  return shortest === '::' || shortest === '0.0.0.0' ? '*' : shortest;
}
