/**
 * Decides whether the failures of one condition amount to an outage. An election, a failover or a restart
 * makes a condition fail briefly, and must not page anyone.
 */

/** A continuous failure is an outage after this time. A leader election behind a service mesh can take as long. */
export const UNBROKEN_MS = 60_000;
/** An ensemble that keeps losing its quorum is down, although no single failure lasts long enough. */
const REPEATED = { windowMs: 300_000, minFailures: 3, minTotalMs: 100_000 };
/** Several interruptions are an outage if they fill more than half of this window. */
const INTERRUPTION_WINDOW_MS = 180_000;
/** If repeated failures have caused an outage, it ends once nothing has failed for this long. */
const RECOVERY_MS = 60_000;

interface Period {
  readonly startMs: number;
  /** The time of the latest update while the period lasts. */
  readonly endMs: number;
  readonly hasEnded: boolean;
}

export interface OutageTimer {
  /** The recent failures, oldest first. */
  readonly failures: readonly Period[];
  /** The recent periods without service, oldest first. They include those that prove no failure by themselves. */
  readonly interruptions: readonly Period[];
  readonly outage: 'none' | 'unbroken' | 'repeated';
}

export const IDLE_OUTAGE_TIMER: OutageTimer = { failures: [], interruptions: [], outage: 'none' };

/** Records the condition at `nowMs`. The previous state counts as having lasted until then. */
export function updateOutageTimer(
  timer: OutageTimer,
  nowMs: number,
  isFailing: boolean,
  isInterrupted = isFailing,
): OutageTimer {
  if (timer === IDLE_OUTAGE_TIMER && !isFailing && !isInterrupted) return timer;
  const failures = recordPeriod(timer.failures, nowMs, isFailing, REPEATED.windowMs);
  const interruptions = recordPeriod(
    timer.interruptions,
    nowMs,
    isInterrupted,
    INTERRUPTION_WINDOW_MS,
  );
  if (failures.length === 0 && interruptions.length === 0) return IDLE_OUTAGE_TIMER;
  // A single interruption can be a server that was stopped on purpose.
  const repeatedInterruptions = interruptions.length > 1 ? interruptions : [];
  const isRepeated =
    timer.outage === 'repeated' ||
    areFrequent(failures, nowMs) ||
    sumDurations(repeatedInterruptions, nowMs - INTERRUPTION_WINDOW_MS) >
      INTERRUPTION_WINDOW_MS / 2;
  if (isRepeated && (isRecent(failures, nowMs) || isRecent(repeatedInterruptions, nowMs)))
    return { failures, interruptions, outage: 'repeated' };
  const isUnbroken = isFailing && nowMs - (failures.at(-1)?.startMs ?? nowMs) >= UNBROKEN_MS;
  return { failures, interruptions, outage: isUnbroken ? 'unbroken' : 'none' };
}

/** Starts, extends or ends the latest period, and drops the periods that ended before the window. */
function recordPeriod(
  periods: readonly Period[],
  nowMs: number,
  isActive: boolean,
  windowMs: number,
): readonly Period[] {
  const recent = periods.filter(({ endMs, hasEnded }) => !hasEnded || endMs > nowMs - windowMs);
  const latest = recent.at(-1);
  if (latest?.hasEnded === false)
    return recent.with(-1, { startMs: latest.startMs, endMs: nowMs, hasEnded: !isActive });
  return isActive ? [...recent, { startMs: nowMs, endMs: nowMs, hasEnded: false }] : recent;
}

function areFrequent(failures: readonly Period[], nowMs: number): boolean {
  const totalMs = sumDurations(failures, nowMs - REPEATED.windowMs);
  return failures.length >= REPEATED.minFailures && totalMs >= REPEATED.minTotalMs;
}

/** Each period counts for at most `UNBROKEN_MS`, so that an election after a long outage does not revive it. */
function sumDurations(periods: readonly Period[], sinceMs: number): number {
  return periods.reduce(
    (sum, { startMs, endMs }) => sum + Math.min(endMs - Math.max(startMs, sinceMs), UNBROKEN_MS),
    0,
  );
}

function isRecent(periods: readonly Period[], nowMs: number): boolean {
  return periods.some(({ endMs }) => nowMs - endMs < RECOVERY_MS);
}

export function isOutage({ outage }: OutageTimer): boolean {
  return outage !== 'none';
}
