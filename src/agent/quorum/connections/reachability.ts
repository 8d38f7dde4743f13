import type { PeerQueryHistory, PeerResponse } from '../../../common/model/evidence.ts';
import type { Address, Socket } from '../../../common/model/socket.ts';
import type { PeerReachabilityState } from '../../../common/model/vocabulary.ts';
import { detectTcpStall, hasReceivedDataRecently } from '../../connections/stall.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { groupSocketsByPeer } from './peer-connections.ts';

export const EMPTY_PEER_HISTORY: PeerQueryHistory = {
  lastAnswerMs: null,
  timeouts: 0,
  silentSinceMs: null,
};

/**
 * The recent responses and timeouts of each voting peer's sidecar, keyed by the configured member
 * name.
 */
export type RequestHistoryByPeer = ReadonlyMap<string, PeerQueryHistory>;

/**
 * Updates a peer's timeout count and last response time with the result of a request to its
 * sidecar. `askedMs` is the time at which the request was sent.
 */
export function recordPeerResponse(
  memory: PeerQueryHistory,
  answer: PeerResponse,
  askedMs: number,
): PeerQueryHistory {
  if (answer.kind === 'timeout') {
    return {
      ...memory,
      timeouts: memory.timeouts + 1,
      silentSinceMs: memory.silentSinceMs ?? askedMs,
    };
  }
  // A node that has failed causes this error between two timeouts.
  if (answer.kind === 'not-asked' || answer.kind === 'no-route') return memory;
  const isReport = answer.kind === 'answered' || answer.kind === 'not-understood';
  const lastAnswerMs = isReport ? askedMs + answer.rttMs : memory.lastAnswerMs;
  return { ...memory, lastAnswerMs, timeouts: 0, silentSinceMs: null };
}

/**
 * Resets the count of timed-out requests to a peer's sidecar. Call this if other evidence, such as
 * a response on another port, proves that the peer is reachable.
 */
export function recordPeerReachable(memory: PeerQueryHistory): PeerQueryHistory {
  return { ...memory, timeouts: 0, silentSinceMs: null };
}

/**
 * The number of consecutive requests to a peer's sidecar that must time out before the peer counts
 * as unreachable. One is not enough, because a single lost SYN causes a timeout.
 */
export const MIN_TIMEOUTS = 2;

/**
 * A peer counts as unreachable after this many SYN retransmissions. The second one occurs 3 s after
 * the connection attempt began.
 */
const UNANSWERED_SYNS = 2;

/**
 * A peer still counts as reachable for this long after its sidecar last responded, because a
 * sidecar on a busy node may miss one request.
 */
const RESPONSE_VALID_MS = 3_000;

/**
 * Decides whether a peer is reachable over the network. A peer is unreachable only after repeated
 * TCP retransmissions, or if its sidecar has timed out twice although it used to respond or another one does. The lack of a
 * connection is not enough, and neither is one stalled connection while another receives data from
 * the peer.
 */
export function evaluateReachability(
  { sockets, observation }: Pick<QuorumEvaluationInput, 'sockets' | 'observation'>,
  { name, addresses }: { readonly name: string; readonly addresses: readonly Address[] },
): PeerReachabilityState {
  const rows = addresses.flatMap((address) => groupSocketsByPeer(sockets).get(address) ?? []);
  if (rows.some((row) => hasReceivedDataRecently(row))) return 'answered';
  const isAttemptUnanswered = ({ state, retransmits }: Socket): boolean =>
    state === 'syn_sent' && retransmits >= UNANSWERED_SYNS;
  if (rows.some(isAttemptUnanswered)) return 'connection-unanswered';
  const peerResults = observation.queryResults.peers;
  const memory = peerResults?.answer.history.get(name);
  const answer = peerResults?.answer.answers.get(name)?.kind;
  if (answer === 'answered' || answer === 'not-understood') return 'answered';
  if (rows.some((row) => detectTcpStall(row) === 'retransmission')) return 'data-unanswered';
  if (peerResults === null || memory === undefined) return 'unknown';
  if (memory.lastAnswerMs === null) {
    // If another sidecar responds, no NetworkPolicy blocks the sidecars' port in general.
    const isPortOpen = [...peerResults.answer.answers.values()].some(
      ({ kind }) => kind === 'answered',
    );
    return isPortOpen && memory.timeouts >= MIN_TIMEOUTS ? 'probe-unanswered' : 'unknown';
  }
  // Only timeouts indicate that the peer is unreachable. Other errors, such as a request that the
  // local sidecar failed to send, leave the result unknown.
  if (answer !== 'timeout' && answer !== 'not-asked' && answer !== 'no-route') return 'unknown';
  if (memory.timeouts >= MIN_TIMEOUTS) return 'probe-unanswered';
  return peerResults.atMs - memory.lastAnswerMs <= RESPONSE_VALID_MS ? 'answered' : 'unknown';
}
