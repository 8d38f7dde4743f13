import type { FindingCode } from '../model/findings.ts';
import type { MemberRole } from '../model/vocabulary.ts';

/** A fact whose duration matters. A condition is active for as long as every scan observes it. */
export type Condition =
  /** A socket with this four-tuple exists, or is stalled. */
  | `${'socket' | 'stalled'} ${string}`
  /** The server is connecting to this address and port. */
  | `connecting ${string} ${number}`
  | 'server-running'
  | `role ${MemberRole}`
  /** The member's connections form a quorum. The suffix is `RuleResult.basis`. */
  | `in-quorum ${string}`
  /** The member list consists of these names. */
  | `member-list ${string}`
  /** The probe of this peer reports a fault of its own server. */
  | `peer-fault ${string}`
  /** These two members cannot reach each other. */
  | `partitioned ${string} ${string}`
  | `ensemble-problem ${string}`
  /** The detector of a finding matches. The suffix identifies the peer, port or connection. */
  | `finding ${FindingCode} ${string}`;

export interface ConditionAge {
  readonly sinceMs: number;
  /** The number of consecutive scans that observed the condition. */
  readonly scans: number;
}

export type ConditionAges = ReadonlyMap<Condition, ConditionAge>;

/** The conditions that were active in the previous scan, and the time of the current scan. */
export interface ConditionTracker {
  readonly nowMs: number;
  /** How long a backlog or a missing peer must last before it counts. Zero in a one-shot scan. */
  readonly persistMs: number;
  readonly conditions: ConditionAges;
}

export const ONE_SHOT_TRACKER: ConditionTracker = { nowMs: 0, persistMs: 0, conditions: new Map() };

/** Returns true if no scan precedes or follows this one, so that durations cannot be measured. */
export function isOneShot({ persistMs }: Pick<ConditionTracker, 'persistMs'>): boolean {
  return persistMs === 0;
}

/** Returns the age of a condition that the caller has observed in the current scan. */
export function getConditionAge(
  { conditions, nowMs }: ConditionTracker,
  condition: Condition,
): ConditionAge {
  const previous = conditions.get(condition);
  return { sinceMs: previous?.sinceMs ?? nowMs, scans: (previous?.scans ?? 0) + 1 };
}

/** Returns true if a condition that is active now has lasted `durationMs`. Always true in a one-shot scan. */
export function hasLasted(
  tracker: ConditionTracker,
  condition: Condition,
  durationMs: number,
): boolean {
  return (
    isOneShot(tracker) || tracker.nowMs - getConditionAge(tracker, condition).sinceMs >= durationMs
  );
}

/** Computes the conditions for the next scan. A condition that is not in `active` starts again from zero. */
export function updateConditions(
  tracker: ConditionTracker,
  active: readonly Condition[],
): ConditionAges {
  return new Map(active.map((condition) => [condition, getConditionAge(tracker, condition)]));
}
