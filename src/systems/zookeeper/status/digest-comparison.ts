/**
 * Infers from successive mismatch counts whether a server's data equals its leader's. `digest.ts` reads
 * the counts, and explains why a single count proves nothing.
 *
 *     untested ── the count rises ──► suspected ── the count rises again ──► diverged
 *
 * A transaction that leaves the count unchanged leads from any status to `matched`. From there, a rise
 * leads to `suspected`, and a count that has been reset leads to `untested`.
 */

type Status = 'untested' | 'matched' | 'suspected' | 'diverged';

/** Diverged data raises the count with every transaction, so two rises in a row prove it. */
const STATUS_AFTER_RISE: Readonly<Record<Status, Status>> = {
  untested: 'suspected',
  matched: 'suspected',
  suspected: 'diverged',
  diverged: 'diverged',
};

/** A mismatch count, and a position at which the server had reached that count. */
interface Baseline {
  readonly count: number;
  readonly zxid: string;
}

export interface DigestComparison {
  readonly status: Status;
  /** The latest count. It is null before the first reading, or if its position could not be read. */
  readonly baseline: Baseline | null;
  /** True if a transaction followed by another reading could change the status. */
  readonly needsTransaction: boolean;
  /** False for a server that grants local sessions and denies their requests. */
  readonly canCommit: boolean;
}

export const INITIAL_COMPARISON: DigestComparison = {
  status: 'untested',
  baseline: null,
  needsTransaction: false,
  canCommit: true,
};

/** Returns true if the count has risen, and no transaction has refuted that rise yet. */
export function hasUnrefutedRise({ status }: DigestComparison): boolean {
  return status === 'suspected' || status === 'diverged';
}

/** Returns true if the server has counted mismatches, and it is unknown whether they last. */
export function hasUnexplainedMismatches({ status, baseline }: DigestComparison): boolean {
  return (baseline?.count ?? 0) > 0 && (status === 'untested' || status === 'suspected');
}

/** Records a response without a count. Another transaction is useless until a count can be read. */
export function recordMissingCount(comparison: DigestComparison): DigestComparison {
  return { ...comparison, needsTransaction: false };
}

/**
 * Records a count that differs from the baseline. The status changes at once, but the new baseline is
 * complete only after `recordBaseline`, because its position takes another request.
 */
export function recordChangedCount(comparison: DigestComparison, count: number): DigestComparison {
  const { status } = comparison;
  if (isRise(comparison, count))
    return { ...comparison, status: STATUS_AFTER_RISE[status], needsTransaction: false };
  // The count is new or has been reset. That ends a match, but does not refute an earlier rise.
  return {
    ...comparison,
    status: status === 'matched' ? 'untested' : status,
    needsTransaction: false,
  };
}

/** Makes a changed count the baseline. `zxid` is null if the server's position could not be read. */
export function recordBaseline(
  comparison: DigestComparison,
  count: number,
  zxid: string | null,
): DigestComparison {
  if (zxid === null) return { ...comparison, baseline: null, needsTransaction: false };
  const isJustProven = comparison.status === 'diverged' && isRise(comparison, count);
  return { ...comparison, baseline: { count, zxid }, needsTransaction: !isJustProven };
}

/**
 * Records a count that equals the baseline's. `isAfterOwnCommit` is true if the server has just answered
 * the sidecar's request for a transaction.
 */
export function recordUnchangedCount(
  comparison: DigestComparison,
  zxid: string,
  isAfterOwnCommit: boolean,
): DigestComparison {
  const { status, baseline, canCommit } = comparison;
  if (zxid === baseline?.zxid) {
    // No transaction has happened, so the status stays. If the sidecar has just requested one, its
    // requests do not cause transactions on this server.
    return {
      ...comparison,
      canCommit: canCommit && !isAfterOwnCommit,
      needsTransaction: status === 'untested' || status === 'suspected',
    };
  }
  // The transactions of clients may all have failed, so they refute a rise only if the sidecar cannot
  // commit a transaction of its own.
  if (hasUnrefutedRise(comparison) && canCommit && !isAfterOwnCommit)
    return { ...comparison, needsTransaction: true };
  return { ...comparison, status: 'matched', needsTransaction: false };
}

function isRise({ baseline }: DigestComparison, count: number): boolean {
  return baseline !== null && count > baseline.count;
}
