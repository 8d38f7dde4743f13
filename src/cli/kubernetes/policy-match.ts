/** The three-valued logic with which policies are evaluated. */
import ipaddr from 'ipaddr.js';
import { isInRange } from '../../collectors/envoy/outbound-redirection.ts';
import type { PodObject } from './objects.ts';

/** Null means that the result depends on something unknown. */
export type Match = boolean | null;

export interface PodConnection {
  readonly from: PodObject;
  readonly to: PodObject;
  readonly port: number;
}

export interface PolicyVerdict {
  readonly isAllowed: Match;
  /** The policies that are responsible if the connection is not known to be allowed. */
  readonly policies: readonly { readonly metadata: { name: string; namespace: string } }[];
}

export function matchAny(matches: readonly Match[]): Match {
  if (matches.includes(true)) return true;
  return matches.includes(null) ? null : false;
}

export function matchAll(matches: readonly Match[]): Match {
  return negate(matchAny(matches.map(negate)));
}

export function negate(match: Match): Match {
  return match === null ? null : !match;
}

/** In both kinds of policy, an empty list of alternatives restricts nothing. */
export function matchIfListed<T>(
  list: readonly T[] | null | undefined,
  match: (item: T) => Match,
): Match {
  return list?.length ? matchAny(list.map(match)) : true;
}

/** `block` is an address or a CIDR range. */
export function matchAddress({ status: { podIP } }: PodObject, block: string): Match {
  if (!podIP || !ipaddr.isValid(podIP)) return null;
  const hostBits = block.includes(':') ? 128 : 32;
  return isInRange(podIP, block.includes('/') ? block : `${block}/${hostBits}`);
}
