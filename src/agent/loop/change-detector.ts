import { isDeepStrictEqual } from 'node:util';
import type { EnvoyResponse, QueryResults } from '../../common/model/evidence.ts';
import type { Observation } from '../../common/model/observation.ts';
import { listPeerPorts, type Profile } from '../../common/model/profile.ts';
import {
  formatFourTuple,
  type Socket,
  type SocketRetentionFilter,
  usesPort,
} from '../../common/model/socket.ts';
import { HEARTBEAT_INTERVALS_UNTIL_LATE } from '../quorum/connections/heartbeat.ts';
import { createSampledClientTest } from '../sockets/client-sample.ts';

/**
 * After the pod's sockets or a status response change, the member's health is re-evaluated on every
 * poll for this long. Most problems are reported only once they have lasted 10 s, so the report can
 * change without any new input.
 */
const EVALUATE_AFTER_CHANGE_MS = 15_000;

/**
 * The input counts as steady after this long without any change. By then, the windows in which the evaluation
 * measures packet loss and learns the heartbeats have passed.
 */
const STEADY_AFTER_MS = 60_000;

/**
 * While a peer's heartbeat is overdue, the sidecar evaluates health on every poll, because a
 * timeout does not change any socket. These evaluations start after at least `MIN_SILENCE_MS` of
 * silence. They end at `TIMEOUT_FACTOR` times the heartbeat timeout.
 */
const MIN_SILENCE_MS = 500;
const TIMEOUT_FACTOR = 2;
/** A silence of this many heartbeat intervals is more than jitter. */
const OVERDUE_HEARTBEATS = 2;

/**
 * With this many connections, one evaluation takes about a tenth of a second. Unchanged input is then
 * evaluated only at the following interval. A change is still evaluated at once.
 */
export const MANY_CONNECTIONS = 1_000;
const MANY_CONNECTIONS_INTERVAL_MS = 4_000;

interface HealthInputChangeDetector {
  /**
   * Returns true if the latest sockets and query results could change the member's health report.
   * The agent saves CPU by skipping the evaluation otherwise.
   */
  hasChanged(observation: Observation, filter: SocketRetentionFilter): boolean;
  /** Returns true if the members' sockets and the query results have not changed recently. */
  isSettled(nowMs: number): boolean;
  /** Returns true if not even the input that only the regular evaluations read has changed for a long time. */
  isSteady(nowMs: number): boolean;
}

