import type { Link } from '../../../common/model/link.ts';
import { getQuorumPort, type Heartbeat } from '../../../common/model/profile.ts';
import type { Address, Socket } from '../../../common/model/socket.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { findMemberByAddress } from '../members/resolve-members.ts';
import {
  getConnectionsByPortName,
  groupPortSocketsByPeer,
  groupSocketsByPeer,
} from './peer-connections.ts';

type HeartbeatInput = Pick<
  QuorumEvaluationInput,
  'settings' | 'observation' | 'sockets' | 'members'
>;

/** Tracks one peer's heartbeats. Times come from the monotonic clock. */
export interface HeartbeatState {
  readonly lastReceivedAtMs: number;
  /**
   * The time at which the peer's heartbeats began to arrive on schedule. The value becomes null
   * after `MIN_REGULAR_HEARTBEATS` intervals. From then on, a missing heartbeat counts as a
   * failure.
   */
  readonly steadySinceMs: number | null;
  /** The number of consecutive scans in which the heartbeat was late. */
  readonly lateReadings: number;
  /** The latest pause between arrivals, and how many pauses in a row had that length. */
  readonly pause?: { readonly lengthMs: number; readonly count: number };
  /** The heartbeat interval that the traffic has shown, if it is longer than the assumed one. */
  readonly observedEveryMs?: number;
}

/** One measurement of the time since data last arrived from a peer. */
interface ReceiveAge {
  readonly ageMs: number;
  readonly nowMs: number;
  /**
   * When this sidecar process last resumed after a pause. Silence before that time is not blamed on
   * the peer, because the whole local pod may have been frozen.
   */
  readonly awakeSinceMs: number;
}

/**
 * A peer must send heartbeats on schedule for this many intervals before its silence is treated as
 * a failure.
 *
 * This threshold and the following ones are fixed multiples of the heartbeat interval. An adaptive
 * φ-accrual detector (Hayashibara et al., 2004) is not used because it reports a false failure when
 * a cluster becomes idle after ten minutes of load. See `test/agent/quorum/connections/accrual.test.ts`.
 */
const MIN_REGULAR_HEARTBEATS = 5;
export const HEARTBEAT_INTERVALS_UNTIL_LATE = 1.5;
const HEARTBEAT_INTERVALS_UNTIL_SILENT = 2.5;
const MIN_SILENCE_MS = 1_000;
/**
 * A silent connection counts as broken after this fraction of the monitored server's own heartbeat
 * timeout, even if nothing else indicates a failure.
 */
const SERVER_TIMEOUT_FRACTION = 0.8;
/**
 * The tolerance for comparing the arrival times of data between two scans. These times are
 * imprecise because reading the sockets takes time.
 */
const CLOCK_TOLERANCE_MS = 200;

/**
 * How long a peer may send nothing before it is reported or considered disconnected. The values are
 * derived from the monitored system's heartbeat interval and timeout.
 */
interface SilenceThresholds {
  /** If a peer sends nothing for this long, the sidecar reports the problem `silent-peer`. */
  readonly warnAfterMs: number;
  /**
   * If a peer sends nothing for this long, its connection counts as broken even if TCP shows no
   * error.
   */
  readonly timeoutMs: number;
  /** The heartbeat interval. */
  readonly everyMs: number;
}

export function getMissedHeartbeatThresholds({ everyMs, timeoutMs }: Heartbeat): SilenceThresholds {
  const limitMs = SERVER_TIMEOUT_FRACTION * timeoutMs;
  // Cap the warning threshold so that the warning precedes the server's own timeout, which in some
  // systems is only slightly longer than two heartbeat intervals.
  const warnAfterMs = Math.max(
    MIN_SILENCE_MS,
    Math.min(HEARTBEAT_INTERVALS_UNTIL_SILENT * everyMs, limitMs),
  );
  return { warnAfterMs, timeoutMs: Math.max(warnAfterMs, limitMs), everyMs };
}

/**
 * Returns how long a peer has sent no data. If the sidecar process was paused, only the time since
 * it resumed counts, because the whole local pod may have been frozen.
 */
export function measureSilenceMs({ ageMs, nowMs, awakeSinceMs }: ReceiveAge): number {
  return Math.max(0, Math.min(ageMs, nowMs - awakeSinceMs));
}

/**
 * Returns true if a peer that used to send regular heartbeats has stopped, and at least two
 * consecutive scans have observed that.
 */
