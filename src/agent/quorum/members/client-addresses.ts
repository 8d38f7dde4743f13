import type { Observation } from '../../../common/model/observation.ts';
import { getQuorumPort, holdsShards } from '../../../common/model/profile.ts';
import type { Ensemble, EvaluationSettings } from '../../../common/model/settings.ts';
import { isLoopback, type SocketTable } from '../../../common/model/socket.ts';
import { listMemberAddresses } from './resolve-members.ts';

/**
 * Returns the configured members if the server lists its peers under addresses that only clients use,
 * and `reported` otherwise. A sharded system can do that, because clients route requests by its list.
 *
 * A listed peer without a connection may simply be down. The list is therefore rejected only if the
 * server also connects to unlisted addresses, and such peers can account for all of them.
 */
export function rejectClientAddresses(
  reported: Ensemble,
  { ensemble: configured, profile }: EvaluationSettings,
  { connections }: SocketTable,
  { queryResults, names, podAddresses }: Observation,
): Ensemble {
  if (reported === configured || configured.kind === 'unset' || !holdsShards(profile.quorum))
    return reported;
  const ports = getQuorumPort(profile)?.ports ?? [];
  const dialed = new Set(
    connections
      .filter(({ state }) => state === 'established' || state === 'syn_sent')
      .filter(({ remote }) => ports.includes(remote.port) && !isLoopback(remote.address))
      .map(({ remote }) => remote.address),
  );
  const entries = queryResults.server?.status.members ?? [];
  const known = new Set([
    ...entries.flatMap(({ hosts }) => hosts),
    ...(listMemberAddresses(reported, names) ?? []),
    ...(podAddresses ?? []),
  ]);
  const unlisted = [...dialed].filter((address) => !known.has(address));
  const unconnected = entries.filter(
    ({ self, hosts }) => !self && !hosts.some((host) => dialed.has(host)),
  );
  return unlisted.length > 0 && unlisted.length <= unconnected.length ? configured : reported;
}
