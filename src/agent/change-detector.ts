import type { QueryResults } from '../model/evidence.ts';
import type { Observation } from '../model/observation.ts';
import type { Profile } from '../model/profile.ts';
import { formatFourTuple, type Socket } from '../model/socket.ts';

/**
 * Evaluation continues this long after a change, because most conditions must last 10 s to be
 * reported.
 */
const EVALUATE_AFTER_CHANGE_MS = 15_000;

/** A silent connection is re-evaluated only between 500 ms and twice the server's timeout. */
const MIN_SILENCE_MS = 500;
const TIMEOUT_FACTOR = 2;

/** Creates a function that decides whether an observation could change the last evaluation. */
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
  return ({ table, asked, nowMs }) => {
    const sockets = [...(table?.listeners ?? []), ...(table?.connections ?? [])];
    const current = [...sockets.map(fingerprintSocket), ...listQueryStates(asked)];
    const isSame =
      current.length === previous.length && current.every((value, at) => value === previous[at]);
    if (!isSame) changedMs = nowMs;
    previous = current;
    return (
      nowMs - changedMs < EVALUATE_AFTER_CHANGE_MS || (table?.connections.some(isSilent) ?? true)
    );
  };
}

/** Summarizes the fields of a socket that do not change merely because time passes. */
function fingerprintSocket(row: Socket): string {
  const { state, txQueueBytes, rxQueueBytes, retransmits, unansweredProbes, owner } = row;
  const uid = owner.kind === 'uid' ? owner.uid : '';
  return `${formatFourTuple(row)} ${state} ${txQueueBytes} ${rxQueueBytes} ${retransmits} ${unansweredProbes} ${uid}`;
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
    // The report channel reuses the parts of a report until any of its fields changes.
    ...responses.map((response) =>
      response.kind === 'answered' ? response.report.links : response,
    ),
  ];
}
