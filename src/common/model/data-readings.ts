/**
 * Members that have applied the same transactions hold the same number of entries, so two readings
 * with the same position and different counts show that the members' data has diverged.
 */
export interface DataReading {
  /** The last transaction that the server has applied. */
  readonly position: string;
  /** The number of entries, such as keys, that the server holds at that position. */
  readonly entries: number;
}

/** The readings of the local server that can be compared with those of other members. */
export interface DataHistory {
  /** The readings that the server gave twice in a row, oldest first. */
  readonly stable: readonly DataReading[];
  /** The reading that the other members' sidecars get. */
  readonly shared: DataReading;
  readonly sharedAtMs: number;
}

/** A new reading makes every peer evaluate its health again, so the shared one changes rarely. */
const SHARE_INTERVAL_MS = 30_000;
/** Under constant writes no reading repeats, and an old one must not pass for the present state. */
export const MAX_READING_AGE_MS = 300_000;
/** The history covers several of those intervals, so that it contains the peers' shared readings. */
const MAX_STABLE_READINGS = 64;

/**
 * Adds `now` to the history if it repeats the reading `before`. A server does not read the position
 * and the count atomically, so a single reading can be inconsistent.
 */
export function recordDataReading(
  history: DataHistory | undefined,
  before: DataReading | null,
  now: DataReading | null,
  atMs: number,
): DataHistory | undefined {
  if (now === null || before?.position !== now.position || before.entries !== now.entries)
    return history && atMs - history.sharedAtMs < MAX_READING_AGE_MS ? history : undefined;
  const earlier = history?.stable.filter(({ position }) => position !== now.position) ?? [];
  const stable = [...earlier, now].slice(-MAX_STABLE_READINGS);
  return history !== undefined && atMs - history.sharedAtMs < SHARE_INTERVAL_MS
    ? { ...history, stable }
    : { stable, shared: now, sharedAtMs: atMs };
}
