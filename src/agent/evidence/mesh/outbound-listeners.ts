import { getList, getString } from '../../../common/util/pure/json-fields.ts';
import {
  type FilterChains,
  findOriginatingIstioResource,
  listActiveListeners,
  listChains,
  listServingChains,
  readListenerPort,
  WILDCARD_ADDRESSES,
} from './listeners.ts';

/** The part of Envoy's outbound listeners that handles connections to the members on one port. */
interface OutboundRoute {
  /** True if no listener matches, so that Istio's `virtualOutbound` listener keeps the connection. */
  readonly isDefault: boolean;
  readonly listeners: readonly unknown[];
  readonly chains: FilterChains;
}

/**
 * Finds the listeners for connections to the other members on `port`. Istio creates a listener for
 * each pod and port of a headless Service (`buildSidecarOutboundListeners` in `listener.go`), and
 * other ensembles in the mesh use the same ports. An address belongs to a member if one of its
 * listeners leads to one of `hosts`, which are the members' headless Services.
 */
export function findOutboundRoute(
  dump: unknown,
  port: number,
  hosts: readonly string[],
): OutboundRoute {
  const outbound = listActiveListeners(dump).filter(
    (listener) => getString(listener, 'traffic_direction') === 'OUTBOUND',
  );
  const memberAddresses = new Set(
    outbound
      .filter((listener) => listTargetHosts(listener).some((host) => hosts.includes(host)))
      .map(readAddress),
  );
  const onPort = outbound.filter((listener) => readListenerPort(listener) === port);
  const own = onPort.filter((listener) => memberAddresses.has(readAddress(listener)));
  const matching = own.length > 0 ? own : onPort.filter(mayMatchMembers);
  const isDefault = matching.length === 0;
  const listeners = isDefault
    ? outbound.filter((listener) => getString(listener, 'name') === 'virtualOutbound')
    : matching;
  const chains = listeners.flatMap((listener) => listServingChains(port, listChains(listener)));
  return { isDefault, listeners, chains };
}

/** Returns false if the listener is the unmodified listener of another Kubernetes Service. */
function mayMatchMembers(listener: unknown): boolean {
  return (
    WILDCARD_ADDRESSES.includes(readAddress(listener)) ||
    !listTargetHosts(listener).some((host) => host.includes('.svc.')) ||
    listChains(listener).some((chain) => findOriginatingIstioResource(chain, 'virtual-service'))
  );
}

function readAddress(listener: unknown): string {
  return getString(listener, 'address', 'socket_address', 'address') ?? '';
}

/** Outbound clusters have names of the form `outbound|PORT|SUBSET|HOST`. */
function listTargetHosts(listener: unknown): string[] {
  return listChains(listener).flatMap((chain) => readTargetCluster(chain)?.split('|')[3] ?? []);
}

/** Returns the cluster to which a TCP chain sends all connections, or null if it has none. */
export function readTargetCluster(chain: unknown): string | null {
  return getString(getList(chain, 'filters').at(-1), 'typed_config', 'cluster');
}
