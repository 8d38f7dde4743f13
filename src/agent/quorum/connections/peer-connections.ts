import type { Link, ServerSockets } from '../../../common/model/link.ts';
import { type Address, formatFourTuple, type Socket } from '../../../common/model/socket.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import { detectTcpStall } from '../../connections/stall.ts';
import {
  type ConditionAge,
  type ConditionAges,
  type ConditionTracker,
  getConditionAge,
  isOneShotScan,
  type TrackedConditionKey,
} from '../conditions.ts';
import type { PeerConnectionHistory } from '../input.ts';
import { getReceiveQueueKey, isQueueStuck } from './queues.ts';

const groupLinksByRole = memoizeByObject(({ links }: ServerSockets) =>
  Map.groupBy(links, ({ role }) => role),
);

/**
 * Returns the peer connections on the ports with the given role, such as `election`. Connections
 * whose remote address is unknown are included.
 */
export function getConnectionsByPortName(sockets: ServerSockets, role: string): readonly Link[] {
  return groupLinksByRole(sockets).get(role) ?? [];
}

/**
 * Lists the sockets of all peer connections, including those on which the mesh proxy accepted
 * connections from other pods.
 */
export function listPeerSockets({ links, capturedPeers }: ServerSockets): readonly Socket[] {
  return [...links, ...capturedPeers].flatMap(({ rows }) => rows);
}

type SocketsByPeer = ReadonlyMap<Address, readonly Socket[]>;

/**
 * Groups the sockets that connect this pod to other members by the remote IP address, across all
 * ports.
 */
export const groupSocketsByPeer = memoizeByObject(
  (sockets: ServerSockets): SocketsByPeer => groupSocketsByPeerAddress(sockets, sockets.links),
);

/**
 * Groups the sockets that lead to other pods by remote address, for the ports with the given role,
 * such as `election`. In ambient mode, only the server's own socket shows the traffic of one port,
 * because a tunnel also carries its own pings and every other port.
 */
export function groupPortSocketsByPeer(sockets: ServerSockets, role: string): SocketsByPeer {
  const pickSocket =
    sockets.mesh.kind === 'istio-ambient' ? ({ rows }: Link) => rows[0] : getPeerFacingSocket;
  return groupSocketsByPeerAddress(sockets, getConnectionsByPortName(sockets, role), pickSocket);
}

/**
 * Returns the socket of a connection that leads to the other pod. This is the mesh proxy's socket
 * if the connection passes through a proxy, and otherwise the local server's.
 */
export function getPeerFacingSocket({ path, rows }: Link): Socket | undefined {
  return path === 'direct' ? rows[0] : rows[1];
}

/**
 * Groups the sockets of the given connections by peer address. If a mesh proxy hides the source of
 * any connection, all inbound sockets of the proxy are added, because only they show the real peer
 * addresses.
 */
function groupSocketsByPeerAddress(
  { capturedPeers }: ServerSockets,
  links: readonly Link[],
  pickSocket: (link: Link) => Socket | undefined = getPeerFacingSocket,
): SocketsByPeer {
  // Use a set to avoid duplicates, because a mesh proxy can carry several connections to a peer
  // over one tunnel socket.
  const byPeer = new Map<Address, Set<Socket>>();
  const add = (peer: Address, row: Socket): void => {
    const known = byPeer.get(peer);
    if (known === undefined) byPeer.set(peer, new Set([row]));
    else known.add(row);
  };
  for (const link of links) {
    const row = pickSocket(link);
    if (link.peer !== null && row !== undefined) add(link.peer, row);
  }
  if (links.some(({ peer }) => peer === null)) {
    for (const { address, rows } of capturedPeers) for (const row of rows) add(address, row);
  }
  return new Map([...byPeer].map(([peer, rows]) => [peer, [...rows]]));
}

/**
 * Returns the key under which a socket's age is tracked across scans. All connection attempts to
 * one address and port share a key, because some servers abandon an attempt after a second and
 * retry from a new source port.
 */
const toSocketCondition = memoizeByObject(
  (row: Socket): TrackedConditionKey =>
    row.state === 'syn_sent'
      ? `connecting ${row.remote.address} ${row.remote.port}`
      : `socket ${formatFourTuple(row)}`,
);
const toStallCondition = (row: Socket): TrackedConditionKey => `stalled ${formatFourTuple(row)}`;

export function listSocketTrackingKeys(sockets: ServerSockets): TrackedConditionKey[] {
  const rows = listPeerSockets(sockets);
  const stalled = rows.filter((row) => detectTcpStall(row) !== null);
  return [...rows.map(toSocketCondition), ...stalled.map(toStallCondition)];
}

/**
 * Returns true if the socket that a tracking key refers to still exists according to `conditions`.
 * A key consists of a prefix, such as `stalled` or `unread`, and the socket's addresses and ports.
 */
