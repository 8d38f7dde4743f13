import { toCanonicalAddress } from '../../../common/input/hosts.ts';
import type { Address } from '../../../common/model/socket.ts';

/** Matches `[IPv6]:port` and `IPv4:port`. */
const LOGGED_ENDPOINT = /(?:\[([\da-f:]+)\]|\b(\d+(?:\.\d+){3})):(\d+)/g;

/** Lists the endpoints that log lines name. The addresses are normalized, because Java does not shorten IPv6. */
export function listLoggedEndpoints(
  lines: readonly string[],
): { readonly address: Address; readonly port: number }[] {
  return lines
    .flatMap((line) => [...line.matchAll(LOGGED_ENDPOINT)])
    .flatMap(([, ipv6, ipv4, port]) => {
      const address = toCanonicalAddress(ipv6 ?? ipv4 ?? '');
      return address === null ? [] : { address, port: Number(port) };
    });
}
