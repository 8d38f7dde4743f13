/** Explains a missing quorum by connections that open, but through which the member does not join. */

import { listPeerPorts } from '../../../../common/model/profile.ts';
import { isLoopback } from '../../../../common/model/socket.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { formatPeerPorts } from '../../format.ts';
import { type CauseAndRemedy, SILENT_PEER_REMEDY } from '../finding.ts';
import {
  diagnoseFailureToJoinLeader,
  formatPeerEndpoints,
  HANDSHAKE_FAILURE_EXPLANATION,
  listConnectFailures,
  listPeerEndpoints,
} from '../join.ts';
import { countPeersConnectedOnElectionPort, hasElectionMajority } from '../peer-facts.ts';
import { explainMissingPeers, selectTargetsBlockingQuorum } from './members.ts';

export function explainHandshakes(evaluation: Evaluation): CauseAndRemedy | null {
  const failures = selectTargetsBlockingQuorum(
    evaluation,
    listConnectFailures(evaluation, 'handshake'),
  );
  return failures.length === 0
    ? null
    : { ...HANDSHAKE_FAILURE_EXPLANATION, sentence: { id: 'handshake-fails' } };
}

export function explainJoinFailure(evaluation: Evaluation): CauseAndRemedy | null {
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

export function explainElection(evaluation: Evaluation): CauseAndRemedy | null {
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
 * Explains a missing quorum if connections to peers were opened and then closed. The network path
 * works in that case, so the handshake is the likely cause.
 */
export function explainClosedConnections(evaluation: Evaluation): CauseAndRemedy | null {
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
