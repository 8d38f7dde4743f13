import { detectTcpStall, hasReceivedDataRecently, MAX_RECENT_DATA_AGE_MS } from '../links/stall.ts';
import type { PeerQueryHistory, PeerResponse } from '../model/evidence.ts';
import { getQuorumPort, needsMajority, type QuorumRule } from '../model/profile.ts';
import type { QuorumVerifier } from '../model/settings.ts';
import type { Address, Socket } from '../model/socket.ts';
import type { PeerReachabilityState } from '../model/vocabulary.ts';
import { hasWeightedQuorum, listWeightedVoters } from '../model/vote-weights.ts';
import { getHeartbeatSettings, HEARTBEAT_INTERVALS_UNTIL_LATE } from './heartbeat.ts';
import type { QuorumEvaluationInput } from './input.ts';
import { getConnectionsByPortName, groupSocketsByPeer } from './links.ts';
import { findMemberByAddress, getCustomQuorumDefinition } from './members.ts';
import type { RoleAndQuorumMembership } from './membership.ts';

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
  if (answer.kind === 'not-asked') return memory;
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

export type NetworkIsolationStatus =
  | { readonly kind: 'isolated'; readonly silent: readonly string[]; readonly sinceMs: number }
  | { readonly kind: 'connected' };

/**
 * Timeouts of a peer's sidecar indicate a network partition only if its last response is at most
 * this old. A sidecar that has not responded recently may be absent or blocked by a NetworkPolicy.
 */
const MAX_LAST_RESPONSE_AGE_MS = 30_000;

/**
 * The number of consecutive requests to a peer's sidecar that must time out before the peer counts
 * as unreachable. One is not enough, because a single lost SYN causes a timeout.
 */
const MIN_TIMEOUTS = 2;

/**
 * Peers must stop responding within this time of each other to indicate a network partition, which
 * affects all of them at once. A peer that stopped responding earlier may be a replaced pod that is
 * still queried at its old address.
 */
const SIMULTANEOUS_WITHIN_MS = 5_000;

/**
 * Detects that a network partition isolates the local pod. This is the case if requests to the
 * sidecars of a majority of the voting peers repeatedly time out, although those sidecars responded
 * recently. Refused connections, resets and HTTP errors do not count, because they prove that the
 * network works.
 *
 * In a system that needs no majority, all peers must time out. With weighted votes, the remaining
 * voters must fall short of a quorum. A member of a cluster with an external tiebreaker (an oracle)
 * is never considered isolated.
 */
export function detectIsolationFromPeerTimeouts(
  history: RequestHistoryByPeer,
  nowMs: number,
  rule: QuorumRule['kind'],
  verifier: QuorumVerifier | null,
): NetworkIsolationStatus {
  const silences = [...history].flatMap(([name, memory]) =>
    isSilent(memory, nowMs) ? [{ name, sinceMs: memory.silentSinceMs ?? nowMs }] : [],
  );
  const lastMs = Math.max(...silences.map(({ sinceMs }) => sinceMs));
  const together = silences.filter(({ sinceMs }) => lastMs - sinceMs <= SIMULTANEOUS_WITHIN_MS);
  const silent = together.map(({ name }) => name);
  const isMajority = needsMajority({ kind: rule });
  const needed = isMajority ? Math.floor(history.size / 2) + 1 : Math.max(1, history.size);
  const isIsolated =
    verifier === null
      ? silent.length >= needed
      : silent.length > 0 && !hasQuorumWithout(verifier, silent);
  if (!isIsolated) return { kind: 'connected' };
  return { kind: 'isolated', silent, sinceMs: Math.min(...together.map(({ sinceMs }) => sinceMs)) };
}

/**
 * Checks whether timeouts of requests to the other members' sidecars show that a network partition
 * isolates this pod. A follower that still reaches its leader is never considered isolated.
 */
