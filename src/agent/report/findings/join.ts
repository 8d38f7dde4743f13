import type { Link } from '../../../common/model/link.ts';
import { getQuorumPort } from '../../../common/model/profile.ts';
import type { Address, Endpoint } from '../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import {
  isConnectionSeenInTwoScans,
  isPendingConnect,
} from '../../quorum/connections/peer-connections.ts';
import type { PeerEnding } from '../../quorum/connections/peer-endings.ts';
import { leadsQuorum } from '../../quorum/ensemble/leaders.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import {
  CLOSED_WINDOW_MS,
  type ConnectFailure,
  countClosedConnections,
  MIN_CLOSED_CONNECTIONS,
} from '../../quorum/local/connect-failures.ts';
import type { ConfiguredPeer } from '../../quorum/local/missing-peers.ts';
import { getPeerReport } from '../../quorum/local/peer-report.ts';
import { findMemberByAddress } from '../../quorum/members/resolve-members.ts';
import {
  formatEndpoint,
  formatPeer,
  formatPeerConnectionEvidence,
  formatSockets,
} from '../format.ts';
import type { CauseAndRemedy, FindingWithoutSeverity, ProblemDetector } from './finding.ts';
import { hasOutageExceededGracePeriod, hasOutageLasted } from './grace-period.ts';
import { formatFilteredPorts } from './mesh/remedies.ts';
import { appearsIsolated, hasElectionMajority, isTargetSuperseded } from './peer-facts.ts';

/** Detects failed attempts to connect to peers. */
export const CONNECT_FAILURE_DETECTORS: readonly ProblemDetector[] = [
  detectConnectTimeouts,
  detectFailingHandshakes,
];

export const HANDSHAKE_FAILURE_EXPLANATION: CauseAndRemedy = {
  cause:
    'The members reach each other, but one side rejects the handshake. The likeliest reasons are a TLS certificate or setting, different SASL credentials, and a wrong server ID (such as myid). A peer that exits right after each start can look the same.',
  remedy: formatFindingRemedy('handshake-fails'),
};

/** Adds the handshakes that fail too rarely for the quorum's rules, or with a peer that no member list names. */
export function listConnectFailures(
  evaluation: Evaluation,
  kind: ConnectFailure['kind'],
): ConnectFailure[] {
  const { connectFailures, peerEndings, quorumStatus } = evaluation;
  const failures = connectFailures.filter((failure) => failure.kind === kind);
  if (kind !== 'handshake' || quorumStatus.role === 'absent') return failures;
  const slower = [...peerEndings].flatMap(([address, ending]) =>
    ending.shortLived !== undefined &&
    ending.shortLived.count >= MIN_CLOSED_CONNECTIONS &&
    !failures.some((failure) => failure.address === address) &&
    !mayBeRestarting(address, ending, evaluation)
      ? { kind, address, port: ending.shortLived.port, lastSeenMs: ending.seenMs }
      : [],
  );
  // An election or a start closes a few connections too, and a member that reaches a majority needs no other peer.
  const isBlocked = hasOutageExceededGracePeriod(evaluation) && !hasElectionMajority(evaluation);
  return isBlocked ? [...failures, ...slower] : failures;
}

function mayBeRestarting(
  address: Address,
  { sinceMs }: PeerEnding,
  { members, observation, lastStableLinks }: Evaluation,
): boolean {
  const name = findMemberByAddress(members, address)?.name ?? '';
  return (
    getPeerReport(observation, name)?.role === 'absent' ||
    (lastStableLinks.has(name) && observation.nowMs - sinceMs < CLOSED_WINDOW_MS)
  );
}

/**
 * Returns the peer's address and the server port of each connection. Connections whose peer is
 * hidden by a mesh proxy are skipped.
 */
export function listPeerEndpoints(links: readonly Link[]): Endpoint[] {
  return links.flatMap(({ peer, port }) => (peer === null ? [] : { address: peer, port }));
}

