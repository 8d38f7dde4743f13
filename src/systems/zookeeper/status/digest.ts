/**
 * Since 3.6, a ZooKeeper server compares a digest of its data with the one that the leader attaches to
 * a transaction, and `mntr` reports the number of mismatches (`DataTree.compareDigest`). A single
 * reading of that count proves nothing:
 * - The count stays above 0 after a mismatch has ended.
 * - The count is 0 after a restart or `srst`, and on a server that has digests disabled.
 * - A `multi` that changes the root node twice raises the count once, although the data is equal.
 * - A failed write advances the zxid but carries no digest, so it never raises the count.
 *
 * The checker therefore reads the count before and after a transaction of its own.
 * `digest-comparison.ts` draws the conclusions, and this file decides which requests to send and when.
 */
import type { DigestGap } from '../../../common/model/vocabulary.ts';
import type { ServerTarget } from '../../shared/status/connection.ts';
import type { DigestCommands, DigestSetting, MismatchCount } from './digest-commands.ts';
import {
  type DigestComparison,
  hasUnexplainedMismatches,
  hasUnrefutedRise,
  INITIAL_COMPARISON,
  recordBaseline,
  recordChangedCount,
  recordMissingCount,
  recordUnchangedCount,
} from './digest-comparison.ts';
import { querySrvr } from './srvr.ts';

/** A match expires if the count has not been read for this many intervals. */
const MAX_READING_AGE = 2;
/** How often a check without a result is repeated with the next status query. */
const MAX_QUICK_REPETITIONS = 3;
/** A test needs two transactions at most, because two rises of the count prove diverged data. */
const MAX_TRANSACTIONS_PER_TEST = 2;
/** `hash` gains an entry with each zxid that is a multiple of this number. */
const HASH_INTERVAL = 128n;

type DigestResult = { readonly hasDigestMismatch: boolean } | { readonly digestGap: DigestGap };

/** The outcome of the latest `mntr` request. */
type Reading =
  | { readonly kind: 'count'; readonly atMs: number }
  /** No request has completed yet, or the response was lost or not understood. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'oversized' }
  /** The server does not reveal the count. Its allow list and its release change only with a restart. */
  | { readonly kind: 'hidden' };

/** Requests a transaction, and resolves to whether the server has answered that request. */
type Commit = () => Promise<boolean>;

/** No method rejects. `zxid` is the server's last transaction, and must be read before the call. */
interface DigestChecker {
  /** Reads the count if that is due, and tests the data if the count leaves a doubt. */
  check(target: ServerTarget, zxid: string, commit: Commit): Promise<void>;
  isDue(): boolean;
  /** Reads the count, for a caller that causes the transactions itself. */
  read(target: ServerTarget, zxid: string): Promise<void>;
  /** Reads the count again after such a transaction, unless the result is known. */
  readAfterTransaction(target: ServerTarget): Promise<void>;
  /** Returns true if the server has counted mismatches, and it is unknown whether they last. */
  isSuspect(): boolean;
  /** Tests the data now, unless the result is known. */
  test(target: ServerTarget, commit: Commit): Promise<void>;
  getResult(): DigestResult;
}

interface DigestCheckerOptions extends Pick<DigestCommands, 'queryDigestSetting'> {
  readonly clock: () => number;
  readonly intervalMs: number;
  readonly queryMismatchCount: (target: ServerTarget) => Promise<MismatchCount>;
}

