import { getQuorumPort, type Heartbeat } from '../model/profile.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import type { Address, Socket } from '../model/socket.ts';
import type { Snapshot } from './input.ts';
import { groupRoleRowsByPeer, groupRowsByPeer } from './links.ts';
import { findMemberByAddress } from './members.ts';

/** What is remembered of when a peer was heard; times are of the agent's steady clock. */
export interface HeartbeatState {
  /** When data last came from it. */
  readonly lastReceivedAtMs: number;
  /** Since when it missed no heartbeat; `null` once it was seen to keep one: of who never did, silence says nothing. */
  readonly steadySinceMs: number | null;
  /** Readings in a row that found it late. */
  readonly lateReadings: number;
}

/** One reading of the time since a peer's data last came. */
interface ReceiveAge {
  readonly ageMs: number;
  readonly nowMs: number;
  /** Since when this process has run without a break: before it, silence may be its own. */
  readonly awakeSinceMs: number;
}

/**
 * Heartbeats in a row that prove one, and how many of them a peer is late by, and silent for a finding. The heartbeat is the
 * least: a φ-accrual detector (Hayashibara et al., 2004), which learns from the gaps alone, takes the first idle heartbeats
 * after ten minutes of load for a failure (`test/quorum/accrual.test.ts`).
 */
const BEATS_TO_ESTABLISH = 5;
const BEATS_UNTIL_LATE = 1.5;
const BEATS_UNTIL_SILENT = 2.5;
const MIN_SILENCE_MS = 1_000;
/** Silence alone withdraws readiness after this share of what the system itself bears. */
const SERVER_TIMEOUT_FRACTION = 0.8;
/** Looks take their time: the moment at which data came is not known better. */
const CLOCK_TOLERANCE_MS = 200;

/** How a peer's silence is judged: by the figures of the profile, or of the members file. */
interface SilenceThresholds {
  /** Silence from which it is a finding. */
  readonly warnAfterMs: number;
  /** Silence that withdraws readiness without any other sign. */
  readonly timeoutMs: number;
  /** The heartbeat that it is measured by. */
  readonly everyMs: number;
}

export function getSilenceThresholds({ everyMs, bearsMs }: Heartbeat): SilenceThresholds {
  const limitMs = SERVER_TIMEOUT_FRACTION * bearsMs;
  // A system may bear hardly more than two of its heartbeats.
  const warnAfterMs = Math.max(MIN_SILENCE_MS, Math.min(BEATS_UNTIL_SILENT * everyMs, limitMs));
  return { warnAfterMs, timeoutMs: Math.max(warnAfterMs, limitMs), everyMs };
}

/** How long a peer has been silent, as far as this process was awake to hear it. */
export function measureSilenceMs({ ageMs, nowMs, awakeSinceMs }: ReceiveAge): number {
  return Math.max(0, Math.min(ageMs, nowMs - awakeSinceMs));
}

/** Whether two readings have shown that a peer which kept its heartbeat before is silent for `silentMs`, long enough. */
export function isSilent(
  { steadySinceMs, lateReadings }: HeartbeatState,
  silentMs: number,
  { warnAfterMs }: SilenceThresholds,
): boolean {
  return steadySinceMs === null && lateReadings >= 2 && silentMs >= warnAfterMs;
}

/** Whether more readings soon would tell of a silence. */
export function isFallingSilent({ steadySinceMs, lateReadings }: HeartbeatState): boolean {
  return steadySinceMs === null && lateReadings === 1;
}

/** What is remembered of a peer after one more reading; `before` is `null` for a new one. */
export function updateHeartbeat(
  before: HeartbeatState | null,
  age: ReceiveAge,
  { everyMs }: Heartbeat,
): HeartbeatState {
  const { nowMs } = age;
  const receivedAtMs = nowMs - age.ageMs;
  if (before === null)
    return { lastReceivedAtMs: receivedAtMs, steadySinceMs: nowMs, lateReadings: 0 };
  // What was heard stays heard when the connection that it came by has ended.
  const lastReceivedAtMs = Math.max(receivedAtMs, before.lastReceivedAtMs);
  const ageMs = nowMs - lastReceivedAtMs;
  // Whose connection ended while it spoke is gone for good; those that are left were not seen to speak.
  const hasLeft =
    receivedAtMs < before.lastReceivedAtMs - CLOCK_TOLERANCE_MS && before.lateReadings === 0;
  const { steadySinceMs } = before;
  const isBroken = hasLeft || (steadySinceMs !== null && ageMs > BEATS_UNTIL_LATE * everyMs);
  const sinceMs = isBroken ? nowMs : steadySinceMs;
  const isProven = sinceMs === null || nowMs - sinceMs >= BEATS_TO_ESTABLISH * everyMs;
  const isLate = measureSilenceMs({ ...age, ageMs }) >= BEATS_UNTIL_LATE * everyMs;
  return {
    lastReceivedAtMs,
    steadySinceMs: isProven ? null : sinceMs,
    lateReadings: isLate ? before.lateReadings + 1 : 0,
  };
}

