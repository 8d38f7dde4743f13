/** Explains a missing quorum by a service mesh. */

import { listPeerPorts } from '../../../../common/model/profile.ts';
import { isMeshProxySourceAddress, type Socket } from '../../../../common/model/socket.ts';
import { MESH_HINT_BY_KIND, MESH_HINTS } from '../../../../common/problems/mesh-advice.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { formatEndpoint } from '../../format.ts';
import type { CauseAndRemedy } from '../finding.ts';
import { adviseExcludingPorts, formatFilteredPorts } from '../mesh/remedies.ts';
import {
  isMeshConfigUnknown,
  listPeersWithoutWorkingConnection,
  mayMeshCarryPeers,
} from '../peer-facts.ts';
import { explainMissingPeers } from './members.ts';

/**
 * Explains a missing quorum if the local server connects to its own mesh proxy's address. This
 * happens if the server learns peer addresses from inbound connections, which all appear to come
 * from the proxy.
 */
export function explainProxyAsPeer(evaluation: Evaluation): CauseAndRemedy | null {
  const [connection] = listConnectionsToProxy(evaluation);
  if (connection === undefined) return null;
  const { profile } = evaluation.settings;
  return {
    cause: `This member connects to ${formatEndpoint(connection.remote)}, which is the address of the mesh proxy in its own pod. The server mistook the source address of a proxied connection for a peer's address.`,
    remedy: `Configure every server to announce its own address. Or ${adviseExcludingPorts(listPeerPorts(profile))}. Then correct the server's member list (${profile.advice.memberList}).`,
    sentence: { id: 'mesh-fault' },
  };
}

/**
 * Lists the connections that the local server opened to its own mesh proxy (127.0.0.6) because it
 * mistook that address for a peer's.
 */
export function listConnectionsToProxy({ table, sockets, settings }: Evaluation): Socket[] {
  if (sockets.mesh.kind === 'none') return [];
  const peerPorts = listPeerPorts(settings.profile);
  const serverPorts = settings.profile.ports.flatMap(({ ports }) => ports);
  return table.connections.filter(
    ({ local, remote }) =>
      isMeshProxySourceAddress(remote.address) &&
      peerPorts.includes(remote.port) &&
      !serverPorts.includes(local.port),
  );
}

/** A configuration without a known fault does not clear the mesh, because not every fault is known. */
export function explainMesh(evaluation: Evaluation): CauseAndRemedy | null {
  if (!mayMeshCarryPeers(evaluation)) return null;
  const mesh = describePossibleMeshFaults(evaluation);
  const missing = formatNameList(
    listPeersWithoutWorkingConnection(evaluation).map(({ name }) => name),
  );
  return {
    ...explainMissingPeers(evaluation),
    cause: `The service mesh may be blocking peer traffic${missing && ` to ${missing}`}. ${mesh.cause} A stopped peer looks the same behind a proxy.`,
    remedy: `${mesh.remedy} Also check the other pods (kubectl get pod) and the network policies for the ${formatFilteredPorts(evaluation)}.`,
  };
}

function describePossibleMeshFaults(evaluation: Evaluation): CauseAndRemedy {
  const { kind } = evaluation.sockets.mesh;
  if (kind === 'istio-ambient') {
    return {
      cause: 'In ambient mode, ztunnel accepts a connection even if it then cannot deliver it.',
      remedy: `Read the log of ztunnel on the members' nodes first. ${MESH_HINT_BY_KIND.AuthorizationPolicy}`,
    };
  }
  const hints = kind === 'istio-sidecar' ? ` ${MESH_HINTS}` : '';
  return isMeshConfigUnknown(evaluation)
    ? {
        cause:
          'It can forward to loopback, treat a peer port as HTTP, or use mutual TLS on one side only.',
        remedy: `Check the mesh configuration first, with quorum-probe diagnose or --ask envoy.${hints}`,
      }
    : {
        cause: "The proxy's configuration can have faults that quorum-probe does not recognize.",
        remedy: `Check the recent changes to the mesh configuration first.${hints}`,
      };
}

/** Extends an explanation that assumes that an accepted connection has reached the peer. */
export function addMeshHint(
  explanation: CauseAndRemedy | null,
  evaluation: Evaluation,
): CauseAndRemedy | null {
  if (explanation === null || !mayMeshCarryPeers(evaluation)) return explanation;
  return {
    ...explanation,
    cause: `${explanation.cause} The service mesh may also accept connections that it does not deliver.`,
  };
}
