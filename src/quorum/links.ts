import { detectStall } from '../links/stall.ts';
import { groupBy, memoizeByObject } from '../model/collections.ts';
import type { Link, ServerSockets } from '../model/link.ts';
import { type Address, formatFourTuple, type Socket } from '../model/socket.ts';
import {
  type ConditionTracker,
  type Held,
  type HeldConditions,
  isOneShot,
  noteHeld,
} from './conditions.ts';
import type { LinkHistory } from './input.ts';
import { getReceiveQueueKey, isQueueStuck } from './queues.ts';

/** Asked for many times in one judgement, as what follows is. */
const groupLinksByRole = memoizeByObject(({ links }: ServerSockets) =>
  groupBy(links, ({ role }) => role),
);

/** The links of one port role with other members, or with strangers. */
export function getLinksByRole(sockets: ServerSockets, role: string): readonly Link[] {
  return groupLinksByRole(sockets).get(role) ?? [];
}

/** Every row of a link, and of the proxy's with the peers that it hides. */
export function listPeerRows({ links, capturedPeers }: ServerSockets): readonly Socket[] {
  return [...links, ...capturedPeers].flatMap(({ rows }) => rows);
}

type RowsByPeer = ReadonlyMap<Address, readonly Socket[]>;

/** The rows that end at each peer, by its address, on all ports between members; asked for again and again. */
export const groupRowsByPeer = memoizeByObject(
  (sockets: ServerSockets): RowsByPeer => groupRows(sockets, sockets.links),
);

/** The same on the ports of one role. */
export function groupRoleRowsByPeer(sockets: ServerSockets, role: string): RowsByPeer {
  return groupRows(sockets, getLinksByRole(sockets, role));
}

/** The row that ends at the peer: of a link through a proxy the proxy's, where it is known. */
export function getPeerFacingRow({ path, rows }: Link): Socket | undefined {
  return path === 'direct' ? rows[0] : rows[1];
}

/** Where a mesh hides whose links came in, those on its capture port are among them, whatever port they serve. */
function groupRows({ capturedPeers }: ServerSockets, links: readonly Link[]): RowsByPeer {
  // Several links may share the proxy's one tunnel to their peer.
  const byPeer = new Map<Address, Set<Socket>>();
  const add = (peer: Address, row: Socket): void => {
    const known = byPeer.get(peer);
    if (known === undefined) byPeer.set(peer, new Set([row]));
    else known.add(row);
  };
  for (const link of links) {
    const row = getPeerFacingRow(link);
    if (link.peer !== null && row !== undefined) add(link.peer, row);
  }
  if (links.some(({ peer }) => peer === null)) {
    for (const { address, rows } of capturedPeers) for (const row of rows) add(address, row);
  }
  return new Map([...byPeer].map(([peer, rows]) => [peer, [...rows]]));
}

/**
 * Under which it is kept since when a row is there, and is stalled; each is asked for many times in one judgement. An attempt
 * to connect goes on in the next one to the same address: a server may give up each after a second, and dial again.
 */
const rowSeen = memoizeByObject((row: Socket): string =>
  row.state === 'syn_sent'
    ? `dialling ${row.remote.address} ${row.remote.port}`
    : `row ${formatFourTuple(row)}`,
);
export const rowStalled = memoizeByObject(
  (row: Socket): string => `stalled ${formatFourTuple(row)}`,
);

/** Keeps what each row shows now. */
export function holdRows(lasting: ConditionTracker, rows: readonly Socket[]): void {
  for (const row of rows) {
    noteHeld(lasting, rowSeen(row));
    if (detectStall(row) !== null) noteHeld(lasting, rowStalled(row));
  }
}

/** Whether something that is kept of a row, such as that it is stalled, is of one that a look saw. */
export function isOfRowIn(held: HeldConditions, what: string): boolean {
  return held.has(`row ${what.slice(what.indexOf(' ') + 1)}`);
}

/** How long a row has been there; one that is not in the table is new. */
export function getRowAge(
  { held, nowMs }: Pick<ConditionTracker, 'held' | 'nowMs'>,
  row: Socket,
): Held {
  return held.get(rowSeen(row)) ?? { sinceMs: nowMs, readings: 0 };
}

/** When the first of some rows was first seen; in the only look there is, before any name was looked up for it. */
export function getFirstSeenMs(rows: readonly Socket[], history: LinkHistory): number {
  if (isOneShot(history)) return Number.MIN_SAFE_INTEGER;
  return Math.min(...rows.map((row) => getRowAge(history, row).sinceMs));
}

/** Whether a row appeared after the last of some others had stalled. */
export function isNewer(row: Socket, stalled: readonly Socket[], history: LinkHistory): boolean {
  const { sinceMs } = getRowAge(history, row);
  return stalled.every((one) => sinceMs > getStallStartMs(history, one));
}

/** Since when a row has been stalled; one that is not stalls now at the earliest. */
function getStallStartMs({ held, nowMs }: LinkHistory, row: Socket): number {
  return held.get(rowStalled(row))?.sinceMs ?? nowMs;
}

/** How long a link has been stalled, in milliseconds; 0 where it is not. */
export function getStallDurationMs({ rows }: Link, history: LinkHistory): number {
  const { nowMs } = history;
  return Math.max(0, ...rows.map((row) => nowMs - getStallStartMs(history, row)));
}

/** Seen in two readings: a probe's or a script's connection is not a peer. A single scan believes what it sees. */
export function isSeenTwice(row: Socket, history: LinkHistory): boolean {
  return isOneShot(history) || getRowAge(history, row).readings >= 2;
}

export function isLinkSeenTwice({ rows: [row] }: Link, history: LinkHistory): boolean {
  return row !== undefined && isSeenTwice(row, history);
}

/** Whether this process has left what the peer sent unread for longer than a queue may last. */
export function hasStuckReceiveQueue(link: Link, history: LinkHistory): boolean {
  // Most links have nothing unread, and need no reading of what is carried.
  if (link.unreadBytes === 0 || !isQueueStuck(history, getReceiveQueueKey(link))) return false;
  return history.isServerHung || !isOneShot(history);
}

/** Whether its peer has fallen silent for too long on the port that carries the quorum. */
export function hasHeartbeatTimedOut(
  { role, peer }: Link,
  { timedOutPeers: mute, quorumRole }: LinkHistory,
): boolean {
  return role === quorumRole && mute.has(peer ?? '');
}

/** Whether a link carries: up and read from, or held by a closed window for less than a queue may last. */
export function isUsable(link: Link, history: LinkHistory): boolean {
  if (!isLinkSeenTwice(link, history) || hasStuckReceiveQueue(link, history)) return false;
  if (hasHeartbeatTimedOut(link, history)) return false;
  if (link.state === 'up') return true;
  return link.stall === 'zero-window' && getStallDurationMs(link, history) < history.persistMs;
}

/** Whether the link is one that this member is dialling and nobody has answered yet. */
export function isPendingConnect({ state, direction }: Link): boolean {
  return state === 'connecting' && direction === 'outbound';
}

/**
 * A second first segment has gone out: the peer's kernel, where it is there, would have answered. Without a timer, which
 * every attempt has, the row is of a listing that prints none: there the attempt has to do.
 */
export function isConnectUnanswered(link: Link, history: LinkHistory): boolean {
  return (
    link.rows.some(
      ({ state, timer, retransmits }) =>
        state === 'syn_sent' && (retransmits > 0 || timer === 'none'),
    ) && isLinkSeenTwice(link, history)
  );
}