export function createHealthInputChangeDetector(profile: Profile): HealthInputChangeDetector {
  const peerPorts = listPeerPorts(profile);
  const heartbeats = profile.ports.flatMap(({ heartbeat }) => heartbeat ?? []);
  const shortestMs = Math.min(...heartbeats.map(({ everyMs }) => everyMs));
  const fromMs = Math.max(MIN_SILENCE_MS, HEARTBEAT_INTERVALS_UNTIL_LATE * shortestMs);
  const untilMs = TIMEOUT_FACTOR * Math.max(...heartbeats.map(({ timeoutMs }) => timeoutMs));
  const isSilent = ({ tcpInfo }: Socket): boolean => {
    const ageMs = tcpInfo?.lastHeardMs ?? 0;
    return ageMs >= fromMs && ageMs < untilMs;
  };
  const isOverdue = (socket: Socket): boolean =>
    profile.ports.some(
      ({ heartbeat, ports }) =>
        heartbeat !== null &&
        usesPort(socket, ports) &&
        isSilent(socket) &&
        (socket.tcpInfo?.lastHeardMs ?? 0) >= OVERDUE_HEARTBEATS * heartbeat.everyMs,
    );
  let previous: readonly unknown[] = [];
  let previousEnvoy: EnvoyResponse | undefined;
  let changedMs = 0;
  let requestedMs = 0;
  let hadQueuedBytes = false;
  let hadAcceptQueue = false;
  let previousDetails: readonly unknown[] = [];
  let detailsChangedMs = 0;

  const isSettled = (nowMs: number): boolean => nowMs - changedMs >= EVALUATE_AFTER_CHANGE_MS;

  const isSteady = (nowMs: number): boolean =>
    nowMs - Math.max(changedMs, detailsChangedMs) >= STEADY_AFTER_MS;

  /** Returns true while a socket has queued bytes, and once more after the queues have become empty. */
  function isQueueActive(listeners: readonly Socket[], connections: readonly Socket[]): boolean {
    // The sidecar's own status request shares the wake-up of a poll, and is often not accepted yet.
    const hasAcceptQueue = listeners.some(({ rxQueueBytes }) => rxQueueBytes > 0);
    const hasQueuedBytes = (hasAcceptQueue && hadAcceptQueue) || connections.some(hasWaitingBytes);
    const isActive = hasQueuedBytes || hadQueuedBytes;
    hadAcceptQueue = hasAcceptQueue;
    hadQueuedBytes = hasQueuedBytes;
    return isActive;
  }

  function hasChanged(observation: Observation, filter: SocketRetentionFilter): boolean {
    const { table, queryResults, nowMs } = observation;
    const isClient = createSampledClientTest(filter, table);
    // A mesh proxy accepts the connections of clients on the same port as those of the members.
    const connections = (table?.connections ?? []).filter(
      (socket) =>
        (usesPort(socket, peerPorts) || (filter.isMember?.(socket.remote.address) ?? true)) &&
        // The sample can include an unidentified peer, whose retransmissions must be noticed.
        (!isClient(socket) || socket.retransmits + socket.unansweredProbes > 0),
    );
    const listeners = table?.listeners ?? [];
    const sockets = [...listeners, ...connections];
    const current = [...sockets.map(fingerprintSocket), ...listQueryStates(queryResults)];
    const isSame =
      haveSameValues(current, previous) &&
      // Each poll of Envoy returns a new object, although the configuration rarely changes.
      isDeepStrictEqual(queryResults.envoy?.answer, previousEnvoy);
    // A silent peer's socket at a mesh proxy may be among the unstored clients. Only a full scan finds it.
    const mayHideStall = table?.hasUnstoredClients === true && connections.some(isOverdue);
    if (!isSame || mayHideStall) changedMs = nowMs;
    previous = current;
    previousEnvoy = queryResults.envoy?.answer;
    const details = listDetails(observation, connections);
    // Without heartbeats or a member list, only the regular scans find such a stall.
    const needsScans =
      table?.hasUnstoredClients === true && heartbeats.length === 0 && filter.isMember === null;
    if (needsScans || !haveSameValues(details, previousDetails)) detailsChangedMs = nowMs;
    previousDetails = details;
    const isLarge = (table?.connections.length ?? 0) >= MANY_CONNECTIONS;
    if (isSame && isLarge && nowMs - requestedMs < MANY_CONNECTIONS_INTERVAL_MS) return false;
    requestedMs = nowMs;
    return (
      isQueueActive(listeners, connections) ||
      !isSettled(nowMs) ||
      table === null ||
      connections.some(isSilent)
    );
  }

  return { hasChanged, isSettled, isSteady };
}

function haveSameValues(first: readonly unknown[], second: readonly unknown[]): boolean {
  return first.length === second.length && first.every((value, at) => value === second[at]);
}

/** Data in transit does not count. If it stays unacknowledged, its retransmission changes the socket's fingerprint. */
function hasWaitingBytes({ rxQueueBytes, txQueueBytes, timer }: Socket): boolean {
  return rxQueueBytes > 0 || (txQueueBytes > 0 && timer !== 'retransmit');
}

/** Lists the input that can cause a finding but needs no immediate evaluation, as values for `===`. */
function listDetails(
  { names, certificate }: Observation,
  connections: readonly Socket[],
): unknown[] {
  return [
    ...connections.map(({ tcpInfo }) => tcpInfo?.retransmittedSegments),
    ...names.values().flatMap(({ kind, addresses }) => [kind, ...addresses]),
    certificate,
  ];
}

/**
 * Returns a string for detecting whether a socket has changed between two polls. It omits timers
 * and other fields that change all the time.
 */
function fingerprintSocket(socket: Socket): string {
  const { state, retransmits, unansweredProbes, owner } = socket;
  const uid = owner.kind === 'uid' ? owner.uid : '';
  return `${formatFourTuple(socket)} ${state} ${retransmits} ${unansweredProbes} ${uid}`;
}

/**
 * Converts the latest responses of the local server and the peers' sidecars to values that
 * can be compared with `===` to detect a change between two polls. A failed request is a new object
 * each time, so it always counts as a change.
 */
function listQueryStates({
  server,
  srvr,
  peers,
  meshTest,
  leaderPortTest,
  blockedElectionPorts,
}: QueryResults): unknown[] {
  const isSteady = server?.status.state === 'serving' && server.stalledMs === 0;
  const responses = [...(peers?.answer.answers.values() ?? [])];
  return [
    isSteady ? JSON.stringify({ ...server.status, commits: null }) : (server ?? srvr),
    meshTest,
    leaderPortTest,
    blockedElectionPorts,
    ...responses.map((response) =>
      response.kind === 'answered' ? (response.revision ?? response) : response,
    ),
  ];
}
