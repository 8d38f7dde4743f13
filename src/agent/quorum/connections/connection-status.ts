import type { Link, PeerConnectionsToProxy, ServerSockets } from '../../../common/model/link.ts';
import {
  getConnectionsPerMemberPair,
  type PortSpec,
  requiresConnectionInEachDirection,
} from '../../../common/model/profile.ts';
import type { PeerReport } from '../../../common/model/report.ts';
import type { Socket } from '../../../common/model/socket.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import {
  detectTcpStall,
  estimateAckWaitMs,
  hasReceivedDataRecently,
  MAX_RECENT_DATA_AGE_MS,
} from '../../connections/stall.ts';
import { isOneShotScan } from '../conditions.ts';
import type { PeerConnectionHistory, QuorumEvaluationInput } from '../input.ts';
import {
  hasHeartbeatTimedOut,
  hasStuckReceiveQueue,
  isConnectionSeenInTwoScans,
  isConnectUnanswered,
  isPeerConnectionUsable,
  isSocketSeenInTwoScans,
  wasSocketOpenedAfterStall,
} from './peer-connections.ts';

export type PeerStatus = PeerReport['status'];

/**
 * Derives a peer's status, such as `linked` or `stalled`, from all connections with it on one port.
 * An idle connection looks healthy even during an outage, so one failing connection decides the
 * status unless another one proves that the peer is reachable.
 */
export function getPeerStatusFromConnections(
  input: QuorumEvaluationInput,
  links: readonly Link[],
  spec: PortSpec,
): PeerStatus {
  const { history } = input;
  // If the local server is hung, unread data on one connection marks the whole peer as stalled. The
  // peer's other connections look healthy only because they carry no data. If either member of a pair
  // may open the connection (`pairwise`), both may do so at once, which leaves an idle second one.
  const mayHaveIdleLinks =
    spec.links.kind === 'pairwise' || (getConnectionsPerMemberPair(spec)?.usual ?? 1) > 1;
  const isBlockedByHang =
    history.isServerHung &&
    mayHaveIdleLinks &&
    links.some((link) => link.state !== 'closing' && hasStuckReceiveQueue(link, history));
  if (isBlockedByHang) return 'stalled';
  const stalled = new Set(
    links.filter(
      (link) =>
        isConnectionSeenInTwoScans(link, history) &&
        (link.stall === 'retransmission' || isAboutToStall(input, link, spec)),
    ),
  );
  const usable = links.filter(
    (link) => isPeerConnectionUsable(link, history) && !stalled.has(link),
  );
  if (stalled.size > 0 && !hasRecovered(usable, [...stalled], spec, history)) return 'stalled';
  const unanswered = links.filter((link) => isConnectUnanswered(link, history));
  if (
    unanswered.length > 0 &&
    !hasReceivedDataSinceFailure(listSockets(usable), listSockets(unanswered))
  )
    return 'connecting';
  if (hasEnoughLinks(input, usable, spec)) {
    const fault =
      spec.role === history.quorumRole ? history.faultyPeers.get(links[0]?.peer ?? '') : undefined;
    return fault ?? 'linked';
  }
  if (links.some((link) => history.syncingLinks.has(link))) return 'syncing';
  const isBlocked = (link: Link): boolean =>
    link.state === 'stalled' ||
    hasStuckReceiveQueue(link, history) ||
    hasHeartbeatTimedOut(link, history);
  if (links.some(isBlocked)) return 'stalled';
  // Report the peer as `connecting` only if a connection is pending or new. An old one-way
  // connection does not count, because the peer may already have closed it.
  const isOpening = (link: Link): boolean =>
    link.state === 'connecting' ||
    (link.state === 'up' && !isConnectionSeenInTwoScans(link, history));
  return links.some(isOpening) ? 'connecting' : 'missing';
}

/**
 * Computes a peer's status from the connections that it has opened to the local mesh proxy. These
 * sockets show the peer's real address, which the server's own sockets may not.
 */
export function getPeerStatusFromMeshProxySockets(
  peer: PeerConnectionsToProxy,
  history: PeerConnectionHistory,
): PeerStatus {
  const established = peer.rows.filter(
    (row) => row.state === 'established' && isSocketSeenInTwoScans(row, history),
  );
  if (established.length === 0) return peer.rows.length > 0 ? 'connecting' : 'missing';
  if (history.timedOutPeers.has(peer.address)) return 'stalled';
  const stalled = established.filter((row) => detectTcpStall(row) === 'retransmission');
  const working = established.filter((row) => !stalled.includes(row));
  if (stalled.length > 0 && !hasActivityAfterStall(working, stalled, history)) return 'stalled';
  return history.faultyPeers.get(peer.address) ?? 'linked';
}

