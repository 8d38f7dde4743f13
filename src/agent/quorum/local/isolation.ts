import type { PeerQueryHistory } from '../../../common/model/evidence.ts';
import type { Link } from '../../../common/model/link.ts';
import { getQuorumPort, needsMajority, type QuorumRule } from '../../../common/model/profile.ts';
import type { QuorumVerifier } from '../../../common/model/settings.ts';
import { hasWeightedQuorum, listWeightedVoters } from '../../../common/model/vote-weights.ts';
import { hasReceivedDataRecently, MAX_RECENT_DATA_AGE_MS } from '../../connections/stall.ts';
import { getHeartbeatSettings, HEARTBEAT_INTERVALS_UNTIL_LATE } from '../connections/heartbeat.ts';
import { findPeer, type QuorumRuleInput } from '../connections/peer-table.ts';
import { MIN_TIMEOUTS, type RequestHistoryByPeer } from '../connections/reachability.ts';
import { getCustomQuorumDefinition } from '../members/resolve-members.ts';
import type { RoleAndQuorumMembership } from './in-quorum.ts';

export type NetworkIsolationStatus =
  | { readonly kind: 'isolated'; readonly silent: readonly string[]; readonly sinceMs: number }
  | { readonly kind: 'connected' };

/**
 * Timeouts of a peer's sidecar indicate a network partition only if they began this soon after its
 * last response. A sidecar that had not responded recently may be absent or blocked by a NetworkPolicy.
 */
const MAX_LAST_RESPONSE_AGE_MS = 30_000;

/**
 * After a network partition of this length, the connections with the peers have stalled or closed. If
 * one still works, only the sidecars' port is blocked.
 */
const LONG_SILENCE_MS = 30_000;

/**
 * Peers must stop responding within this time of each other to indicate a network partition, which
 * affects all of them at once. A peer that stopped responding earlier may be a replaced pod that is
 * still queried at its old address.
 */
const SIMULTANEOUS_WITHIN_MS = 5_000;

/**
 * Detects that a network partition isolates the local pod. This is the case if requests to the
 * sidecars of a majority of the voting peers repeatedly time out, although those sidecars responded
 * just before. The pod stays isolated until a peer responds. Refused connections, resets and HTTP
 * errors do not count, because they prove that the network works.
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
  input: QuorumRuleInput,
  result: RoleAndQuorumMembership,
): NetworkIsolationStatus {
  const { observation, settings, members, peerTable } = input;
  const { queryResults, nowMs } = observation;
  const { profile, ensemble } = settings;
  // A server that lists only itself needs no peer, although its former peers are still queried.
  if (queryResults.peers === null || members.length === 1) return { kind: 'connected' };
  const { history } = queryResults.peers.answer;
  const leader =
    result.role === 'learner' ? findPeer(peerTable.rows, result.leader?.peer)?.member : undefined;
  if (leader !== undefined && history.get(leader.name)?.timeouts === 0)
    return { kind: 'connected' };
  const isolation = detectIsolationFromPeerTimeouts(
    history,
    nowMs,
    profile.quorum.kind,
    getCustomQuorumDefinition(ensemble),
  );
  if (isolation.kind === 'connected') return isolation;
  // An isolated pod gets no answer from DNS. If DNS denies the peers' names, their pods were removed.
  const arePeersGone =
    nowMs - isolation.sinceMs >= LONG_SILENCE_MS &&
    members.some(
      ({ name, answer }) =>
        isolation.silent.includes(name) &&
        answer?.kind === 'unpublished' &&
        answer.atMs > isolation.sinceMs,
    );
  return arePeersGone || receivesDespiteTimeouts(input, isolation)
    ? { kind: 'connected' }
    : isolation;
}

/**
 * Returns true if a peer's server still sends data although requests to that peer's sidecar time
 * out. The cause of the timeouts is then not a network partition but, for example, a NetworkPolicy
 * or the failure of one of several networks.
 */
function receivesDespiteTimeouts(
  { settings, peerTable, observation }: QuorumRuleInput,
  { silent, sinceMs }: Extract<NetworkIsolationStatus, { kind: 'isolated' }>,
): boolean {
  const spec = getQuorumPort(settings.profile);
  if (spec === null) return false;
  const lateMs =
    HEARTBEAT_INTERVALS_UNTIL_LATE *
    (getHeartbeatSettings({ settings, observation })?.heartbeat.everyMs ?? 0);
  const sinceTimeoutsMs = Math.min(
    observation.nowMs - sinceMs,
    Math.max(MAX_RECENT_DATA_AGE_MS, lateMs),
  );
  // An idle connection between a leader and a follower (quorum rule `hub`) carries only heartbeats,
  // so it counts as receiving data until the next heartbeat is overdue.
  const withinMs =
    settings.profile.quorum.kind === 'hub' ? Math.max(sinceTimeoutsMs, lateMs) : sinceTimeoutsMs;
  const isLongSilence = observation.nowMs - sinceMs >= LONG_SILENCE_MS;
  const isReceiving = ({ role, state, rows: [row] }: Link): boolean =>
    role === spec.role &&
    state === 'up' &&
    row !== undefined &&
    (isLongSilence
      ? row.tcpInfo === undefined || hasReceivedDataRecently(row, LONG_SILENCE_MS)
      : hasReceivedDataRecently(row, withinMs));
  // An unidentified peer may be one of the unresponsive ones behind a mesh proxy or NAT. Assume that it
  // is, unless the connection could also come from a client.
  const isFromPeer = ({ direction }: Link): boolean =>
    direction === 'outbound' || spec.alsoUsedBy === undefined;
  return peerTable.rows.some(({ member, allLinks }) =>
    allLinks.some(
      (link) => isReceiving(link) && (member ? silent.includes(member.name) : isFromPeer(link)),
    ),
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

function isSilent(
  { lastAnswerMs, timeouts, silentSinceMs }: PeerQueryHistory,
  nowMs: number,
): boolean {
  if (lastAnswerMs === null || timeouts < MIN_TIMEOUTS) return false;
  return (silentSinceMs ?? nowMs) - lastAnswerMs <= MAX_LAST_RESPONSE_AGE_MS;
}
