import { hashText } from '../../../common/util/pure/hash.ts';
import { getString } from '../../../common/util/pure/json-fields.ts';
import { isEvaluatedRbacFilter } from './authorization.ts';
import type { PathSide, PortPath } from './path.ts';

/** These fields only label a resource, or have been evaluated for the port (`filter_disabled`). */
const IGNORED_FIELDS = ['metadata', 'stat_prefix', 'alt_stat_name', 'decorator', 'filter_disabled'];
/** The fields that the EnvoyFilter for `slow-elections` sets on the leader's port only. */
const RETRY_FIELDS = ['max_connect_attempts', 'backoff_options'];
/** Istio's configuration is about 20 levels deep. The limit protects the stack. */
const MAX_DEPTH = 64;

/**
 * Hashes the settings on a port's path. Every field counts unless it is known to be irrelevant, so
 * that an unknown setting on one port changes that port's digest.
 */
export function computePathDigest({ port, outbound, inbound }: PortPath): string {
  const sides = [serializeSide(outbound, port, false), serializeSide(inbound, port, true)];
  return hashToHex(sides.join('\n'));
}

function serializeSide(side: PathSide | null, port: number, isInbound: boolean): string {
  if (side === null) return 'bypassed';
  const ignored = new Set([...IGNORED_FIELDS, ...(isInbound ? RETRY_FIELDS : [])]);
  // Istio writes the port as in `inbound|80||`, `0.0.0.0_80`, `HOST:80` and `outbound_.80_._.HOST`.
  const portInName = new RegExp(`(?<=^|[|_:]|_[.])${port}(?!\\d)`, 'g');
  const serialize = (value: unknown, depth: number): string => {
    if (typeof value !== 'object' || value === null || depth > MAX_DEPTH)
      return typeof value === 'object' ? 'null' : String(value).replace(portInName, 'PORT');
    if (Array.isArray(value)) {
      const items = isInbound ? removeEvaluatedRbac(value) : value;
      return `[${items.map((item) => serialize(item, depth + 1)).join()}]`;
    }
    // Envoy prints the entries of a protobuf map in no fixed order.
    const fields = Object.entries(value)
      .filter(([name]) => !ignored.has(name))
      .map(([name, field]) => `${name}=${serialize(field, depth + 1)}`);
    return `{${fields.sort().join()}}`;
  };
  // Each member has its own copy of the outbound listener, and their number must not matter.
  const parts = [...side.listenerFilters, ...side.chains, ...side.clusters];
  return [...new Set(parts.map((part) => serialize(part, 0)))].sort().join();
}

/**
 * Removes the RBAC filters whose result is reported as the port's `denial`. With a CUSTOM policy,
 * an RBAC filter selects the ports that need external authorization, so the filters are kept.
 */
function removeEvaluatedRbac(filters: readonly unknown[]): readonly unknown[] {
  return filters.some((filter) => getString(filter, 'name')?.endsWith('.ext_authz'))
    ? filters
    : filters.filter((filter) => !isEvaluatedRbacFilter(filter));
}

function hashToHex(text: string): string {
  return hashText(text).toString(16).padStart(8, '0');
}
