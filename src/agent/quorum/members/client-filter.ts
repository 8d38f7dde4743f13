/** Decides which addresses a scan must not take for clients. */

import type { Observation } from '../../../common/model/observation.ts';
import { isPeerPort, type Profile } from '../../../common/model/profile.ts';
import type { EvaluationSettings } from '../../../common/model/settings.ts';
import type { ClientFilter, SocketTable } from '../../../common/model/socket.ts';
import { MESH_INBOUND_REDIRECT_PORTS } from '../../connections/mesh.ts';
import { countObservers, countVoters, listMemberAddresses } from './resolve-members.ts';
import { preferServerReportedMembers } from './server-voters.ts';

/** Returns no filter if the pod's addresses are unknown, because a proxy's sockets cannot be recognized then. */
export function buildClientFilter(
  { ensemble, podName, profile }: Pick<EvaluationSettings, 'ensemble' | 'podName' | 'profile'>,
  context: Pick<Observation, 'queryResults' | 'names' | 'podAddresses'>,
): ClientFilter | undefined {
  const { names, podAddresses } = context;
  if (podAddresses === null) return undefined;
  const lists = [ensemble, preferServerReportedMembers(ensemble, podName, context)];
  return {
    sharedPorts: new Set(
      profile.ports.flatMap(({ alsoUsedBy, ports }) => (alsoUsedBy === undefined ? [] : ports)),
    ),
    proxyPorts: MESH_INBOUND_REDIRECT_PORTS,
    peers: new Set(lists.flatMap((list) => [...(listMemberAddresses(list, names) ?? [])])),
    podAddresses,
    size: Math.max(...lists.map((list) => (countVoters(list) ?? 0) + countObservers(list))),
  };
}

/** Adds the hosts that this pod dials on a peer port, and those that use a peer port which no client uses. */
export function addConnectedPeers(
  filter: ClientFilter,
  profile: Profile,
  table: SocketTable | null,
): ClientFilter {
  const peerPorts = profile.ports.filter(isPeerPort).flatMap(({ ports }) => ports);
  const connected = (table?.connections ?? []).flatMap(({ local, remote }) => {
    const isPeer = peerPorts.includes(local.port)
      ? !filter.sharedPorts.has(local.port)
      : peerPorts.includes(remote.port);
    return isPeer ? remote.address : [];
  });
  return { ...filter, peers: new Set([...filter.peers, ...connected]) };
}