export function isTrackedSocketStillPresent(conditions: ConditionAges, key: string): boolean {
  return conditions.has(`socket ${key.slice(key.indexOf(' ') + 1)}`);
}

/** Returns when a socket was first seen, and how many consecutive scans have seen it. */
export function getSocketAge(tracker: ConditionTracker, row: Socket): ConditionAge {
  return getConditionAge(tracker, toSocketCondition(row));
}

/**
 * Returns when the oldest of the sockets was first seen. A one-time scan has no history, so its
 * sockets are treated as infinitely old.
 */
export function getSocketsFirstSeenMs(
  rows: readonly Socket[],
  history: PeerConnectionHistory,
): number {
  if (isOneShotScan(history)) return Number.MIN_SAFE_INTEGER;
  return Math.min(...rows.map((row) => getSocketAge(history, row).sinceMs));
}

/**
 * Returns true if the socket first appeared after all of the `stalled` sockets had stalled, which
 * indicates a successful reconnection.
 */
export function wasSocketOpenedAfterStall(
  row: Socket,
  stalled: readonly Socket[],
  history: PeerConnectionHistory,
): boolean {
  const { sinceMs } = getSocketAge(history, row);
  return stalled.every((one) => sinceMs > getStallStartMs(history, one));
}

/** Returns when the socket's stall began, or the current time if the socket is not stalled. */
export function getStallStartMs(tracker: ConditionTracker, row: Socket): number {
  return detectTcpStall(row) === null
    ? tracker.nowMs
    : getConditionAge(tracker, toStallCondition(row)).sinceMs;
}

/** Returns how long a peer connection has been stalled, or 0 if it is not stalled. */
export function getStallDurationMs({ rows }: Link, history: PeerConnectionHistory): number {
  const { nowMs } = history;
  return Math.max(0, ...rows.map((row) => nowMs - getStallStartMs(history, row)));
}

/**
 * Returns true if at least two consecutive scans have seen the socket. This keeps the short
 * connections of health checks and scripts from being counted as members. If only one scan is run,
 * the result is always true.
 */
export function isSocketSeenInTwoScans(row: Socket, history: PeerConnectionHistory): boolean {
  return isOneShotScan(history) || getSocketAge(history, row).scans >= 2;
}

export function isConnectionSeenInTwoScans(
  { rows: [row] }: Link,
  history: PeerConnectionHistory,
): boolean {
  return row !== undefined && isSocketSeenInTwoScans(row, history);
}

/** Returns true if the local server has left the peer's data unread for longer than `persistMs`. */
export function hasStuckReceiveQueue(link: Link, history: PeerConnectionHistory): boolean {
  if (link.unreadBytes === 0 || !isQueueStuck(history, getReceiveQueueKey(link))) return false;
  return history.isServerHung || !isOneShotScan(history);
}

/**
 * Returns true if the connection is on the port that determines the quorum and its peer has missed
 * so many heartbeats that the connection counts as broken.
 */
export function hasHeartbeatTimedOut(
  { role, peer, key }: Link,
  { timedOutPeers, quorumRole }: PeerConnectionHistory,
): boolean {
  return role === quorumRole && timedOutPeers.has(peer ?? key);
}

/**
 * Returns true if a peer connection can count toward the quorum: it is established, its heartbeats
 * have not timed out, and the local server reads from it. A full receive buffer at the peer (TCP
 * zero window) is tolerated for `history.persistMs`.
 */
export function isPeerConnectionUsable(link: Link, history: PeerConnectionHistory): boolean {
  if (!isConnectionSeenInTwoScans(link, history) || hasStuckReceiveQueue(link, history))
    return false;
  if (hasHeartbeatTimedOut(link, history)) return false;
  // The leader must not count a follower that is still receiving a snapshot. The follower needs no
  // such check, because its `syncing` fault already keeps its pod unready.
  if (link.direction === 'inbound' && history.syncingLinks.has(link)) return false;
  if (link.state === 'up') return true;
  return link.stall === 'zero-window' && getStallDurationMs(link, history) < history.persistMs;
}

/** Returns true for an outbound connection whose TCP handshake has not completed. */
export function isPendingConnect({ state, direction }: Link): boolean {
  return state === 'connecting' && direction === 'outbound';
}

/**
 * Returns true if a connection attempt got no response, so that its SYN was retransmitted. If the
 * input is `ss` or `netstat` output without timer information, every pending attempt counts as
 * unanswered.
 */
export function isConnectUnanswered(link: Link, history: PeerConnectionHistory): boolean {
  return (
    link.rows.some(
      ({ state, timer, retransmits }) =>
        state === 'syn_sent' && (retransmits > 0 || timer === 'none'),
    ) && isConnectionSeenInTwoScans(link, history)
  );
}
