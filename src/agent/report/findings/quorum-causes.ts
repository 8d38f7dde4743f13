import {
  getElectionPort,
  listPeerPorts,
  requiresConnectionInEachDirection,
} from '../../../common/model/profile.ts';
import {
  type Endpoint,
  includesAllListenersOnPort,
  isLoopback,
  isMeshProxySourceAddress,
  type Socket,
} from '../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { MESH_HINT_BY_KIND, MESH_HINTS } from '../../../common/problems/mesh-advice.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { MESH_REDIRECT_PORTS } from '../../connections/mesh.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import {
  isConnectionSeenInTwoScans,
  isPendingConnect,
} from '../../quorum/connections/peer-connections.ts';
import { findPeerLostLast } from '../../quorum/connections/peer-silence.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getPeerReport } from '../../quorum/local/peer-report.ts';
import { formatEndpoint, formatPeer, formatPeerPorts } from '../format.ts';
import {
  explainByAbsentPods,
  includesPeer,
  listAbsentPods,
  listPodsAbsentFromQuorum,
} from './absent-pods.ts';
import { detectFormerVoters } from './failover.ts';
import {
  type CauseAndRemedy,
  type FindingWithoutSeverity,
  HUNG_SERVER_REMEDY,
  ISOLATED_POD_REMEDY,
  SILENT_PEER_REMEDY,
} from './finding.ts';
import {
  diagnoseFailureToJoinLeader,
  explainDroppedPackets,
  findWorkingLeader,
  formatPeerEndpoints,
  HANDSHAKE_FAILURE_EXPLANATION,
  listConnectFailures,
  listPeerEndpoints,
} from './join.ts';
import { explainLoneServer } from './lone-server.ts';
import { explainDnsOutage, explainHiddenNames, explainOnlyPod } from './member-dns.ts';
import { adviseExcludingPorts, formatFilteredPorts } from './mesh/remedies.ts';
import {
  appearsIsolated,
  countPeersConnectedOnElectionPort,
  describeDisconnectedPeers,
  describeMissingPeers,
  getServerState,
  hasElectionMajority,
  isMeshConfigUnknown,
  listPeersLosingPackets,
  listPeersWithoutWorkingConnection,
  mayMeshCarryPeers,
} from './peer-facts.ts';
import { explainStaleAddresses, listStaleAddresses } from './stale-addresses.ts';

export const HUNG_SERVER_EXPLANATION: CauseAndRemedy = {
  cause:
    "This server's own process is hung or still starting. It does not read its peers' data or accept their connections.",
  remedy: HUNG_SERVER_REMEDY,
  sentence: { id: 'server-hung' },
};

/**
 * The functions that each test one possible cause of a missing quorum. The first match is reported,
 * so the causes with the strongest evidence come first.
 */
const EXPLAINERS: readonly ((evaluation: Evaluation) => CauseAndRemedy | null)[] = [
  explainTooFewPods,
  explainLossesInTurn,
  explainMissingRoutes,
  explainIsolation,
  // A server that waits for its peers can look hung, and a restart does not help even a hung one without DNS.
  explainDnsOutage,
  explainMissingNames,
  explainHungServer,
  explainProxyAsPeer,
  explainFormerVoters,
  explainOldAddresses,
  explainTimeouts,
  // Unanswered attempts to reach its seeds explain why a server knows no other member.
  (evaluation) =>
    listUnansweredDiscoveryAttempts(evaluation).length > 0 ? null : explainLoneServer(evaluation),
  (evaluation) => addMeshHint(explainHandshakes(evaluation), evaluation),
  explainJoinFailure,
  (evaluation) => addMeshHint(explainElection(evaluation), evaluation),
  explainDiscoveryTimeouts,
  explainOneWayLinks,
  explainStoppedPeers,
  explainOnlyPod,
  explainRefusedSidecarRequests,
  explainMesh,
  explainClosedConnections,
];

/** Explains why this member is connected to too few peers, or to no leader. */
export function explainMissingQuorum(evaluation: Evaluation): CauseAndRemedy {
  for (const explain of EXPLAINERS) {
    const explanation = explain(evaluation);
    if (explanation !== null) return explanation;
  }
  return explainMissingPeers(evaluation);
}

