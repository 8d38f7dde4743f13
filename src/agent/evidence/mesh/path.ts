import type { EnvoyPortConfig } from '../../../common/model/evidence.ts';
import { MAX_NAMED_RESOURCES } from '../../../common/model/evidence-schema.ts';
import { getField, getIntegerOrZero, getList } from '../../../common/util/pure/json-fields.ts';
import { listPolicyNames } from './authorization.ts';
import { type FilterChains, findOriginatingIstioResource } from './listeners.ts';

/** The Envoy resources through which one proxy passes a connection between two members. */
export interface PathSide {
  readonly listenerFilters: readonly unknown[];
  readonly chains: FilterChains;
  readonly clusters: readonly unknown[];
}

/**
 * The path of a connection between two members. The members share a pod template, so this proxy's
 * inbound side represents that of the receiver. A side is null if it bypasses the proxy.
 */
export interface PortPath {
  readonly port: number;
  readonly outbound: PathSide | null;
  readonly inbound: PathSide | null;
}

/** Lists the listener filters that are enabled for connections to `port`. */
export function listListenerFilters(listeners: readonly unknown[], port: number): unknown[] {
  return listeners
    .flatMap((listener) => getList(listener, 'listener_filters'))
    .filter((filter) => !matchesPort(getField(filter, 'filter_disabled'), port));
}

/** Evaluates the predicates that Istio generates: a list of port ranges, or its negation. */
function matchesPort(predicate: unknown, port: number): boolean {
  const negated = getField(predicate, 'not_match');
  const inner = negated ?? predicate;
  const isListed = [inner, ...getList(inner, 'or_match', 'rules')].some((rule) => {
    const range = getField(rule, 'destination_port_range');
    const readBound = (name: string): number => getIntegerOrZero(range, name) ?? 0;
    return readBound('start') <= port && port < readBound('end');
  });
  return negated === undefined ? isListed : !isListed;
}

const RESOURCE_KINDS = [
  ['virtual-service', 'VirtualService'],
  ['destination-rule', 'DestinationRule'],
  ['sidecar', 'Sidecar'],
] as const;

/**
 * Lists the Istio resources that the path's configuration names. Istio does not record the names of
 * PeerAuthentications, EnvoyFilters or Sidecar resources without ingress rules.
 */
export function listPathResources({
  outbound,
  inbound,
}: PortPath): NonNullable<EnvoyPortConfig['resources']> {
  const configs = [outbound, inbound].flatMap((side) =>
    side === null ? [] : [...side.chains, ...side.clusters],
  );
  const origins = RESOURCE_KINDS.flatMap(([segment, kind]) =>
    configs
      .flatMap((config) => findOriginatingIstioResource(config, segment) ?? [])
      .map((name) => ({ kind, ...name })),
  );
  const policies = listPolicyNames(inbound?.chains ?? []).map((name) => ({
    kind: 'AuthorizationPolicy',
    ...name,
  }));
  const distinct = new Map([...origins, ...policies].map((one) => [JSON.stringify(one), one]));
  return [...distinct.values()].slice(0, MAX_NAMED_RESOURCES);
}
