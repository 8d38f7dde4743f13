import type { LinkState, TcpStallReason } from '../../common/model/link.ts';
import type { Address, Socket, TcpState } from '../../common/model/socket.ts';

/**
 * A connection counts as stalled after this many consecutive retransmissions. The third occurs about 1.4 s after
 * the first transmission, because the timeout starts at 200 ms and doubles.
 */
const STALLED_RETRANSMITS = 3;

/**
 * A connection counts as stalled after this many unanswered TCP keepalive probes. Two of them mean
 * that the peer has not responded for a whole keepalive interval.
 */
const MIN_UNANSWERED_KEEPALIVES = 2;

/**
 * Returns why an established TCP connection makes no progress: the peer acknowledges nothing
 * (`retransmission`), or its receive buffer is full (`zero-window`). Returns `null` if the
 * connection is not stalled.
 */
export function detectTcpStall(row: Socket): TcpStallReason | null {
  if (row.state !== 'established') return null;
  if (row.timer === 'keepalive' && row.unansweredProbes >= MIN_UNANSWERED_KEEPALIVES)
    return 'retransmission';
  if (row.txQueueBytes === 0) return null;
  if (row.timer === 'window-probe') return 'zero-window';
  return row.retransmits >= STALLED_RETRANSMITS ? 'retransmission' : null;
}

/**
 * Returns true if a socket is retransmitting but does not count as stalled yet. One or two
 * retransmissions can be ordinary packet loss or the start of an outage.
 */
export function isStartingToRetransmit(row: Socket): boolean {
  return row.state === 'established' && row.retransmits > 0 && detectTcpStall(row) === null;
}

/** Simplifies a socket's TCP state to `up`, `stalled`, `connecting` or `closing`. */
export function getLinkState(row: Socket): LinkState {
  switch (row.state) {
    case 'established':
      if (!row.accepted) return 'connecting';
      return detectTcpStall(row) === null ? 'up' : 'stalled';
    case 'syn_sent':
    case 'syn_recv':
      return 'connecting';
    default:
      return 'closing';
  }
}

const WORST_FIRST: readonly LinkState[] = ['closing', 'connecting', 'stalled', 'up'];

/**
 * Returns the less healthy of two states. A connection through a mesh proxy consists of two TCP
 * connections and works only as well as the worse one.
 */
export function pickWorseLinkState(a: LinkState, b: LinkState): LinkState {
  return WORST_FIRST.indexOf(a) <= WORST_FIRST.indexOf(b) ? a : b;
}

/** Groups sockets by remote address. Each group ends with its healthiest socket, which `pop()` returns first. */
export function groupByRemoteAddress(rows: readonly Socket[]): Map<Address, Socket[]> {
  const groups = Map.groupBy(rows, ({ remote }) => remote.address);
  for (const group of groups.values()) group.sort(compareSocketsByHealth);
  return groups;
}

/**
 * Of two sockets in the same state, the one that has received data more recently is healthier. After a network
 * partition, Envoy keeps the upstream socket of a closed connection established beside that of its replacement.
 */
export function compareSocketsByHealth(a: Socket, b: Socket): number {
  return (
    WORST_FIRST.indexOf(getLinkState(a)) - WORST_FIRST.indexOf(getLinkState(b)) ||
    (b.tcpInfo?.lastHeardMs ?? 0) - (a.tcpInfo?.lastHeardMs ?? 0)
  );
}

/** The TCP states in which the peer's FIN has arrived. */
const AFTER_FIN: ReadonlySet<TcpState> = new Set(['close_wait', 'last_ack', 'closing']);

/**
 * Counts the bytes that the server has not read. The kernel counts an unread FIN as one byte (`tcp_fin` in
 * `net/ipv4/tcp_input.c`), which is normal for an idle pooled connection and is therefore subtracted.
 */
export function countUnreadBytes({ state, rxQueueBytes }: Socket): number {
  return AFTER_FIN.has(state) ? Math.max(0, rxQueueBytes - 1) : rxQueueBytes;
}

/** A connection counts as active if it has received data within this many milliseconds. */
export const MAX_RECENT_DATA_AGE_MS = 3_000;

/**
 * Returns true if the connection is not stalled and received data recently. The result is always
 * false if the kernel's `tcp_info` statistics are unavailable, as with /proc/net/tcp.
 */
export function hasReceivedDataRecently(row: Socket, withinMs = MAX_RECENT_DATA_AGE_MS): boolean {
  const ageMs = row.state === 'established' ? (row.tcpInfo?.lastHeardMs ?? null) : null;
  return ageMs !== null && ageMs <= withinMs && detectTcpStall(row) === null;
}

/** Linux's minimum retransmission timeouts for data and for a SYN. Each retransmission doubles the timeout. */
const MIN_DATA_RTO_MS = 200;
const MIN_SYN_RTO_MS = 1_000;

/** Returns a lower bound for how long a socket has been waiting for an acknowledgement. */
export function estimateAckWaitMs({ state, retransmits, unansweredProbes }: Socket): number {
  const rtoMs = state === 'syn_sent' ? MIN_SYN_RTO_MS : MIN_DATA_RTO_MS;
  // TCP keepalive probes are sent at least a second apart, so each unanswered one after the first
  // adds a second.
  return Math.max(rtoMs * (2 ** retransmits - 1), (unansweredProbes - 1) * 1_000);
}
