import {
  getConditionAge,
  hasConditionLasted,
  type TrackedConditionKey,
} from '../../quorum/conditions.ts';
import { type Evaluation, isReadyAndInQuorum } from '../../quorum/evaluation.ts';
import { countReachableVoters } from './peer-facts.ts';

/** The time that a server may need to find its peers after it starts. */
const STARTUP_GRACE_MS = 30_000;
/** The time that an election may take, including the timeout for a member that is gone. */
const ELECTION_GRACE_MS = 10_000;

const OUTAGE: TrackedConditionKey = 'finding no-quorum outage';

export function listOutageConditions(evaluation: Evaluation): TrackedConditionKey[] {
  return evaluation.quorumStatus.role === 'absent' || isReadyAndInQuorum(evaluation)
    ? []
    : [OUTAGE];
}

export function isServerStartPending(evaluation: Evaluation): boolean {
  return (
    evaluation.quorumStatus.role === 'absent' ||
    (!isReadyAndInQuorum(evaluation) && isServerStartingUp(evaluation))
  );
}

/** Returns true while a startup or an election explains why this member has no quorum. */
export function isInStartupOrElectionGracePeriod(evaluation: Evaluation): boolean {
  return (
    evaluation.quorumStatus.inQuorum.kind !== 'in' &&
    (isServerStartingUp(evaluation) || isElecting(evaluation))
  );
}

/**
 * Returns true if the member has been out of the quorum for longer than a startup or an election
 * takes.
 */
export function hasOutageExceededGracePeriod(evaluation: Evaluation): boolean {
  return !isServerStartingUp(evaluation) && hasOutageLasted(evaluation, ELECTION_GRACE_MS);
}

export function getEndOfElectionGraceMs({ history }: Evaluation): number {
  return getConditionAge(history, OUTAGE).sinceMs + ELECTION_GRACE_MS;
}

export function hasOutageLasted({ history }: Evaluation, durationMs: number): boolean {
  return hasConditionLasted(history, OUTAGE, durationMs);
}

/**
 * Returns true if this sidecar saw the local server start recently. A server that was already
 * running at the first scan does not count as starting, because it may have been without a quorum
 * for hours.
 */
export function isServerStartingUp({ quorumStatus, history }: Evaluation): boolean {
  return (
    quorumStatus.role !== 'absent' &&
    history.flags.has('server-starting') &&
    !hasConditionLasted(history, 'server-running', STARTUP_GRACE_MS)
  );
}

/**
 * Returns true if a normal leader election may be in progress: the quorum was lost only recently,
 * and a majority of the voters is connected.
 */
function isElecting(evaluation: Evaluation): boolean {
  const { quorumStatus, majority, sockets } = evaluation;
  if (quorumStatus.role !== 'looking' && quorumStatus.role !== 'leader') return false;
  const connected = countReachableVoters(evaluation, sockets.links);
  return connected >= (majority ?? 2) && !hasOutageExceededGracePeriod(evaluation);
}
