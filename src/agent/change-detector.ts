import { isDeepStrictEqual } from 'node:util';
import type { EnvoyResponse, QueryResults } from '../model/evidence.ts';
import type { Observation } from '../model/observation.ts';
import { listPeerPorts, type Profile } from '../model/profile.ts';
import {
  formatFourTuple,
  type Socket,
  type SocketRetentionFilter,
  usesPort,
} from '../model/socket.ts';
import { createSampledClientTest } from '../sockets/client-sample.ts';

/**
 * After the pod's sockets or a status response change, the member's health is re-evaluated on every
 * poll for this long. Most problems are reported only once they have lasted 10 s, so the report can
 * change without any new input.
 */
const EVALUATE_AFTER_CHANGE_MS = 15_000;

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
}

export function createHealthInputChangeDetector(profile: Profile): HealthInputChangeDetector {
  const peerPorts = listPeerPorts(profile);
  const heartbeats = profile.ports.flatMap(({ heartbeat }) => heartbeat ?? []);
  const fromMs = Math.max(MIN_SILENCE_MS, Math.min(...heartbeats.map(({ everyMs }) => everyMs)));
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

  const isSettled = (nowMs: number): boolean => nowMs - changedMs >= EVALUATE_AFTER_CHANGE_MS;

  function hasChanged(
    { table, asked, nowMs }: Observation,
    filter: SocketRetentionFilter,
  ): boolean {
    const isClient = createSampledClientTest(filter, table);
    // A mesh proxy accepts the connections of clients on the same port as those of the members.
    const connections = (table?.connections ?? []).filter(
      (socket) =>
        (usesPort(socket, peerPorts) || (filter.isMember?.(socket.remote.address) ?? true)) &&
        // The sample can include an unidentified peer, whose retransmissions must be noticed.
        (!isClient(socket) || socket.retransmits + socket.unansweredProbes > 0),
    );
    const sockets = [...(table?.listeners ?? []), ...connections];
    const current = [...sockets.map(fingerprintSocket), ...listQueryStates(asked)];
    const isSame =
      current.length === previous.length &&
      current.every((value, at) => value === previous[at]) &&
      // Each poll of Envoy returns a new object, although the configuration rarely changes.
      isDeepStrictEqual(asked.envoy?.answer, previousEnvoy);
    // A silent peer's socket at a mesh proxy may be among the unstored clients. Only a full scan finds it.
    const mayHideStall = table?.hasUnstoredClients === true && connections.some(isOverdue);
    if (!isSame || mayHideStall) changedMs = nowMs;
    previous = current;
    previousEnvoy = asked.envoy?.answer;
    const isLarge = (table?.connections.length ?? 0) >= MANY_CONNECTIONS;
    if (isSame && isLarge && nowMs - requestedMs < MANY_CONNECTIONS_INTERVAL_MS) return false;
    requestedMs = nowMs;
    // Evaluate health while a socket has queued bytes, but stop as soon as the queue is empty.
    // Queued bytes are usually just a heartbeat in transit.
    const hasQueuedBytes = sockets.some((socket) => socket.txQueueBytes + socket.rxQueueBytes > 0);
    const isQueueActive = hasQueuedBytes || hadQueuedBytes;
    hadQueuedBytes = hasQueuedBytes;
    return isQueueActive || !isSettled(nowMs) || table === null || connections.some(isSilent);
  }

  return { hasChanged, isSettled };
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