export function hasHeartbeatStopped(
  { steadySinceMs, lateReadings }: HeartbeatState,
  silentMs: number,
  { warnAfterMs }: SilenceThresholds,
): boolean {
  return steadySinceMs === null && lateReadings >= 2 && silentMs >= warnAfterMs;
}

/**
 * Returns true if the latest scan is the first to find a peer's heartbeat overdue. The sidecar then
 * scans again soon to confirm the delay.
 */
export function isHeartbeatNewlyLate({ steadySinceMs, lateReadings }: HeartbeatState): boolean {
  return steadySinceMs === null && lateReadings === 1;
}

/**
 * Updates a peer's heartbeat state with the time since data last arrived from that peer. `before`
 * is null for a new peer.
 */
export function updateHeartbeat(
  before: HeartbeatState | null,
  age: ReceiveAge,
  { everyMs }: Heartbeat,
): HeartbeatState {
  const { nowMs } = age;
  const receivedAtMs = nowMs - age.ageMs;
  if (before === null)
    return { lastReceivedAtMs: receivedAtMs, steadySinceMs: nowMs, lateReadings: 0 };
  // Never move the last arrival time backward. The measured time can be earlier than before if the
  // connection that last received data has closed.
  const lastReceivedAtMs = Math.max(receivedAtMs, before.lastReceivedAtMs);
  const ageMs = nowMs - lastReceivedAtMs;
  // Detect that the connection that carried the heartbeats has closed. The remaining connections
  // may be idle by design, so silence is not a failure until regular heartbeats are seen again.
  const hasHeartbeatConnectionClosed =
    receivedAtMs < before.lastReceivedAtMs - CLOCK_TOLERANCE_MS && before.lateReadings === 0;
  const { steadySinceMs } = before;
  const isBroken =
    hasHeartbeatConnectionClosed ||
    (steadySinceMs !== null && ageMs > HEARTBEAT_INTERVALS_UNTIL_LATE * everyMs);
  const sinceMs = isBroken ? nowMs : steadySinceMs;
  const isProven = sinceMs === null || nowMs - sinceMs >= MIN_REGULAR_HEARTBEATS * everyMs;
  const isLate = measureSilenceMs({ ...age, ageMs }) >= HEARTBEAT_INTERVALS_UNTIL_LATE * everyMs;
  return {
    lastReceivedAtMs,
    steadySinceMs: isProven ? null : sinceMs,
    lateReadings: isLate ? before.lateReadings + 1 : 0,
  };
}

/**
 * The heartbeat state of each peer, keyed by IP address. If only some pairs of members exchange
 * heartbeats, all peers share one entry with the key `ANY_PEER`. A connection without a known source has an entry
 * under its own key.
 */
export type HeartbeatsByPeer = ReadonlyMap<Address, HeartbeatState>;

/**
 * The map key under which the heartbeats of all peers are tracked together. It is used for systems
 * in which only some pairs of members exchange heartbeats, so that a single silent peer is normal.
 */
const ANY_PEER = '*';

/**
 * Additional evidence that a peer without heartbeats is unreachable: the peer does not acknowledge
 * TCP data, requests to its quorum-probe sidecar time out, or that sidecar reports a hung server.
 */
type Corroboration = 'unacknowledged' | 'probe-silent' | 'server-hung';

/** Describes one peer, or all peers together, whose heartbeats have stopped. */
export interface PeerHeartbeatOutage {
  readonly peers: readonly Address[];
  readonly silentMs: number;
  readonly thresholds: SilenceThresholds;
  readonly corroboration: Corroboration | null;
  /**
   * True if the connections to these peers count as broken, because the silence has exceeded the
   * timeout or other evidence shows that the peer is unreachable.
   */
  readonly hasTimedOut: boolean;
}

/**
 * Returns the heartbeat interval and timeout, and the name of the port that carries the heartbeats.
 * Returns null if the monitored system sends no heartbeats.
 */
export function getHeartbeatSettings({
  settings: { profile, ensemble },
  observation,
}: Pick<HeartbeatInput, 'settings' | 'observation'>) {
  const port = getQuorumPort(profile);
  if (port === null || port.heartbeat === null) return null;
  // The server configuration file given with `--members-file` can override the default heartbeat
  // settings. This applies only to systems in which the leader alone listens on the quorum port
  // (`hub`).
  const given =
    ensemble.kind === 'members' && profile.quorum.kind === 'hub' ? ensemble.heartbeat : undefined;
  const reportedMs = observation.queryResults.server?.status.heartbeatMs;
  return {
    role: port.role,
    heartbeat: { ...lengthenInterval(port.heartbeat, reportedMs), ...given },
    isAssumed: profile.quorum.kind === 'hub' && given === undefined && reportedMs === undefined,
  };
}

