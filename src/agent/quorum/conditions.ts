import type { MemberRole } from '../../common/model/vocabulary.ts';
import type { FindingCode } from '../../common/problems/findings.ts';

/**
 * A string key for a state whose duration is measured across scans, such as `role leader`. The
 * duration restarts from zero if one scan does not observe the state.
 */
export type TrackedConditionKey =
  /**
   * The socket with these local and remote addresses and ports exists (`socket`) or makes no
   * progress (`stalled`).
   */
  | `${'socket' | 'stalled'} ${string}`
  /** The local server is trying to connect to this address and port. */
  | `connecting ${string} ${number}`
  | 'server-running'
  /** The members file enables TLS between the members. */
  | 'quorum-tls-in-file'
  /** A member of a gossip cluster has lost the last working peer that it had. */
  | 'lost-peers'
  /** A connection on the coordinator's port has closed. The suffix identifies the connection. */
  | `closed ${string}`
  /** Such connections have appeared since the sidecar started, and the latest scan found no new one. */
  | 'no-heartbeats'
  /** DNS has this pod's name although the pod fails its readiness probe. */
  | 'published-while-unready'
  | `role ${MemberRole}`
  /**
   * The local member's connections form a quorum. The suffix identifies how the member joined, for
   * example as the leader, so the duration restarts if it rejoins in another way.
   */
  | `in-quorum ${string}`
  /**
   * The suffix lists the names of all members, so the duration is the time since the member list
   * last changed.
   */
  | `member-list ${string}`
  /** The quorum-probe sidecar of the named peer reports that the server in its pod has a fault. */
  | `peer-fault ${string}`
  /** These two members cannot reach each other. */
  | `partitioned ${string} ${string}`
  | `ensemble-problem ${string}`
  /**
   * The symptom of a finding (a diagnosed problem) is present. The suffix identifies the affected
   * peer, port or connection.
   */
  | `finding ${FindingCode} ${string}`;

export interface ConditionAge {
  readonly sinceMs: number;
  /** The number of consecutive scans that observed the condition. */
  readonly scans: number;
}

export type ConditionAges = ReadonlyMap<TrackedConditionKey, ConditionAge>;

/**
 * The data needed to compute how long a state, such as a stalled socket, has lasted: the start
 * times that earlier scans recorded, and the time of the current scan.
 */
export interface ConditionTracker {
  readonly nowMs: number;
  /**
   * How long a symptom, such as unread data or a missing peer, must last before it is treated as a
   * problem. The value is zero if the sockets are scanned only once.
   */
  readonly persistMs: number;
  readonly conditions: ConditionAges;
}

export const SINGLE_SCAN_CONDITION_TRACKER: ConditionTracker = {
  nowMs: 0,
  persistMs: 0,
  conditions: new Map(),
};

/**
 * Returns true if the sockets are read only once, as by the `scan` command. Such a run cannot
 * measure how long a state has lasted.
 */
export function isOneShotScan({ persistMs }: Pick<ConditionTracker, 'persistMs'>): boolean {
  return persistMs === 0;
}

/**
 * Returns since when, and in how many consecutive scans, a state such as a stalled socket has been
 * observed. The current scan is included, so call this only for a state that is present now.
 */
export function getConditionAge(
  { conditions, nowMs }: ConditionTracker,
  condition: TrackedConditionKey,
): ConditionAge {
  const previous = conditions.get(condition);
  return { sinceMs: previous?.sinceMs ?? nowMs, scans: (previous?.scans ?? 0) + 1 };
}

/**
 * Returns true if a state that is present now, such as a stalled socket, has lasted at least
 * `durationMs`. If the sockets are scanned only once, durations are unknown and the result is
 * always true.
 */
export function hasConditionLasted(
  tracker: ConditionTracker,
  condition: TrackedConditionKey,
  durationMs: number,
): boolean {
  return (
    isOneShotScan(tracker) ||
    tracker.nowMs - getConditionAge(tracker, condition).sinceMs >= durationMs
  );
}

/**
 * Returns the start time and scan count of each active condition, for use in the next scan.
 * Conditions that are no longer active are dropped, so their duration restarts if they return.
 */
export function updateConditionAges(
  tracker: ConditionTracker,
  active: readonly TrackedConditionKey[],
): ConditionAges {
  return new Map(active.map((condition) => [condition, getConditionAge(tracker, condition)]));
}