export function formatPeerEndpoints(evaluation: Evaluation, targets: readonly Endpoint[]): string {
  return formatNameList(
    targets.map(({ address, port }) => `${formatPeer(evaluation, address)} on port ${port}`),
  );
}

function detectConnectTimeouts(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { sockets, history } = evaluation;
  const isNeeded = (target: Endpoint): boolean => !isTargetSuperseded(evaluation, target);
  const links = sockets.links.filter(
    (link) =>
      isPendingConnect(link) &&
      isConnectionSeenInTwoScans(link, history) &&
      listPeerEndpoints([link]).every(isNeeded),
  );
  const earlier = listConnectFailures(evaluation, 'timeout').filter(
    (failure) => failure.lastSeenMs < history.nowMs && isNeeded(failure),
  );
  if (links.length === 0 && earlier.length === 0) return null;
  const targets = [...listPeerEndpoints(links), ...earlier];
  const rows = links.flatMap((link) => link.rows);
  const waiting = rows.filter(({ state }) => state === 'syn_sent');
  const proxyNote = links.some(({ path }) => path === 'through-proxy')
    ? ' The server sees these connections as open because the local mesh proxy accepted them.'
    : '';
  return {
    code: 'peer-connecting',
    certainty: 'confirmed',
    summary: `Connection attempts get no response from ${formatPeerEndpoints(evaluation, targets)}.${proxyNote}`,
    evidence: [
      ...formatSockets(waiting.length > 0 ? waiting : rows),
      ...truncateList(
        earlier.map(
          (failure) =>
            `the latest attempt to connect to ${formatEndpoint(failure)} got no response`,
        ),
      ),
    ],
    unansweredPeers: targets.map(({ address }) => address),
    ...(appearsIsolated(evaluation) && { sentence: { id: 'isolated' } }),
    ...explainDroppedPackets(evaluation, targets),
  };
}

/**
 * Returns the likely cause and remedy for connection attempts that time out. If the sidecars in the
 * target pods respond, the pods are reachable, so the fault is limited to the server's ports.
 */
export function explainDroppedPackets(
  evaluation: Evaluation,
  targets: readonly Endpoint[],
): CauseAndRemedy {
  const { members, observation } = evaluation;
  const areSidecarsReachable = targets.every(
    ({ address }) =>
      getPeerReport(observation, findMemberByAddress(members, address)?.name ?? '') !== null,
  );
  const remedy = formatFindingRemedy('peer-connecting', {
    PEER_PORTS: formatFilteredPorts(evaluation),
  });
  return areSidecarsReachable
    ? {
        cause:
          "The peer pods are reachable, because their quorum-probe sidecars respond. Either a network policy or firewall drops packets to these ports only, or the servers' accept queues are full.",
        remedy,
      }
    : {
        cause:
          'A network policy, a firewall or a network partition drops the packets, or the address or its node no longer exists. A pod whose server is stopped would refuse the connection immediately.',
        remedy: `${remedy} Then compare the addresses with the pods' current ones (kubectl get pod -o wide) and check the nodes.`,
      };
}

function detectFailingHandshakes(evaluation: Evaluation): FindingWithoutSeverity | null {
  const failures = listConnectFailures(evaluation, 'handshake');
  if (failures.length === 0) return null;
  return {
    code: 'handshake-fails',
    certainty: 'suspected',
    summary: `Connections with ${formatPeerEndpoints(evaluation, failures)} open and then close immediately.`,
    evidence: truncateList(failures.map((failure) => formatClosedCount(evaluation, failure))),
    ...HANDSHAKE_FAILURE_EXPLANATION,
  };
}

function formatClosedCount(evaluation: Evaluation, target: Endpoint): string {
  const count = evaluation.peerEndings.get(target.address)?.shortLived?.count ?? 0;
  if (count > countClosedConnections(evaluation, target))
    return `connections with ${formatEndpoint(target)} that closed during this outage: ${count}`;
  return `connections with ${formatEndpoint(target)} that closed in the last minute: ${countClosedConnections(evaluation, target)}`;
}

