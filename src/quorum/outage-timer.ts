/**
 * Decides whether the failures of one condition amount to an outage. An election, a failover or a restart
 * makes a condition fail briefly, and must not page anyone.
 */

/** A continuous failure is an outage after this time. A leader election behind a service mesh can take as long. */
const UNBROKEN_MS = 60_000;
/** An ensemble that keeps losing its quorum is down, although no single failure lasts long enough. */
const REPEATED = { windowMs: 300_000, minFailures: 3, minTotalMs: 100_000 };
/** If repeated failures have caused an outage, it ends once nothing has failed for this long. */
const RECOVERY_MS = 60_000;

interface Failure {
  readonly startMs: number;
  /** The time of the latest update while the failure lasts. */
  readonly endMs: number;
}

export interface OutageTimer {
  /** The recent failures, oldest first. */
  readonly failures: readonly Failure[];
  readonly isFailing: boolean;
  readonly outage: 'none' | 'unbroken' | 'repeated';
}

export const IDLE_OUTAGE_TIMER: OutageTimer = { failures: [], isFailing: false, outage: 'none' };

/** Records the condition at `nowMs`. The previous state counts as having lasted until then. */
export function updateOutageTimer(
  timer: OutageTimer,
  nowMs: number,
  isFailing: boolean,
): OutageTimer {
  const windowStartMs = nowMs - REPEATED.windowMs;
  const failures = recordFailure(timer, nowMs, isFailing).filter(
    ({ endMs }) => endMs > windowStartMs,
  );
  const latest = failures.at(-1);
  if (latest === undefined) return IDLE_OUTAGE_TIMER;
  // Without the cap, two short elections after a long outage would count as another outage.
  const totalMs = failures.reduce(
    (sum, { startMs, endMs }) =>
      sum + Math.min(endMs - Math.max(startMs, windowStartMs), UNBROKEN_MS),
    0,
  );
  const isFrequent = failures.length >= REPEATED.minFailures && totalMs >= REPEATED.minTotalMs;
  if ((isFrequent || timer.outage === 'repeated') && nowMs - latest.endMs < RECOVERY_MS)
    return { failures, isFailing, outage: 'repeated' };
  const isUnbroken = isFailing && nowMs - latest.startMs >= UNBROKEN_MS;
  return { failures, isFailing, outage: isUnbroken ? 'unbroken' : 'none' };
}

function recordFailure(timer: OutageTimer, nowMs: number, isFailing: boolean): readonly Failure[] {
  const { failures } = timer;
  const current = timer.isFailing ? failures.at(-1) : undefined;
  if (current !== undefined) return failures.with(-1, { ...current, endMs: nowMs });
  return isFailing ? [...failures, { startMs: nowMs, endMs: nowMs }] : failures;
}

export function isOutage({ outage }: OutageTimer): boolean {
  return outage !== 'none';
}
