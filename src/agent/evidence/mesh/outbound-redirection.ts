import ipaddr from 'ipaddr.js';
import type { Address } from '../../../common/model/socket.ts';
import { getString } from '../../../common/util/pure/json-fields.ts';

/**
 * Returns true if the pod's annotations let connections to `port` on other members bypass the
 * proxy. The conditions have the order of Istio's iptables rules (`Run` in
 * `tools/istio-iptables/pkg/capture/run.go`). The members share a pod network, so this pod's
 * addresses represent theirs.
 */
export function bypassesProxyOutbound(
  annotations: unknown,
  podAddresses: readonly Address[],
  port: number,
): boolean {
  const readList = (name: string, fallback = ''): string[] =>
    (getString(annotations, `traffic.sidecar.istio.io/${name}`) ?? fallback)
      .split(',')
      .map((entry) => entry.trim())
      .filter((entry) => entry !== '');
  if (readList('excludeOutboundPorts').includes(String(port))) return true;
  const isPortIncluded = readList('includeOutboundPorts').includes(String(port));
  const excluded = readList('excludeOutboundIPRanges');
  const included = readList('includeOutboundIPRanges', '*');
  const isBypassed = (address: Address): boolean =>
    excluded.some((range) => isInRange(address, range) === true) ||
    (!isPortIncluded && included.every((range) => isInRange(address, range) === false));
  return podAddresses.length > 0 && podAddresses.every(isBypassed);
}

/** Returns null if `range` is not in CIDR notation, as is the case for `*`. */
export function isInRange(address: Address, range: string): boolean | null {
  if (!ipaddr.isValidCIDR(range)) return null;
  const [network, prefixBits] = ipaddr.parseCIDR(range);
  const parsed = ipaddr.parse(address);
  return parsed.kind() === network.kind() && parsed.match(network, prefixBits);
}