export function evaluateNetworkIsolation(
  input: QuorumEvaluationInput,
  result: RoleAndQuorumMembership,
): NetworkIsolationStatus {
  const { observation, settings, members } = input;
  const { asked, nowMs } = observation;
  const { profile, ensemble } = settings;
  if (asked.peers === null) return { kind: 'connected' };
  const { history } = asked.peers.answer;
  const leader =
    result.role === 'learner' ? findMemberByAddress(members, result.leader?.peer ?? '') : undefined;
  if (leader !== undefined && history.get(leader.name)?.timeouts === 0)
    return { kind: 'connected' };
  const isolation = detectIsolationFromPeerTimeouts(
    history,
    nowMs,
    profile.quorum.kind,
    getCustomQuorumDefinition(ensemble),
  );
  return isolation.kind === 'isolated' && receivesDespiteTimeouts(input, isolation)
    ? { kind: 'connected' }
    : isolation;
}

/**
 * Returns true if a peer's server still sends data although requests to that peer's sidecar time
 * out. The cause of the timeouts is then not a network partition but, for example, a NetworkPolicy
 * or the failure of one of several networks.
 */
function receivesDespiteTimeouts(
  { sockets, settings, members, observation }: QuorumEvaluationInput,
  { silent, sinceMs }: Extract<NetworkIsolationStatus, { kind: 'isolated' }>,
): boolean {
  const spec = getQuorumPort(settings.profile);
  if (spec === null) return false;
  const lateMs =
    HEARTBEAT_INTERVALS_UNTIL_LATE * (getHeartbeatSettings(settings)?.heartbeat.everyMs ?? 0);
  const sinceTimeoutsMs = Math.min(
    observation.nowMs - sinceMs,
    Math.max(MAX_RECENT_DATA_AGE_MS, lateMs),
  );
  // An idle connection between a leader and a follower (quorum rule `hub`) carries only heartbeats,
  // so it counts as receiving data until the next heartbeat is overdue.
  const withinMs =
    settings.profile.quorum.kind === 'hub' ? Math.max(sinceTimeoutsMs, lateMs) : sinceTimeoutsMs;
  return getConnectionsByPortName(sockets, spec.role).some(
    ({ peer, direction, state, rows: [row] }) => {
      const member = findMemberByAddress(members, peer ?? '');
      // An address that matches no member may be one of the unresponsive peers behind a mesh proxy or
      // NAT. Assume that it is, unless the connection could also come from a client.
      const isSilentPeer =
        member === undefined
          ? direction === 'outbound' || spec.alsoUsedBy === undefined
          : silent.includes(member.name);
      return (
        isSilentPeer &&
        state === 'up' &&
        row !== undefined &&
        hasReceivedDataRecently(row, withinMs)
      );
    },
  );
}

/**
 * Returns true if the voters could still form a quorum without the unresponsive peers in `silent`.
 */
function hasQuorumWithout(verifier: QuorumVerifier, silent: readonly string[]): boolean {
  if (verifier.kind === 'oracle') return true;
  return hasWeightedQuorum(
    verifier,
    new Set(listWeightedVoters(verifier).filter((name) => !silent.includes(name))),
  );
}

function isSilent({ lastAnswerMs, timeouts }: PeerQueryHistory, nowMs: number): boolean {
  if (lastAnswerMs === null || timeouts < MIN_TIMEOUTS) return false;
  return nowMs - lastAnswerMs <= MAX_LAST_RESPONSE_AGE_MS;
}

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
 * TCP retransmissions, or if its sidecar used to respond and has now timed out twice. The lack of a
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
  const asked = observation.asked.peers;
  const memory = asked?.answer.history.get(name);
  const answer = asked?.answer.answers.get(name)?.kind;
  if (answer === 'answered' || answer === 'not-understood') return 'answered';
  if (rows.some((row) => detectTcpStall(row) === 'retransmission')) return 'data-unanswered';
  if (asked === null || memory === undefined || memory.lastAnswerMs === null) return 'unknown';
  // Only timeouts indicate that the peer is unreachable. Other errors, such as a request that the
  // local sidecar failed to send, leave the result unknown.
  if (answer !== 'timeout' && answer !== 'not-asked') return 'unknown';
  if (memory.timeouts >= MIN_TIMEOUTS) return 'probe-unanswered';
  return asked.atMs - memory.lastAnswerMs <= RESPONSE_VALID_MS ? 'answered' : 'unknown';
}
