/**
 * Watches the heartbeats of a system whose members open a new connection to an elected coordinator for
 * each of them. Without a coordinator they have nobody to connect to, whichever store held the election.
 *
 * Only the side that closes first keeps a TIME_WAIT socket, so a member may see none of its own
 * heartbeats. The coordinator always sees some, because it also connects to itself.
 */
import type { PortSpec, Profile } from '../../../common/model/profile.ts';
import type { SocketTable } from '../../../common/model/socket.ts';
import {
  COORDINATOR_HEARTBEATS,
  type CoordinatorHeartbeats,
} from '../../../common/model/vocabulary.ts';
import { hasConditionLasted, isOneShotScan, type TrackedConditionKey } from '../conditions.ts';
import type { QuorumEvaluationInput } from '../input.ts';

/** A healthy coordinator can miss a few heartbeats, for example during a garbage collection. */
const MAX_MISSED_HEARTBEATS = 4;
/** A member pauses for one interval after each heartbeat, so the time between two is slightly longer. */
const INTERVALS_UNTIL_LATE = 1.5;

type HeartbeatInput = Pick<QuorumEvaluationInput, 'settings' | 'history'> & {
  readonly table: SocketTable;
};

export function findCoordinatorPort({ ports }: Profile): PortSpec | undefined {
  return ports.find(({ links, heartbeat }) => links.kind === 'short-lived' && heartbeat !== null);
}

/** Lists the conditions that record the closed connections, and since when no new one has appeared. */
export function listCoordinatorHeartbeatConditions({
  settings,
  history: { conditions, flags },
  table,
}: HeartbeatInput): TrackedConditionKey[] {
  const spec = findCoordinatorPort(settings.profile);
  if (spec === undefined) return [];
  const closed = [...table.timeWaits, ...(table.brief ?? [])]
    .filter(({ local, remote }) => [local, remote].some(({ port }) => spec.ports.includes(port)))
    .map(
      ({ local, remote }): TrackedConditionKey =>
        `closed ${local.port} ${remote.address} ${remote.port}`,
    );
  if (closed.some((key) => !conditions.has(key))) return closed;
  return flags.has('had-heartbeats') ? [...closed, 'no-heartbeats'] : [];
}

/** Returns null if the system has no such heartbeats, or if a single scan cannot show their age. */
export function evaluateCoordinatorHeartbeats(input: HeartbeatInput): CoordinatorHeartbeats | null {
  const heartbeat = findCoordinatorPort(input.settings.profile)?.heartbeat;
  if (heartbeat == null || isOneShotScan(input.history)) return null;
  const conditions = listCoordinatorHeartbeatConditions(input);
  if (conditions.length === 0) return 'never-seen';
  if (!conditions.includes('no-heartbeats')) return 'recent';
  const hasLasted = (key: TrackedConditionKey, intervals: number): boolean =>
    hasConditionLasted(input.history, key, intervals * heartbeat.everyMs);
  if (hasLasted('no-heartbeats', MAX_MISSED_HEARTBEATS)) return 'stopped';
  const closed = conditions.filter((key) => key.startsWith('closed '));
  return closed.every((key) => hasLasted(key, INTERVALS_UNTIL_LATE)) ? 'late' : 'recent';
}

/**
 * Combines the states of all members into the best one. Any member may be the coordinator, so the result
 * is null if the state of one is unknown.
 */
export function combineCoordinatorHeartbeats(
  states: readonly (CoordinatorHeartbeats | null | undefined)[],
): CoordinatorHeartbeats | null {
  if (states.some((state) => state == null)) return null;
  return COORDINATOR_HEARTBEATS.find((state) => states.includes(state)) ?? null;
}
