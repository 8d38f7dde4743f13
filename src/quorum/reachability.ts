import { detectStall } from '../links/stall.ts';
import type { PeerQueryHistory, PeerResponse, QueryResults } from '../model/evidence.ts';
import type { Observation } from '../model/observation.ts';
import type { QuorumRule } from '../model/profile.ts';
import { needsMajority } from '../model/profile.ts';
import { isQuorum, listWeightedVoters, type QuorumVerifier } from '../model/settings.ts';
import type { Address, Socket } from '../model/socket.ts';
import type { Reach } from '../model/vocabulary.ts';
import type { EvaluationInput, Snapshot } from './input.ts';
import { groupRowsByPeer } from './links.ts';
import { findMemberByAddress, getQuorumVerifier } from './members.ts';
import type { RuleResult } from './membership.ts';

export const EMPTY_PEER_HISTORY: PeerQueryHistory = {
  lastAnswerMs: null,
  timeouts: 0,
  silentSinceMs: null,
};

/** By configured name: every voting peer, asked or not. */
export type PeerHistory = ReadonlyMap<string, PeerQueryHistory>;

/** Adds one answer, to a question asked at `askedMs`. */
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

/** Adds that the peer's packets arrive all the same, such as its own questions or another port's answers. */
export function recordPeerReachable(memory: PeerQueryHistory): PeerQueryHistory {
  return { ...memory, timeouts: 0, silentSinceMs: null };
}

export type Isolation =
  | { readonly kind: 'isolated'; readonly silent: readonly string[]; readonly sinceMs: number }
  | { readonly kind: 'connected' };

/** How lately a peer must have answered for its silence to mean anything. */
const ANSWERED_WITHIN_MS = 30_000;

/** One lost SYN, sent again after a second, is one time-out. */
const MIN_TIMEOUTS = 2;

/**
 * A cut silences all at once. Who fell silent longer before may be a pod that was replaced, which is asked at its old address
 * until DNS has the new one.
 */
const SIMULTANEOUS_WITHIN_MS = 5_000;

/**
 * Whether this member is cut off: a majority of its voting peers, each of which answered within the
 * last 30 s, now lets one question after another time out. With a majority of its
 * peers lost no member can be in a quorum. A refusal, a reset or an HTTP error comes from the other
 * end, so it proves the network. Where no majority is needed, either half of a divided system serves
 * on: there, all peers must be silent. Where votes have weights, those that are left must be no quorum; an oracle is not heard.
 */
export function detectIsolation(
  history: PeerHistory,
  nowMs: number,
  rule: QuorumRule['kind'],
  verifier: QuorumVerifier | null,
): Isolation {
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
 * The same for the peers that this member asks; without any to ask nothing speaks for it. Whom its leader still answers
 * belongs to that one's majority, whoever else is out of reach.
 */
export function evaluateIsolation(
  { observation, settings, members }: Snapshot,
  result: RuleResult,
): Isolation {
  const { asked, nowMs } = observation;
  const { profile, ensemble } = settings;
  if (asked.peers === null) return { kind: 'connected' };
  const { history } = asked.peers.answer;
  const leader =
    result.role === 'learner' ? findMemberByAddress(members, result.leader.peer ?? '') : undefined;
  if (leader !== undefined && history.get(leader.name)?.timeouts === 0)
    return { kind: 'connected' };
  return detectIsolation(history, nowMs, profile.quorum.kind, getQuorumVerifier(ensemble));
}

/** Whether the voters that are not silent could still be a quorum. */
function hasQuorumWithout(verifier: QuorumVerifier, silent: readonly string[]): boolean {
  if (verifier.kind === 'oracle') return true;
  return isQuorum(
    verifier,
    new Set(listWeightedVoters(verifier).filter((name) => !silent.includes(name))),
  );
}

function isSilent({ lastAnswerMs, timeouts }: PeerQueryHistory, nowMs: number): boolean {
  if (lastAnswerMs === null || timeouts < MIN_TIMEOUTS) return false;
  return nowMs - lastAnswerMs <= ANSWERED_WITHIN_MS;
}

/** The second of two SYNs sent again, 3 s after the first: three in a row went unanswered. */
const UNANSWERED_SYNS = 2;

/** Data that came in within this time shows that the way from the peer, and that of the acknowledgements, works. */
const RECEIVING_WITHIN_MS = 3_000;

/** A probe on a busy node may miss a question: until it misses another, its last answer counts for so long. */
const RESPONSE_VALID_MS = 3_000;

/**
 * Whether what this member sends to a peer is answered. Only positive signs count: the kernel's own, which sent
 * the same several times over seconds, and two rounds of questions to a probe that answered before. That no link
 * is there is no sign, nor is one connection that goes unanswered while the peer is heard on another.
 */
export function evaluateReachability(
  { sockets, observation }: Pick<EvaluationInput, 'sockets' | 'observation'>,
  { name, addresses }: { readonly name: string; readonly addresses: readonly Address[] },
): Reach {
  const rows = addresses.flatMap((address) => groupRowsByPeer(sockets).get(address) ?? []);
  if (rows.some(isReceiving)) return 'answered';
  const isAttemptUnanswered = ({ state, retransmits }: Socket): boolean =>
    state === 'syn_sent' && retransmits >= UNANSWERED_SYNS;
  if (rows.some(isAttemptUnanswered)) return 'connection-unanswered';
  const asked = observation.asked.peers;
  const memory = asked?.answer.history.get(name);
  const answer = asked?.answer.answers.get(name)?.kind;
  if (answer === 'answered' || answer === 'not-understood') return 'answered';
  if (rows.some((row) => detectStall(row) === 'retransmission')) return 'data-unanswered';
  if (asked === null || memory === undefined || memory.lastAnswerMs === null) return 'unknown';
  // A question that this process could not put in time changes nothing.
  if (answer !== 'timeout' && answer !== 'not-asked') return 'unknown';
  if (memory.timeouts >= MIN_TIMEOUTS) return 'probe-unanswered';
  return asked.atMs - memory.lastAnswerMs <= RESPONSE_VALID_MS ? 'answered' : 'unknown';
}

function isReceiving(row: Socket): boolean {
  const ageMs = row.state === 'established' ? (row.vitals?.lastHeardMs ?? null) : null;
  return ageMs !== null && ageMs <= RECEIVING_WITHIN_MS && detectStall(row) === null;
}

/** How long the server's own word counts. */
const SRVR_FRESH_MS = 10_000;

/** The server's answer to the question how it is, where it is fresh. */
export function getFreshServerResponse({
  nowMs,
  asked: { srvr },
}: Observation): QueryResults['srvr'] {
  return srvr !== null && nowMs - srvr.atMs <= SRVR_FRESH_MS ? srvr : null;
}

/** Whether the server itself says that it leads and serves. */
export function isLeaderByServerStatus(observation: Observation): boolean {
  const answer = getFreshServerResponse(observation)?.answer;
  return answer?.kind === 'serving' && answer.mode === 'leader';
}
