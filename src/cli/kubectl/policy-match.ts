/** What the evaluations of NetworkPolicies and AuthorizationPolicies share. */
import ipaddr from 'ipaddr.js';
import { isInRange } from '../../agent/evidence/mesh/outbound-redirection.ts';
import { type Match, matchAny } from '../../common/util/pure/match.ts';
import type { PodObject } from './objects.ts';

export interface PodConnection {
  readonly from: PodObject;
  readonly to: PodObject;
  readonly port: number;
}

export interface PolicyVerdict {
  readonly isAllowed: Match;
  /** The policies that are responsible if the connection is not known to be allowed. */
  readonly policies: readonly {
    readonly metadata: { readonly name: string; readonly namespace?: string | null | undefined };
  }[];
}

/** In both kinds of policy, an empty list of alternatives restricts nothing. */
export function matchIfListed<T>(
  list: readonly T[] | null | undefined,
  match: (item: T) => Match,
): Match {
  return list?.length ? matchAny(list.map(match)) : true;
}

/** `block` is an address or a CIDR range. */
export function matchAddress(address: string | null | undefined, block: string): Match {
  if (!address || !ipaddr.isValid(address)) return null;
  const hostBits = block.includes(':') ? 128 : 32;
  return isInRange(address, block.includes('/') ? block : `${block}/${hostBits}`);
}
