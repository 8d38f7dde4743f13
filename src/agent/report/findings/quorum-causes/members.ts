/** Explains a missing quorum by members that are absent, stopped or hung. */

import { getElectionPort, listPeerPorts } from '../../../../common/model/profile.ts';
import { type Endpoint, includesAllListenersOnPort } from '../../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { MESH_REDIRECT_PORTS } from '../../../connections/mesh.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { getPeerReport } from '../../../quorum/local/peer-report.ts';
import {
  explainByAbsentPods,
  includesPeer,
  listAbsentPods,
  listPodsAbsentFromQuorum,
} from '../absent-pods.ts';
import { detectFormerVoters } from '../failover.ts';
import { type CauseAndRemedy, HUNG_SERVER_REMEDY } from '../finding.ts';
import { findWorkingLeader } from '../join.ts';
import { explainHiddenNames } from '../member-dns.ts';
import { formatFilteredPorts } from '../mesh/remedies.ts';
import {
  describeDisconnectedPeers,
  describeMissingPeers,
  getServerState,
  hasElectionMajority,
  listPeersWithoutWorkingConnection,
} from '../peer-facts.ts';

export const HUNG_SERVER_EXPLANATION: CauseAndRemedy = {
  cause:
    "This server's own process is hung or still starting. It does not read its peers' data or accept their connections.",
  remedy: HUNG_SERVER_REMEDY,
  sentence: { id: 'server-hung' },
};

export function explainMissingNames(evaluation: Evaluation): CauseAndRemedy | null {
  const missing = listPeersWithoutWorkingConnection(evaluation).map(({ name }) => name);
  return explainHiddenNames(evaluation, missing);
}

export function explainMissingPeers(evaluation: Evaluation): CauseAndRemedy {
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

/** If every member is connected, the unanswered connection attempts go to former members and show no network fault. */
export function explainFormerVoters(evaluation: Evaluation): CauseAndRemedy | null {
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

export function explainHungServer({ history }: Evaluation): CauseAndRemedy | null {
  return history.isServerHung ? HUNG_SERVER_EXPLANATION : null;
}

/**
 * Explains a missing quorum if the sidecars of all disconnected peers report that their servers are
 * not running. A pod that does not exist has no sidecar to ask.
 */
export function explainStoppedPeers(evaluation: Evaluation): CauseAndRemedy | null {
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
 * Selects the failed connection targets that can explain why the local member has no quorum. If a
 * leader exists, only that leader matters. If a majority is connected for the election, failures on
 * the election port do not matter.
 */
export function selectTargetsBlockingQuorum(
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
