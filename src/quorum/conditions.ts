import type { MemberRole } from '../model/report.ts';

/** How long something has held without a break. */
export interface Held {
  readonly sinceMs: number;
  /** Readings in a row that showed it, this one included. */
  readonly readings: number;
}

/** What holds, by words for it. */
export type HeldConditions = ReadonlyMap<string, Held>;

/**
 * What has lasted, at one look. Whoever says `noteHeld` or `holdsFor` says that it is so now, and the next look knows of
 * nothing else: so it is said at each look that shows it, and never of what is not so.
 */
export interface ConditionTracker {
  readonly nowMs: number;
  /** How long what one look shows must last to count; 0 where one look is all there is. */
  readonly persistMs: number;
  readonly before: HeldConditions;
  /** What holds at this look; it grows while the look is judged. */
  readonly held: Map<string, Held>;
}

/** Begins a look. */
export function beginLook(
  before: HeldConditions,
  { nowMs, persistMs }: Pick<ConditionTracker, 'nowMs' | 'persistMs'>,
): ConditionTracker {
  return { nowMs, persistMs, before, held: new Map() };
}

/** Whether nothing is known of the time before, nor will be of that after: then what is seen counts. */
export function isOneShot({ persistMs }: Pick<ConditionTracker, 'persistMs'>): boolean {
  return persistMs === 0;
}

/** Says that something holds now, and gives since when. */
export function noteHeld({ before, held, nowMs }: ConditionTracker, what: string): Held {
  const known = held.get(what);
  if (known !== undefined) return known;
  const earlier = before.get(what);
  const now = { sinceMs: earlier?.sinceMs ?? nowMs, readings: (earlier?.readings ?? 0) + 1 };
  held.set(what, now);
  return now;
}

/** Since when this member has had its role. */
export function holdsRole(lasting: ConditionTracker, role: MemberRole): Held {
  return noteHeld(lasting, `role ${role}`);
}

/** Says that something holds now, and whether it has for so long. One look grants it always. */
export function holdsFor(lasting: ConditionTracker, what: string, ms: number): boolean {
  const { sinceMs } = noteHeld(lasting, what);
  return isOneShot(lasting) || lasting.nowMs - sinceMs >= ms;
}