/** Corrects a finding that blames the network for packets to addresses that are no longer those of members. */
export function attributeSilenceToConfiguration(
  draft: FindingWithoutSeverity,
  evaluation: Evaluation,
): FindingWithoutSeverity {
  const { unansweredPeers = [] } = draft;
  if (unansweredPeers.length === 0 || evaluation.quorumStatus.inQuorumByLinks.kind !== 'out')
    return draft;
  return {
    ...draft,
    ...(explainHiddenNames(evaluation, unansweredPeers) ?? explainFormerVoters(evaluation)),
  };
}

function explainMissingNames(evaluation: Evaluation): CauseAndRemedy | null {
  const missing = listPeersWithoutWorkingConnection(evaluation).map(({ name }) => name);
  return explainHiddenNames(evaluation, missing);
}

function explainMissingPeers(evaluation: Evaluation): CauseAndRemedy {
  return {
    cause: `${describeMissingPeers(evaluation, listPeersWithoutWorkingConnection(evaluation))}${describeHiddenMesh(evaluation)}`,
    remedy: adviseCheckingPeers(evaluation),
    sentence: describeDisconnectedPeers(evaluation),
  };
}

export function explainTooFewPods(evaluation: Evaluation): CauseAndRemedy | null {
  const absent = listPodsAbsentFromQuorum(evaluation);
  return absent.length === 0 ? null : explainByAbsentPods(absent);
}

function explainLossesInTurn(evaluation: Evaluation): CauseAndRemedy | null {
  const last = findPeerLostLast(evaluation.peerSilences);
  if (last === null) return null;
  return {
    cause: `The peers have stopped responding one after another. The last one was ${last.name}, which still sent data ${formatDuration(last.laterMs)} after the previous one had failed.`,
    remedy: `Check the other pods and their nodes, starting with ${last.name} (kubectl get pod -o wide, kubectl get nodes). Start any stopped member on its existing volume. If the others work, check the network of this pod.`,
    sentence: { id: 'packets-lost', peers: listPeersLosingPackets(evaluation) },
  };
}

/** A network that rejects packets leaves no socket, so only the errors of the sidecar's own requests show it. */
function explainMissingRoutes({ peers, observation }: Evaluation): CauseAndRemedy | null {
  const answers = observation.asked.peers?.answer.answers;
  const missing = peers.filter(({ status }) => status !== 'linked');
  if (missing.length === 0 || missing.some(({ name }) => answers?.get(name)?.kind !== 'no-route'))
    return null;
  return {
    cause: `This pod has no route to ${formatNameList(missing.map(({ name }) => name))}. Either the pod network is broken between the nodes, or the nodes of those pods have failed.`,
    remedy:
      'Check the nodes of this pod and its peers, and the routes of the pod network (CNI) between them (kubectl get pod -o wide, kubectl get nodes). Restarting the server does not help.',
    sentence: { id: 'packets-lost', peers: missing.map(({ name }) => name) },
  };
}

function explainIsolation(evaluation: Evaluation): CauseAndRemedy | null {
  if (!appearsIsolated(evaluation)) return null;
  return {
    cause:
      'None of the other members responds. A network partition that isolates this pod is more likely than a failure of all of them at once.',
    remedy: ISOLATED_POD_REMEDY,
    sentence: { id: 'isolated' },
  };
}

/** If every member is connected, the unanswered connection attempts go to former members and show no network fault. */
function explainFormerVoters(evaluation: Evaluation): CauseAndRemedy | null {
  const finding = detectFormerVoters(evaluation);
  if (finding === null) return null;
  const isConnected = evaluation.peers.every(({ addresses }) =>
    evaluation.sockets.links.some(
      ({ peer, state }) => state === 'up' && addresses.includes(peer ?? ''),
    ),
  );
  return isConnected
    ? { cause: finding.cause, remedy: finding.remedy, sentence: { id: 'former-voters' } }
    : null;
}