/**
 * The server's own timeout is unknown if only its interval was learned. This many intervals are
 * assumed, so that a frozen peer is still detected soon.
 */
const ASSUMED_INTERVALS_UNTIL_TIMEOUT = 5;

function lengthenInterval(heartbeat: Heartbeat, everyMs: number | undefined): Heartbeat {
  if (everyMs === undefined || everyMs <= heartbeat.everyMs) return heartbeat;
  const timeoutMs = Math.max(heartbeat.timeoutMs, ASSUMED_INTERVALS_UNTIL_TIMEOUT * everyMs);
  return { ...heartbeat, everyMs, timeoutMs };
}

/**
 * This many equally long pauses in a row show the heartbeat interval. Pauses that garbage
 * collection or packet loss cause differ in length, and normal heartbeats arrive between them.
 */
const MIN_EQUAL_PAUSES = 3;

/** Learns a heartbeat interval that is longer than the assumed one from the pauses on an idle connection. */
function observeInterval(
  before: HeartbeatState | null,
  after: HeartbeatState,
  assumed: Heartbeat,
): HeartbeatState {
  if (before === null) return after;
  const kept = { ...before, ...after };
  const lengthMs = after.lastReceivedAtMs - before.lastReceivedAtMs;
  if (lengthMs <= CLOCK_TOLERANCE_MS) return kept;
  // The difference between two arrival times is one pause only if a scan saw that pause. On a busy
  // connection, it is just the time between two scans.
  const isPause =
    before.lateReadings > 0 && lengthMs > HEARTBEAT_INTERVALS_UNTIL_LATE * assumed.everyMs;
  const { pause = { lengthMs, count: 0 } } = before;
  const isEqual = Math.abs(pause.lengthMs - lengthMs) <= CLOCK_TOLERANCE_MS;
  const count = isPause ? 1 + (isEqual ? pause.count : 0) : 0;
  return {
    ...kept,
    pause: { lengthMs, count },
    ...(count >= MIN_EQUAL_PAUSES && { observedEveryMs: lengthMs }),
  };
}

/**
 * Updates each peer's heartbeat state from the time at which its sockets last received data. The
 * result is empty if the sockets are scanned only once, or if the kernel's `tcp_info` statistics
 * are unavailable.
 */
export function updateHeartbeats(
  before: HeartbeatsByPeer,
  { settings, observation, sockets }: HeartbeatInput,
): HeartbeatsByPeer {
  const { nowMs, awakeSinceMs } = observation;
  const beat = getHeartbeatSettings({ settings, observation });
  if (beat === null || awakeSinceMs === null) return new Map();
  const { role, heartbeat } = beat;
  const ages = [...groupPortSocketsByPeer(sockets, role)].flatMap(
    ([peer, rows]): [Address, number][] => {
      // Ignore connections that the local server has not accepted yet. Peers keep reconnecting to a
      // hung server, and their data would be mistaken for heartbeats.
      const held = rows.filter(({ accepted }) => accepted);
      const last = before.get(peer) ?? before.get(ANY_PEER);
      const known = held.flatMap((row) => measureReceiveAgeMs(row, last, nowMs) ?? []);
      return known.length === 0 ? [] : [[peer, Math.min(...known)]];
    },
  );
  for (const { key, rows } of listAnonymousLinks({ settings, sockets })) {
    const ageMs = rows[0]?.accepted ? measureReceiveAgeMs(rows[0], before.get(key), nowMs) : null;
    if (ageMs !== null) ages.push([key, ageMs]);
  }
  const least = Math.min(...ages.map(([, ageMs]) => ageMs));
  const isTogether = heartbeat.from === 'some-peer' && ages.length > 0;
  return new Map(
    (isTogether ? [[ANY_PEER, least] as const] : ages).map(([peer, ageMs]) => {
      const last = before.get(peer) ?? null;
      const age = { ageMs, nowMs, awakeSinceMs };
      const state = updateHeartbeat(last, age, lengthenInterval(heartbeat, last?.observedEveryMs));
      return [peer, beat.isAssumed ? observeInterval(last, state, heartbeat) : state];
    }),
  );
}

/**
 * Lists the followers' connections whose source a mesh proxy hides, if there is no member list. The proxy's sockets
 * then cannot tell a silent follower from an idle client, so these connections are tracked under their own keys.
 */