/**
 * This many closed connections to the leader within a minute indicate that a follower keeps failing
 * to join. A healthy follower connects once per election.
 */
const MIN_REJOIN_ATTEMPTS = 10;

/**
 * Returns the address and port of a leader to which the local member keeps reconnecting. The peer
 * must be the leader because it accepts connections on a port that only a leader opens.
 */
function findRejoinLoop(evaluation: Evaluation): Endpoint | undefined {
  const { settings, sockets, table, history } = evaluation;
  const spec = getQuorumPort(settings.profile);
  if (spec?.listens !== 'leader' || sockets.mesh.kind !== 'none' || isOneShotScan(history))
    return undefined;
  // Consider only peers that are still connected, because closed connections remain visible for a
  // minute after a peer has gone.
  const connected = new Set(
    sockets.links.filter(({ state }) => state === 'up').map(({ peer }) => peer),
  );
  const latest = [...table.timeWaits, ...(table.brief ?? [])].findLast(
    ({ remote }) => spec.ports.includes(remote.port) && connected.has(remote.address),
  )?.remote;
  return latest !== undefined && countClosedConnections(evaluation, latest) >= MIN_REJOIN_ATTEMPTS
    ? latest
    : undefined;
}

/** How long a crashed leader's sidecar may need to notice the crash and be polled by this sidecar. */
const LEADER_REPORT_DELAY_MS = 3_000;

/**
 * Returns the peer whose own sidecar reports that it is the leader and has a quorum. Such a report
 * is ignored at the start of an outage, because it may predate the leader's crash.
 */
export function findWorkingLeader(evaluation: Evaluation): ConfiguredPeer | undefined {
  if (!hasOutageLasted(evaluation, LEADER_REPORT_DELAY_MS)) return undefined;
  return evaluation.peers.find(({ name }) =>
    leadsQuorum(getPeerReport(evaluation.observation, name)),
  );
}

/**
 * Builds the finding for a member that stays out of the quorum although a leader exists. Returns
 * `null` if no leader is known.
 */
export function diagnoseFailureToJoinLeader(evaluation: Evaluation): FindingWithoutSeverity | null {
  const leader = findWorkingLeader(evaluation);
  const loop = findRejoinLoop(evaluation);
  const name = leader?.name ?? (loop && formatPeer(evaluation, loop.address));
  if (name === undefined) return null;
  const isConnected = loop !== undefined || leader?.status === 'linked';
  const meshNote =
    evaluation.sockets.mesh.kind !== 'none' ? ' The mesh may also reject the connection.' : '';
  return {
    code: 'cannot-join-leader',
    certainty: leader === undefined ? 'suspected' : 'confirmed',
    summary: `This member cannot join the leader, ${name}${loop === undefined ? '' : ', and keeps reconnecting to it'}.`,
    evidence: [
      ...(leader === undefined
        ? []
        : [`quorum-probe on ${name} reports that its member is the leader and has a quorum`]),
      ...(loop === undefined ? [] : [formatClosedCount(evaluation, loop)]),
      ...formatPeerConnectionEvidence(evaluation),
    ],
    cause: isConnected
      ? `This member reaches the leader but does not finish syncing with it. Common reasons are a full or stalled disk, a data directory that is damaged or has a newer epoch than the leader, a snapshot transfer that times out, and a transaction that exceeds this server's size limit.${loop === undefined ? ' A firewall may also reject connections to the quorum port.' : ''}${meshNote}`
      : `The leader's quorum-probe sidecar responds, but the servers have no connection. Suspect the TLS or SASL settings, a wrong server ID or member list, or a firewall that rejects the peer ports. The servers' logs (kubectl logs) tell them apart. After a network fault, the server may also just be waiting for its next attempt.${meshNote}`,
    remedy: `${formatFindingRemedy('cannot-join-leader')} ${isConnected ? "Also check the free space and latency of this member's disk." : "Also compare this member's settings with the leader's."}`,
  };
}
