import { detectTcpStall, isStartingToRetransmit } from '../../../agent/connections/stall.ts';
import { formatSocket } from '../../../agent/report/format.ts';
import type { MeshKind } from '../../../common/model/link.ts';
import {
  type Address,
  formatFourTuple,
  formatReversedFourTuple,
  type Socket,
  type SocketTable,
} from '../../../common/model/socket.ts';
import { MIN_SOCKET_SNAPSHOT_INTERVAL_MS } from '../collect/collection.ts';
import type { NetworkPath } from './schema.ts';

/** One member's socket table and the time at which it was read. */
export interface TimestampedSocketTable {
  readonly startMs: number;
  readonly endMs: number;
  readonly table: SocketTable;
  /**
   * The number of duplicate segments received so far (`TCPDSACKOldSent`), or 0 if it is unknown.
   */
  readonly duplicates: number;
}

/**
 * A member at one end of a network path, with two snapshots of its sockets. Comparing the snapshots
 * shows whether a connection is stuck.
 */
export interface NetworkPathEndpoint {
  readonly name: string;
  readonly addresses: readonly Address[];
  readonly mesh: MeshKind;
  readonly hostNetwork: boolean;
  readonly reads: readonly [TimestampedSocketTable, TimestampedSocketTable];
}

const MAX_EVIDENCE_ROWS = 6;

/**
 * Determines the state of the network between each pair of members, such as connected or losing
 * packets, by comparing the sockets at both ends of their TCP connections.
 */
export function analyzeNetworkPaths(ends: readonly NetworkPathEndpoint[]): NetworkPath[] {
  const members = new Set(ends.flatMap(({ addresses }) => addresses));
  return ends.flatMap((a, at) => ends.slice(at + 1).map((b) => analyzePath(a, b, members)));
}

function analyzePath(
  a: NetworkPathEndpoint,
  b: NetworkPathEndpoint,
  members: ReadonlySet<Address>,
): NetworkPath {
  const between = [a.name, b.name] as const;
  const defaults = { between, lost: null, otherArrives: false, reason: '', evidence: [] };
  const hidden =
    explainWhySocketsCannotBeMatched(a, members) ?? explainWhySocketsCannotBeMatched(b, members);
  if (hidden !== null) return { ...defaults, kind: 'unknown', reason: hidden };
  const [ab, ba] = [analyzeDirection(a, b), analyzeDirection(b, a)];
  const evidence = [...new Set([...ab.rows, ...ba.rows])].slice(0, MAX_EVIDENCE_ROWS);
  const oneWay = (
    from: NetworkPathEndpoint,
    to: NetworkPathEndpoint,
    otherArrives: boolean,
  ): NetworkPath => ({
    ...defaults,
    kind: 'one-way',
    evidence,
    otherArrives,
    lost: { from: from.name, to: to.name },
  });
  const [abArrives, baArrives] = [ba.receives, ab.receives];
  if (ab.loses && baArrives && !abArrives) return oneWay(a, b, true);
  if (ba.loses && abArrives && !baArrives) return oneWay(b, a, true);
  if (ab.loses && ba.loses) return { ...defaults, kind: 'cut', evidence };
  if (ab.loses) return oneWay(a, b, false);
  if (ba.loses) return oneWay(b, a, false);
  if (ab.halfOpen || ba.halfOpen) return { ...defaults, kind: 'half-open', evidence };
  return { ...defaults, kind: ab.connected ? 'connected' : 'not-connected' };
}

/**
 * Explains why this member's sockets cannot be matched with those of its peers. Returns null if
 * they can.
 */
function explainWhySocketsCannotBeMatched(
  end: NetworkPathEndpoint,
  members: ReadonlySet<Address>,
): string | null {
  if (end.mesh !== 'none')
    return `${end.name} is behind a mesh proxy, which changes the addresses and ports of its connections`;
  if (end.hostNetwork)
    return `${end.name} uses hostNetwork, so its sockets cannot be distinguished from other sockets on the node`;
  const [first, second] = end.reads;
  if (second.startMs - first.endMs < MIN_SOCKET_SNAPSHOT_INTERVAL_MS) {
    return `the two socket snapshots of ${end.name} cannot be compared because they are less than ${MIN_SOCKET_SNAPSHOT_INTERVAL_MS / 1000} s apart`;
  }
  if (second.table.coverage.kind !== 'whole' || first.table.coverage.kind !== 'whole') {
    return `the socket table of ${end.name} was truncated`;
  }
  const own = new Set(end.addresses);
  const translated = second.table.connections.find(
    ({ local, remote, state }) =>
      state === 'established' && own.has(local.address) && !members.has(remote.address),
  );
  return translated === undefined
    ? null
    : `${end.name} has a connection with ${translated.remote.address}, which is not a member's address, so NAT is in use`;
}