/** What is remembered of the peers that are heard, by address; under `ANYONE` of all of them together. */
export type HeartbeatsByPeer = ReadonlyMap<Address, HeartbeatState>;

/** The key of all peers together, where only some pairs of members speak at each heartbeat. */
const ANY_PEER = '*';

/** A sign, independent of silence, that a silent peer cannot be reached: own data, or the peer's probe, goes unanswered. */
type Corroboration = 'unacknowledged' | 'probe-silent';

/** A peer, or all of them, that was heard at each heartbeat and is heard no more. */
export interface PeerSilence {
  readonly peers: readonly Address[];
  readonly silentMs: number;
  readonly thresholds: SilenceThresholds;
  readonly corroboration: Corroboration | null;
  /** Whether it lasts for so long, or has a second sign, that the links count as broken. */
  readonly hasTimedOut: boolean;
}

/** The port role that carries the quorum and its heartbeat; `null` where silence there means nothing. */
function getQuorumHeartbeat({ profile, ensemble }: EvaluationSettings) {
  const port = getQuorumPort(profile);
  if (port === null || port.heartbeat === null) return null;
  // Only a system with such a rule has a file of members that sets it.
  const given =
    ensemble.kind === 'members' && profile.quorum.kind === 'hub' ? ensemble.heartbeat : undefined;
  return { role: port.role, heartbeat: { ...port.heartbeat, ...given } };
}

/**
 * Carries what is remembered of the peers to this scan. Nothing is, where one scan is all there is, or where
 * the table came without the time since data was last received.
 */
export function updateHeartbeats(
  before: HeartbeatsByPeer,
  { settings, observation, sockets }: Snapshot,
): HeartbeatsByPeer {
  const { nowMs, awakeSinceMs } = observation;
  const beat = getQuorumHeartbeat(settings);
  if (beat === null || awakeSinceMs === null) return new Map();
  const { role, heartbeat } = beat;
  const ages = [...groupRoleRowsByPeer(sockets, role)].flatMap(
    ([peer, rows]): [Address, number][] => {
      // What nobody accepted was not heard by the server: whoever gives one up that hangs dials it again and again.
      const held = rows.filter(({ accepted }) => accepted);
      const known = held.flatMap(({ vitals }) => vitals?.lastHeardMs ?? []);
      return known.length === 0 ? [] : [[peer, Math.min(...known)]];
    },
  );
  const least = Math.min(...ages.map(([, ageMs]) => ageMs));
  const isTogether = heartbeat.from === 'some-peer' && ages.length > 0;
  return new Map(
    (isTogether ? [[ANY_PEER, least] as const] : ages).map(([peer, ageMs]) => [
      peer,
      updateHeartbeat(before.get(peer) ?? null, { ageMs, nowMs, awakeSinceMs }, heartbeat),
    ]),
  );
}

/** Every silence that two readings have shown. */
export function findSilentPeers(
  heartbeats: HeartbeatsByPeer,
  input: Snapshot,
): readonly PeerSilence[] {
  const { nowMs, awakeSinceMs } = input.observation;
  const beat = getQuorumHeartbeat(input.settings);
  if (beat === null || awakeSinceMs === null) return [];
  const thresholds = getSilenceThresholds(beat.heartbeat);
  return [...heartbeats].flatMap(([peer, state]): PeerSilence[] => {
    const silentMs = measureSilenceMs({
      ageMs: nowMs - state.lastReceivedAtMs,
      nowMs,
      awakeSinceMs,
    });
    if (!isSilent(state, silentMs, thresholds)) return [];
    const coversAllPeers = peer === ANY_PEER;
    const peers = coversAllPeers
      ? [...groupRoleRowsByPeer(input.sockets, beat.role).keys()]
      : [peer];
    // That one of them does not answer says nothing of the others.
    const corroboration = coversAllPeers ? null : findCorroboration(peer, input);
    const hasTimedOut = corroboration !== null || silentMs >= thresholds.timeoutMs;
    return [{ peers, silentMs, thresholds, corroboration, hasTimedOut }];
  });
}

function findCorroboration(
  peer: Address,
  { sockets, members, observation }: Snapshot,
): Corroboration | null {
  // Own data was sent again, and is not acknowledged.
  const isUnacknowledged = ({ state, timer, txQueueBytes, retransmits }: Socket): boolean =>
    state === 'established' && timer === 'retransmit' && txQueueBytes > 0 && retransmits > 0;
  if (groupRowsByPeer(sockets).get(peer)?.some(isUnacknowledged)) return 'unacknowledged';
  const name = findMemberByAddress(members, peer)?.name ?? '';
  const history = observation.asked.peers?.answer.history.get(name);
  return history !== undefined && history.silentSinceMs !== null ? 'probe-silent' : null;
}