function listSockets(links: readonly Link[]): Socket[] {
  return links.flatMap(({ rows }) => rows);
}

const groupStalledLinksByRole = memoizeByObject(({ links }: ServerSockets) =>
  Map.groupBy(
    links.filter(({ stall }) => stall === 'retransmission'),
    ({ role }) => role,
  ),
);

/**
 * If the connection to another peer is already stalled, a connection counts as stalled after only
 * this many retransmissions, because random packet loss rarely affects two peers at once.
 */
const EARLY_STALL_RETRANSMITS = 2;

/**
 * Returns true if a connection has started to retransmit while the connection to another peer is
 * already stalled. This detects a network partition sooner in systems where all members connect to
 * each other, because their connections stall one by one. A leader contacts all followers at once
 * and does not need this check.
 */
function isAboutToStall(
  { sockets }: QuorumEvaluationInput,
  { peer, rows }: Link,
  spec: PortSpec,
): boolean {
  return (
    requiresConnectionInEachDirection(spec) &&
    rows.some((row) => row.txQueueBytes > 0 && row.retransmits >= EARLY_STALL_RETRANSMITS) &&
    (groupStalledLinksByRole(sockets).get(spec.role) ?? []).some((other) => other.peer !== peer)
  );
}

/**
 * Returns true if a working connection shows that the peer is reachable again, so that its stalled
 * connections are only left over from an earlier outage.
 */
function hasRecovered(
  usable: readonly Link[],
  stalled: readonly Link[],
  spec: PortSpec,
  history: PeerConnectionHistory,
): boolean {
  // A single scan cannot tell which connection is newer. If two members normally share one
  // connection, a working connection next to a stalled one must be a reconnection.
  const hasReconnected =
    isOneShotScan(history) &&
    getConnectionsPerMemberPair(spec)?.usual === 1 &&
    usable.some(({ direction }) => stalled.every((link) => link.direction === direction));
  return (
    hasReconnected || hasActivityAfterStall(listSockets(usable), listSockets(stalled), history)
  );
}

/** Returns true if a working socket was opened, or has received data, after the other sockets stalled. */
function hasActivityAfterStall(
  working: readonly Socket[],
  stalled: readonly Socket[],
  history: PeerConnectionHistory,
): boolean {
  return (
    working.some((row) => wasSocketOpenedAfterStall(row, stalled, history)) ||
    hasReceivedDataSinceFailure(working, stalled)
  );
}

/**
 * Data in flight can still arrive for this long after a network failure. Such data does not prove
 * that the peer is reachable.
 */
const IN_FLIGHT_MS = 400;

function hasReceivedDataSinceFailure(
  working: readonly Socket[],
  failing: readonly Socket[],
): boolean {
  const durationsMs = failing.map(estimateAckWaitMs).filter((ms) => ms > 0);
  if (durationsMs.length === 0) return false;
  const withinMs = Math.min(MAX_RECENT_DATA_AGE_MS, Math.min(...durationsMs) - IN_FLIGHT_MS);
  return working.some((row) => row.retransmits === 0 && hasReceivedDataRecently(row, withinMs));
}

/**
 * Returns true if a peer has the minimum number of working connections that the system needs. If
 * both members of a pair open connections, the minimum applies to each direction.
 */
function hasEnoughLinks(
  input: QuorumEvaluationInput,
  usable: readonly Link[],
  spec: PortSpec,
): boolean {
  const minimum = getConnectionsPerMemberPair(spec)?.least ?? 1;
  if (!requiresConnectionInEachDirection(spec)) return usable.length >= minimum;
  const inbound = usable.filter(({ direction }) => direction === 'inbound').length;
  if (usable.length - inbound < minimum) return false;
  return inbound >= minimum || listRolesWithUnmatchedSources(input).has(spec.role);
}

/**
 * Lists the names of the ports on which inbound connections cannot be matched to a peer. A mesh
 * proxy or a Service IP can prevent the match. On these ports, outbound connections alone prove
 * that a peer is connected.
 */
const listRolesWithUnmatchedSources = memoizeByObject(
  ({ sockets, members, hasServiceAddresses }: QuorumEvaluationInput): ReadonlySet<string> => {
    const inbound = sockets.links.filter(({ direction }) => direction === 'inbound');
    const sources = new Set(inbound.map(({ peer }) => peer));
    const dialsServices =
      (hasServiceAddresses || members.length === 0) &&
      !sockets.links.some(({ direction, peer }) => direction === 'outbound' && sources.has(peer));
    return new Set(
      inbound.filter(({ peer }) => dialsServices || peer === null).map(({ role }) => role),
    );
  },
);
