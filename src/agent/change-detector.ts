import type { QueryResults } from '../model/evidence.ts';
import type { Observation } from '../model/observation.ts';
import type { Profile } from '../model/profile.ts';
import { formatFourTuple, type Socket } from '../model/socket.ts';

/**
 * After the sockets or query results change, every poll is evaluated for this long even if nothing
 * else changes, because most problems are reported only after they have lasted 10 s.
 */
const EVALUATE_AFTER_CHANGE_MS = 15_000;

/**
 * A connection that receives no data can change the member's health as time passes. It therefore
 * triggers evaluations once it has been silent for a heartbeat interval (at least
 * `MIN_SILENCE_MS`), and until the silence reaches `TIMEOUT_FACTOR` times the server's heartbeat
 * timeout.
 */
const MIN_SILENCE_MS = 500;
const TIMEOUT_FACTOR = 2;

/**
 * Creates a function that returns true if the latest sockets and query results could change the
 * member's health report. The agent saves CPU by skipping the evaluation otherwise.
 */
export function createChangeDetector({ ports }: Profile): (observation: Observation) => boolean {
  const heartbeats = ports.flatMap(({ heartbeat }) => heartbeat ?? []);
  const fromMs = Math.max(MIN_SILENCE_MS, Math.min(...heartbeats.map(({ everyMs }) => everyMs)));
  const untilMs = TIMEOUT_FACTOR * Math.max(...heartbeats.map(({ bearsMs }) => bearsMs));
  const isSilent = ({ vitals }: Socket): boolean => {
    const ageMs = vitals?.lastHeardMs ?? 0;
    return ageMs >= fromMs && ageMs < untilMs;
  };
  let previous: readonly unknown[] = [];
  let changedMs = 0;
  let hadQueuedBytes = false;
  return ({ table, asked, nowMs }) => {
    const sockets = [...(table?.listeners ?? []), ...(table?.connections ?? [])];
    const current = [...sockets.map(fingerprintSocket), ...listQueryStates(asked)];
    const isSame =
      current.length === previous.length && current.every((value, at) => value === previous[at]);
    if (!isSame) changedMs = nowMs;
    previous = current;
    // Queued bytes are usually a heartbeat in flight, so they matter only until the queue is empty.
    const hasQueuedBytes = sockets.some((row) => row.txQueueBytes + row.rxQueueBytes > 0);
    const isQueueActive = hasQueuedBytes || hadQueuedBytes;
    hadQueuedBytes = hasQueuedBytes;
    return (
      isQueueActive ||
      nowMs - changedMs < EVALUATE_AFTER_CHANGE_MS ||
      (table?.connections.some(isSilent) ?? true)
    );
  };
}

/** Summarizes the fields of a socket that do not change merely because time passes. */
function fingerprintSocket(row: Socket): string {
  const { state, retransmits, unansweredProbes, owner } = row;
  const uid = owner.kind === 'uid' ? owner.uid : '';
  return `${formatFourTuple(row)} ${state} ${retransmits} ${unansweredProbes} ${uid}`;
}

/**
 * Lists values that stay identical while the server keeps serving and the peers keep reporting the
 * same state. A failed query is listed as its own object, so every failure counts as a change.
 */
function listQueryStates({ server, srvr, envoy, peers }: QueryResults): unknown[] {
  const isSteady = server?.status.state === 'serving' && server.stalledMs === 0;
  const responses = [...(peers?.answer.answers.values() ?? [])];
  return [
    isSteady ? JSON.stringify({ ...server.status, commits: null }) : (server ?? srvr),
    envoy,
    // Comparing `links` by identity detects any change in a peer's report, because the client
    // reuses the same array until the peer sends a changed report.
    ...responses.map((response) =>
      response.kind === 'answered' ? response.report.links : response,
    ),
  ];
}