function explainHungServer({ history }: Evaluation): CauseAndRemedy | null {
  return history.isServerHung ? HUNG_SERVER_EXPLANATION : null;
}

/**
 * Explains a missing quorum if the local server connects to its own mesh proxy's address. This
 * happens if the server learns peer addresses from inbound connections, which all appear to come
 * from the proxy.
 */
function explainProxyAsPeer(evaluation: Evaluation): CauseAndRemedy | null {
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

/**
 * Selects the failed connection targets that can explain why the local member has no quorum. If a
 * leader exists, only that leader matters. If a majority is connected for the election, failures on
 * the election port do not matter.
 */
function selectTargetsBlockingQuorum(
  evaluation: Evaluation,
  targets: readonly Endpoint[],
): readonly Endpoint[] {
  const leader = findWorkingLeader(evaluation);
  if (leader !== undefined)
    return targets.filter(({ address }) => leader.addresses.includes(address));
  if (!hasElectionMajority(evaluation)) return targets;
  const electionPorts = getElectionPort(evaluation.settings.profile)?.ports ?? [];
  return targets.filter(({ port }) => !electionPorts.includes(port));
}

/** A server that dials old addresses gets no response either, so this cause precedes the timeouts. */
function explainOldAddresses(evaluation: Evaluation): CauseAndRemedy | null {
  if (isOneShotScan(evaluation.history)) return null;
  const stale = listStaleAddresses(evaluation);
  const isBlocked = stale.some((old) =>
    old.source === 'sockets'
      ? selectTargetsBlockingQuorum(evaluation, [old]).length > 0
      : old.source === 'member-list',
  );
  return isBlocked
    ? { ...explainStaleAddresses(stale, evaluation), sentence: { id: 'old-addresses' } }
    : null;
}

function explainTimeouts(evaluation: Evaluation): CauseAndRemedy | null {
  const { sockets, history } = evaluation;
  const pending = sockets.links.filter(
    (link) => isPendingConnect(link) && isConnectionSeenInTwoScans(link, history),
  );
  const absent = listAbsentPods(evaluation);
  const targets = selectTargetsBlockingQuorum(evaluation, [
    ...listPeerEndpoints(pending),
    ...listConnectFailures(evaluation, 'timeout'),
  ]).filter(({ address }) => !includesPeer(absent, address));
  if (targets.length === 0) return null;
  const { cause, ...advice } = explainDroppedPackets(evaluation, targets);
  return {
    cause: `Connection attempts get no response from ${formatPeerEndpoints(evaluation, targets)}. ${cause}`,
    ...advice,
    sentence: { id: 'packets-lost', peers: targets.map(({ address }) => address) },
  };
}

function explainHandshakes(evaluation: Evaluation): CauseAndRemedy | null {
  const failures = selectTargetsBlockingQuorum(
    evaluation,
    listConnectFailures(evaluation, 'handshake'),
  );
  return failures.length === 0
    ? null
    : { ...HANDSHAKE_FAILURE_EXPLANATION, sentence: { id: 'handshake-fails' } };
}

function explainJoinFailure(evaluation: Evaluation): CauseAndRemedy | null {
  const failure = diagnoseFailureToJoinLeader(evaluation);
  if (failure === null) return null;
  const stalled = listPeerEndpoints(
    evaluation.sockets.links.filter(({ state }) => state === 'stalled'),
  );
  if (selectTargetsBlockingQuorum(evaluation, stalled).length > 0) {
    return {
      cause: 'A leader exists, but the connection to it has stalled.',
      remedy: SILENT_PEER_REMEDY,
      sentence: { id: 'packets-lost', peers: stalled.map(({ address }) => address) },
    };
  }
  return {
    cause: failure.cause,
    remedy: failure.remedy,
    sentence: { id: 'cannot-join' },
  };
}

function explainElection(evaluation: Evaluation): CauseAndRemedy | null {
  const { quorumStatus, majority } = evaluation;
  if (quorumStatus.role !== 'looking' || countPeersConnectedOnElectionPort(evaluation) === 0)
    return null;
  if (hasElectionMajority(evaluation)) {
    return {
      cause:
        'This member cannot serve until it has a leader. It reaches enough voters to elect one, so either an election is in progress, or this member cannot complete it, for example because a disk is full or stalled.',
      remedy: `An election normally takes a few seconds. If this lasts longer, read the servers' logs, check their disks, and check that the members reach each other on the ${formatPeerPorts(evaluation)}.`,
    };
  }
  const missing = explainMissingPeers(evaluation);
  const election =
    majority === null
      ? 'An election is in progress, or too few members are connected for a majority.'
      : `An election needs a majority of ${majority} voters that reach each other.`;
  return { ...missing, cause: `${election} ${missing.cause}` };
}

/**
 * Explains a missing quorum if connection attempts to other pods' client ports get no response.
 * Some servers discover their peers through a client port.
 */
function explainDiscoveryTimeouts(evaluation: Evaluation): CauseAndRemedy | null {
  const attempts = listUnansweredDiscoveryAttempts(evaluation);
  if (attempts.length === 0) return null;
  const targets = formatNameList(attempts.map(({ remote }) => formatEndpoint(remote)));
  return {
    cause: `No peer is connected, and connection attempts get no response from ${targets}. This server discovers its peers through ${evaluation.settings.profile.advice.memberList}.`,
    remedy: `Check the server at ${targets} and the network policies between the pods (kubectl get networkpolicy).`,
    sentence: { id: 'packets-lost' },
  };
}

/**
 * Lists the unanswered connection attempts to client ports, through which some servers discover
 * their peers. The list is empty if the member has any connection with a peer.
 */
export function listUnansweredDiscoveryAttempts({ sockets, table }: Evaluation): readonly Socket[] {
  return sockets.links.length === 0 ? table.attempts : [];
}

/**
 * Explains a missing quorum if a peer is connected in only one direction, in a system where each
 * member of a pair must open its own connection.
 */
function explainOneWayLinks(evaluation: Evaluation): CauseAndRemedy | null {
  const { ports, advice } = evaluation.settings.profile;
  const roles = ports.filter(requiresConnectionInEachDirection).map(({ role }) => role);
  const missing = evaluation.peers.flatMap(({ status, addresses }) =>
    status === 'missing' ? addresses : [],
  );
  const links = evaluation.sockets.links.filter(
    ({ role, peer, state }) =>
      roles.includes(role) && state === 'up' && missing.includes(peer ?? ''),
  );
  if (links.length === 0) return null;
  const isOutbound = links.some(({ direction }) => direction === 'outbound');
  return {
    cause: `This member has only ${isOutbound ? 'outbound' : 'inbound'} connections with ${formatNameList(links.map(({ peer }) => formatPeer(evaluation, peer)))}, but each pair needs both directions.`,
    remedy: `Check the member list on both sides (${advice.memberList}), and look for network policies that block traffic ${isOutbound ? 'into' : 'out of'} this pod on the ${formatFilteredPorts(evaluation)}.`,
  };
}

/**
 * Explains a missing quorum if the sidecars of all disconnected peers report that their servers are
 * not running. A pod that does not exist has no sidecar to ask.
 */
function explainStoppedPeers(evaluation: Evaluation): CauseAndRemedy | null {
  const peers = listPeersWithoutWorkingConnection(evaluation);
  const absent = listAbsentPods(evaluation);
  const existing = peers.filter(({ name }) => !includesPeer(absent, name));
  const areStopped =
    existing.length > 0 &&
    existing.every(({ name }) => getPeerReport(evaluation.observation, name)?.role === 'absent');
  if (!areStopped) return null;
  return {
    cause: describeMissingPeers(evaluation, peers),
    remedy:
      'Find out why those servers are down (kubectl describe pod, kubectl logs --previous, or quorum-probe diagnose), and start them on their existing volumes. If several servers have exited together, check whether their disks are full.',
    sentence: { id: 'server-stopped', peers: existing.map(({ name }) => name) },
  };
}

/**
 * Explains a missing quorum if connections to all other members' sidecars are refused. A sidecar
 * keeps running when its server stops, so these refusals suggest a firewall.
 */
function explainRefusedSidecarRequests(evaluation: Evaluation): CauseAndRemedy | null {
  const { peers, observation } = evaluation;
  const results = observation.asked.peers?.answer;
  const areAllRejected =
    peers.length > 1 &&
    peers.every(
      ({ name }) =>
        results?.answers.get(name)?.kind === 'refused' &&
        (results.history.get(name)?.lastAnswerMs ?? null) !== null,
    );
  if (!areAllRejected) return null;
  return {
    cause:
      "Connections to every peer are refused, even those to the peers' quorum-probe sidecars, which responded earlier. Either a firewall or network policy rejects this pod's traffic, or all other pods are restarting.",
    remedy: ISOLATED_POD_REMEDY,
  };
}

/** A configuration without a known fault does not clear the mesh, because not every fault is known. */
function explainMesh(evaluation: Evaluation): CauseAndRemedy | null {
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
function addMeshHint(
  explanation: CauseAndRemedy | null,
  evaluation: Evaluation,
): CauseAndRemedy | null {
  if (explanation === null || !mayMeshCarryPeers(evaluation)) return explanation;
  return {
    ...explanation,
    cause: `${explanation.cause} The service mesh may also accept connections that it does not deliver.`,
  };
}

/**
 * Explains a missing quorum if connections to peers were opened and then closed. The network path
 * works in that case, so the handshake is the likely cause.
 */
function explainClosedConnections(evaluation: Evaluation): CauseAndRemedy | null {
  const { sockets, table, settings } = evaluation;
  const ports = listPeerPorts(settings.profile);
  const linked = new Set(
    sockets.links.filter(({ state }) => state !== 'closing').map(({ peer }) => peer),
  );
  const closed = [
    ...listPeerEndpoints(
      sockets.links.filter(({ rows }) => rows.some(({ state }) => state === 'close_wait')),
    ),
    ...table.timeWaits.map(({ remote }) => remote).filter(({ port }) => ports.includes(port)),
  ].filter(
    ({ address }) =>
      !linked.has(address) && !isLoopback(address) && !sockets.podAddresses.includes(address),
  );
  if (closed.length === 0) return null;
  return {
    ...explainMissingPeers(evaluation),
    cause: `Connections with ${formatPeerEndpoints(evaluation, closed)} opened and were closed again. Either the peer has stopped, or the handshake fails because of the TLS or SASL settings or a wrong server ID.`,
  };
}

/**
 * Returns a hint that an undetected mesh proxy may be the cause, or an empty string. The hint
 * applies only if the input, such as filtered `ss` output, could omit the proxy's listening
 * sockets.
 */
function describeHiddenMesh({ sockets, settings }: Evaluation): string {
  const showsProxyPorts = [...MESH_REDIRECT_PORTS].every((port) =>
    includesAllListenersOnPort(sockets.coverage, port),
  );
  if (sockets.mesh.kind !== 'none' || settings.mesh !== 'auto' || showsProxyPorts) return '';
  const ports = listPeerPorts(settings.profile);
  const listeners = sockets.listeners.filter(({ port }) => ports.includes(port));
  return listeners.length > 0 && listeners.every(({ reach }) => reach === 'pod')
    ? ' The input does not show whether the pod has a mesh proxy. A proxy that delivers peer traffic to loopback cannot reach this server, which listens only on the pod address. Scan with --mesh to check that.'
    : '';
}

export function adviseCheckingPeers(evaluation: Evaluation): string {
  const ports = formatFilteredPorts(evaluation);
  const peers = listPeersWithoutWorkingConnection(evaluation);
  return peers.length > 0 && peers.every((peer) => getServerState(evaluation, peer) === 'running')
    ? `Read this server's log (kubectl logs), and compare its member list (${evaluation.settings.profile.advice.memberList}) with the pods' DNS names, because the other servers are running. If the log shows failed handshakes, check the TLS or SASL settings. If it shows refused connections, check the network policies for the ${ports}.`
    : formatFindingRemedy('no-quorum', { PEER_PORTS: ports });
}