export function listAnonymousLinks({
  settings,
  sockets,
}: Pick<HeartbeatInput, 'settings' | 'sockets'>): Link[] {
  const { quorum } = settings.profile;
  if (quorum.kind !== 'hub' || settings.ensemble.kind === 'members') return [];
  return getConnectionsByPortName(sockets, quorum.port).filter(
    ({ peer, direction }) => peer === null && direction === 'inbound',
  );
}

/**
 * The kernel of a frozen peer still accepts connections, and `tcpi_last_data_recv` of a socket that has
 * received nothing is the socket's age. Such a socket must not count as a new heartbeat.
 */
function measureReceiveAgeMs(
  { tcpInfo }: Socket,
  last: HeartbeatState | undefined,
  nowMs: number,
): number | null {
  const ageMs = tcpInfo?.lastHeardMs ?? null;
  if (ageMs === null || last === undefined || tcpInfo?.receivedBytes !== 0) return ageMs;
  return Math.max(ageMs, nowMs - last.lastReceivedAtMs);
}

export function findPeersMissingHeartbeats(
  heartbeats: HeartbeatsByPeer,
  input: HeartbeatInput,
): readonly PeerHeartbeatOutage[] {
  const { nowMs, awakeSinceMs } = input.observation;
  const beat = getHeartbeatSettings(input);
  if (beat === null || awakeSinceMs === null) return [];
  // A commit needs the responses of peers, so their silence then counts before their heartbeats have become regular.
  const areCommitsWaiting = (input.observation.queryResults.server?.stalledMs ?? 0) > 0;
  return [...heartbeats].flatMap(([peer, state]): PeerHeartbeatOutage[] => {
    const thresholds = getMissedHeartbeatThresholds(
      lengthenInterval(beat.heartbeat, state.observedEveryMs),
    );
    const silentMs = measureSilenceMs({
      ageMs: nowMs - state.lastReceivedAtMs,
      nowMs,
      awakeSinceMs,
    });
    const isIgnoring =
      state.lateReadings >= 2 &&
      ((silentMs >= thresholds.timeoutMs && hasUnansweredRequest(peer, input)) ||
        (silentMs >= thresholds.warnAfterMs && areCommitsWaiting));
    if (!isIgnoring && !hasHeartbeatStopped(state, silentMs, thresholds)) return [];
    const coversAllPeers = peer === ANY_PEER;
    const peers = coversAllPeers
      ? [...groupPortSocketsByPeer(input.sockets, beat.role).keys()]
      : [peer];
    // Look for further evidence of a failure, such as unacknowledged data. Skip this if all peers
    // are tracked together, because one unreachable peer says nothing about the others.
    const corroboration = coversAllPeers ? null : findCorroboration(peer, input);
    const hasTimedOut = corroboration !== null || silentMs >= thresholds.timeoutMs;
    return [{ peers, silentMs, thresholds, corroboration, hasTimedOut }];
  });
}

/**
 * An HTTP request needs a response, so an unanswered one makes a silence count although no regular
 * heartbeats have been seen. That covers a peer that froze just after it or this sidecar had started.
 */
function hasUnansweredRequest(peer: Address, { settings, sockets }: HeartbeatInput): boolean {
  const port = getQuorumPort(settings.profile);
  if (!port?.usesHttp) return false;
  const rows = groupPortSocketsByPeer(sockets, port.role).get(peer) ?? [];
  return rows.some(({ tcpInfo }) => tcpInfo?.receivedBytes === 0 && (tcpInfo.sentBytes ?? 0) > 0);
}

function findCorroboration(
  peer: Address,
  { sockets, members, observation }: HeartbeatInput,
): Corroboration | null {
  const isUnacknowledged = ({ state, timer, txQueueBytes, retransmits }: Socket): boolean =>
    state === 'established' && timer === 'retransmit' && txQueueBytes > 0 && retransmits > 0;
  if (groupSocketsByPeer(sockets).get(peer)?.some(isUnacknowledged)) return 'unacknowledged';
  const name = findMemberByAddress(members, peer)?.name ?? '';
  const response = observation.queryResults.peers?.answer.answers.get(name);
  if (response?.kind === 'answered' && response.report.fault === 'hung') return 'server-hung';
  const history = observation.queryResults.peers?.answer.history.get(name);
  return history !== undefined && history.silentSinceMs !== null ? 'probe-silent' : null;
}