/** A checker is valid only until the server restarts or has a new leader. */
export function createDigestChecker({
  clock,
  intervalMs,
  queryMismatchCount,
  queryDigestSetting,
}: DigestCheckerOptions): DigestChecker {
  const setting = createSettingReader(queryDigestSetting);
  const schedule = createSchedule(clock, intervalMs);
  let comparison = INITIAL_COMPARISON;
  let reading: Reading = { kind: 'missing' };

  function getResult(): DigestResult {
    return chooseResult(comparison, reading, setting.get(), clock() - MAX_READING_AGE * intervalMs);
  }

  async function read(target: ServerTarget, zxid: string, isAfterOwnCommit = false): Promise<void> {
    const count = await queryMismatchCount(target);
    if (typeof count !== 'number') {
      comparison = recordMissingCount(comparison);
      if (count === 'oversized') reading = { kind: 'oversized' };
      else if (count === 'unavailable' && comparison.baseline === null)
        reading = { kind: 'hidden' };
      else reading = { kind: 'missing' };
      return;
    }
    // A status query can ask for the result while the following requests are still running.
    if (reading.kind === 'oversized') reading = { kind: 'missing' };
    // Only a server that compares digests can count a mismatch.
    if (count > 0) setting.markEnabled();
    if (count === comparison.baseline?.count) {
      comparison = recordUnchangedCount(comparison, zxid, isAfterOwnCommit);
    } else {
      comparison = recordChangedCount(comparison, count);
      // The position is read after the count, so that any later position proves a later transaction.
      // A count of 0 needs no such care, because no transaction can have raised it.
      const position = count === 0 ? zxid : await queryZxid(target);
      comparison = recordBaseline(comparison, count, position);
    }
    if (!isAfterOwnCommit) await setting.refresh(target, zxid);
    if (reading.kind !== 'hidden') reading = { kind: 'count', atMs: clock() };
  }

  function isTestUseful(): boolean {
    return comparison.needsTransaction && comparison.canCommit && setting.get() !== 'disabled';
  }

  async function readAfterTransaction(target: ServerTarget, isAnswered = true): Promise<void> {
    if (!isTestUseful()) return;
    const zxid = await queryZxid(target);
    if (zxid !== null) await read(target, zxid, isAnswered);
  }

  async function testData(target: ServerTarget, commit: Commit): Promise<void> {
    for (let round = 0; round < MAX_TRANSACTIONS_PER_TEST && isTestUseful(); round += 1) {
      const isAnswered = await commit();
      await readAfterTransaction(target, isAnswered);
      if (!isAnswered) break;
    }
  }

  const isDue = () => !isComparisonUnavailable(reading, setting.get()) && schedule.isDue();

  return {
    getResult,
    isDue,
    read,
    readAfterTransaction,
    isSuspect: () => hasUnexplainedMismatches(comparison),
    test(target, commit) {
      // The caller's own attempt may have been a local session, which says nothing about `commit`.
      comparison = { ...comparison, canCommit: true };
      return testData(target, commit);
    },
    async check(target, zxid, commit) {
      if (!isDue()) return;
      await schedule.run(async () => {
        await read(target, zxid);
        await testData(target, commit);
        return getResult();
      });
    },
  };
}

function isComparisonUnavailable(reading: Reading, setting: DigestSetting): boolean {
  return reading.kind === 'hidden' || setting === 'disabled';
}

/** Proven divergence outranks every gap, and a match needs a recent count from a server that compares digests. */
function chooseResult(
  comparison: DigestComparison,
  reading: Reading,
  setting: DigestSetting,
  validSinceMs: number,
): DigestResult {
  if (comparison.status === 'diverged') return { hasDigestMismatch: true };
  if (isComparisonUnavailable(reading, setting)) return { digestGap: 'unavailable' };
  // A rise is a doubt that must not expire, even if the count can no longer be read or tested.
  if (hasUnrefutedRise(comparison)) return { digestGap: 'pending' };
  if (reading.kind === 'oversized') return { digestGap: 'oversized' };
  if (reading.kind !== 'count' || reading.atMs < validSinceMs) return { digestGap: 'pending' };
  if (comparison.status === 'untested')
    return { digestGap: comparison.canCommit ? 'pending' : 'unavailable' };
  return setting === 'enabled' ? { hasDigestMismatch: false } : { digestGap: 'unproven' };
}

/** Finds out whether the server compares digests at all. */
function createSettingReader(queryDigestSetting: DigestCommands['queryDigestSetting']) {
  let setting: DigestSetting = 'empty';
  let queriedEntry: bigint | null = null;
  return {
    get: (): DigestSetting => setting,
    markEnabled(): void {
      setting = 'enabled';
    },
    /** Sends `hash` only if its response can have changed, and can still prove something. */
    async refresh(target: ServerTarget, zxid: string): Promise<void> {
      const entry = BigInt(zxid) / HASH_INTERVAL;
      if (setting !== 'empty' || entry === queriedEntry) return;
      const response = await queryDigestSetting(target);
      if (response === null) return;
      queriedEntry = entry;
      if (setting === 'empty') setting = response;
    },
  };
}

/** The next check is due after `intervalMs`, or at once for the first few results in a row that are pending. */
function createSchedule(clock: () => number, intervalMs: number) {
  let dueMs = Number.NEGATIVE_INFINITY;
  let pendingResults = 0;
  return {
    isDue: () => clock() >= dueMs,
    async run(check: () => Promise<DigestResult>): Promise<void> {
      dueMs = Number.POSITIVE_INFINITY;
      const startMs = clock();
      const isPending = isResultPending(await check());
      pendingResults = isPending ? pendingResults + 1 : 0;
      const isQuick = isPending && pendingResults <= MAX_QUICK_REPETITIONS;
      dueMs = startMs + (isQuick ? 0 : intervalMs);
    },
  };
}

export function isResultPending(result: DigestResult): boolean {
  return 'digestGap' in result && result.digestGap === 'pending';
}

async function queryZxid(target: ServerTarget): Promise<string | null> {
  const response = await querySrvr(target);
  return response.kind === 'serving' ? response.zxid : null;
}
