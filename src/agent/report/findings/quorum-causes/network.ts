/** Explains a missing quorum by packets that do not arrive, or that go to the wrong address. */

import { requiresConnectionInEachDirection } from '../../../../common/model/profile.ts';
import type { Socket } from '../../../../common/model/socket.ts';
import { formatDuration } from '../../../../common/util/pure/duration.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../../quorum/conditions.ts';
import {
  isConnectionSeenInTwoScans,
  isPendingConnect,
} from '../../../quorum/connections/peer-connections.ts';
import { findPeerLostLast } from '../../../quorum/connections/peer-silence.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { formatEndpoint, formatPeer } from '../../format.ts';
import { includesPeer, listAbsentPods } from '../absent-pods.ts';
import { type CauseAndRemedy, ISOLATED_POD_REMEDY } from '../finding.ts';
import {
  explainDroppedPackets,
  formatPeerEndpoints,
  listConnectFailures,
  listPeerEndpoints,
} from '../join.ts';
import { formatFilteredPorts } from '../mesh/remedies.ts';
import { appearsIsolated, listPeersLosingPackets } from '../peer-facts.ts';
import { explainStaleAddresses, listStaleAddresses } from '../stale-addresses.ts';
import { selectTargetsBlockingQuorum } from './members.ts';

export function explainLossesInTurn(evaluation: Evaluation): CauseAndRemedy | null {
  const last = findPeerLostLast(evaluation.peerSilences);
  if (last === null) return null;
  return {
    cause: `The peers have stopped responding one after another. The last one was ${last.name}, which still sent data ${formatDuration(last.laterMs)} after the previous one had failed.`,
    remedy: `Check the other pods and their nodes, starting with ${last.name} (kubectl get pod -o wide, kubectl get nodes). Start any stopped member on its existing volume. If the others work, check the network of this pod.`,
    sentence: { id: 'packets-lost', peers: listPeersLosingPackets(evaluation) },
  };
}

/** A network that rejects packets leaves no socket, so only the errors of the sidecar's own requests show it. */
export function explainMissingRoutes({ peers, observation }: Evaluation): CauseAndRemedy | null {
  const answers = observation.queryResults.peers?.answer.answers;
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

export function explainIsolation(evaluation: Evaluation): CauseAndRemedy | null {
  if (!appearsIsolated(evaluation)) return null;
  return {
    cause:
      'None of the other members responds. A network partition that isolates this pod is more likely than a failure of all of them at once.',
    remedy: ISOLATED_POD_REMEDY,
    sentence: { id: 'isolated' },
  };
}

/** A server that dials old addresses gets no response either, so this cause precedes the timeouts. */
export function explainOldAddresses(evaluation: Evaluation): CauseAndRemedy | null {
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

export function explainTimeouts(evaluation: Evaluation): CauseAndRemedy | null {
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

/**
 * Explains a missing quorum if connection attempts to other pods' client ports get no response.
 * Some servers discover their peers through a client port.
 */
export function explainDiscoveryTimeouts(evaluation: Evaluation): CauseAndRemedy | null {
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
export function explainOneWayLinks(evaluation: Evaluation): CauseAndRemedy | null {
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
 * Explains a missing quorum if connections to all other members' sidecars are refused. A sidecar
 * keeps running when its server stops, so these refusals suggest a firewall.
 */
export function explainRefusedSidecarRequests(evaluation: Evaluation): CauseAndRemedy | null {
  const { peers, observation } = evaluation;
  const results = observation.queryResults.peers?.answer;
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