/**
 * Both ends of one TCP connection in two consecutive snapshots:
 * - `before` and `row` are this member's socket in the first and second snapshot.
 * - `otherBefore` and `other` are the peer's socket in the first and second snapshot.
 */
interface MatchedConnection {
  readonly row: Socket;
  readonly before: Socket | undefined;
  readonly other: Socket | undefined;
  readonly otherBefore: Socket | undefined;
}

/**
 * Determines whether packets from the member `here` to its peer `there` are lost, and whether
 * packets from that peer arrive.
 */
function analyzeDirection(here: NetworkPathEndpoint, there: NetworkPathEndpoint) {
  const connections = matchConnections(here, there);
  const losing = connections.filter(isLosingPackets);
  const open = connections.filter(isHalfOpen);
  const duplicateSegments = here.reads[1].duplicates - here.reads[0].duplicates;
  const isPeerRetransmitting = connections.some(
    ({ other, otherBefore }) => other !== undefined && isUnacknowledged(other, otherBefore),
  );
  return {
    // True if this member's packets to the peer stay unacknowledged. The sockets do not show
    // whether the packets or their acknowledgements are lost.
    loses: losing.length > 0,
    // The peer's packets arrive if its SYN was received, or if its retransmissions arrive as
    // duplicates.
    receives:
      connections.some(
        ({ row, other }) => row.state === 'syn_recv' && other?.state === 'syn_sent',
      ) ||
      (isPeerRetransmitting && duplicateSegments > 0),
    halfOpen: open.length > 0,
    connected: connections.some(isUpAtBothEnds),
    rows: [...losing, ...open].flatMap(({ row, other }) => [
      `${here.name}: ${formatSocket(row)}`,
      `${there.name}: ${other === undefined ? 'has no such connection' : formatSocket(other)}`,
    ]),
  };
}

function matchConnections(
  here: NetworkPathEndpoint,
  there: NetworkPathEndpoint,
): MatchedConnection[] {
  const [before, now] = here.reads.map(({ table }) => indexSocketsToPeer(table, here, there));
  const [otherBefore, otherNow] = there.reads.map(({ table }) =>
    indexSocketsToPeer(table, there, here),
  );
  return [...(now ?? [])].map(([tuple, row]) => ({
    row,
    before: before?.get(tuple),
    other: otherNow?.get(formatReversedFourTuple(row)),
    otherBefore: otherBefore?.get(formatReversedFourTuple(row)),
  }));
}

function isLosingPackets({ row, before, other, otherBefore }: MatchedConnection): boolean {
  // The SYN arrived, but the SYN-ACK does not reach the peer.
  if (row.state === 'syn_recv') return other?.state === 'syn_sent';
  if (isUnansweredAttempt(row, before)) return other === undefined && otherBefore === undefined;
  return other !== undefined && isUnacknowledged(row, before);
}

function isHalfOpen({ row, before, other, otherBefore }: MatchedConnection): boolean {
  const stays = row.state === 'established' && before?.state === 'established';
  return stays && other === undefined && otherBefore === undefined;
}

function isUpAtBothEnds({ row, other }: MatchedConnection): boolean {
  if (row.state !== 'established' || other?.state !== 'established') return false;
  return detectTcpStall(row) === null && detectTcpStall(other) === null;
}

/**
 * Indexes the sockets to a peer by four-tuple. TIME_WAIT is included, so that a normal close does
 * not look half-open.
 */
function indexSocketsToPeer(
  { connections, timeWaits }: SocketTable,
  own: NetworkPathEndpoint,
  other: NetworkPathEndpoint,
): ReadonlyMap<string, Socket> {
  const here = new Set(own.addresses);
  const there = new Set(other.addresses);
  return new Map(
    [...timeWaits, ...connections]
      .filter(({ local, remote }) => here.has(local.address) && there.has(remote.address))
      .map((row) => [formatFourTuple(row), row]),
  );
}

/**
 * Returns true if the peer does not acknowledge the socket's data, which means that the socket is
 * stalled on retransmissions or was retransmitting in both snapshots.
 */
function isUnacknowledged(row: Socket, before: Socket | undefined): boolean {
  if (row.state === 'established') {
    if (detectTcpStall(row) === 'retransmission') return true;
    return (
      isStartingToRetransmit(row) &&
      before !== undefined &&
      before.txQueueBytes > 0 &&
      isStartingToRetransmit(before)
    );
  }
  const closing = row.state === 'fin_wait1' || row.state === 'last_ack' || row.state === 'closing';
  return closing && row.retransmits > 0 && before?.state === row.state;
}

/**
 * Returns true if a connection attempt gets no response: its SYN was retransmitted, or the socket
 * was in SYN_SENT in both snapshots.
 */
function isUnansweredAttempt(row: Socket, before: Socket | undefined): boolean {
  return row.state === 'syn_sent' && (before?.state === 'syn_sent' || row.retransmits >= 1);
}
