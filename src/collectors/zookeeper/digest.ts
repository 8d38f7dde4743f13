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
 */
import type { DigestGap } from '../../model/vocabulary.ts';
import type { ServerTarget } from '../server/connection.ts';
import { type DigestSetting, queryDigestSetting, queryMismatchCount } from './digest-commands.ts';
import { querySrvr } from './srvr.ts';

/** `mntr` computes several hundred metrics, so it is sent less often than `srvr`. */
const INTERVAL_MS = 15_000;
/** A match expires if the count has not been read for this long. */
const MAX_READING_AGE_MS = 2 * INTERVAL_MS;
/** How often a check without a result is repeated with the next status query. */
const MAX_QUICK_REPETITIONS = 3;
/** Diverged data raises the count with every transaction, so this many rises in a row prove it. */
const REQUIRED_RISES = 2;
/** `hash` gains an entry with each zxid that is a multiple of this number. */
const HASH_INTERVAL = 128n;

type DigestResult = { readonly hasDigestMismatch: boolean } | { readonly digestGap: DigestGap };

/** Requests a transaction, and resolves to whether the server has answered that request. */
type Commit = () => Promise<boolean>;

/** No method rejects. `zxid` is the server's last transaction, and must be read before the call. */
interface DigestChecker {
  /** Reads the count if that is due, and tests the data if the count leaves a doubt. */
  check(target: ServerTarget, zxid: string, commit: Commit): Promise<void>;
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

/** A checker is valid only until the server restarts or has a new leader. */
export function createDigestChecker(clock: () => number): DigestChecker {
  /** The latest count, and a position at which the server had reached that count. */
  let baseline: { readonly count: number; readonly zxid: string } | null = null;
  /** The time of the latest reading. It is null if the latest response was lost or not understood. */
  let readAtMs: number | null = null;
  let rises = 0;
  /** True if a transaction has left the latest count unchanged. */
  let isClean = false;
  let needsTransaction = false;
  /** False for a server that grants local sessions and denies their requests. */
  let canCommit = true;
  let isCountHidden = false;
  let isOversized = false;
  let setting: DigestSetting = 'empty';
  let hashEntry: bigint | null = null;
  let dueMs = Number.NEGATIVE_INFINITY;
  let repetitions = 0;
  let isChecking = false;

  function getResult(): DigestResult {
    if (rises >= REQUIRED_RISES) return { hasDigestMismatch: true };
    if (isCountHidden || setting === 'disabled') return { digestGap: 'unavailable' };
    // A rise that was seen before the response grew too large is a doubt that must not expire.
    if (isOversized && rises === 0) return { digestGap: 'oversized' };
    if (readAtMs === null || clock() - readAtMs > MAX_READING_AGE_MS)
      return { digestGap: 'pending' };
    if (!isClean) return { digestGap: canCommit || rises > 0 ? 'pending' : 'unavailable' };
    return setting === 'enabled' ? { hasDigestMismatch: false } : { digestGap: 'unproven' };
  }

  /** Sends `hash` only if its response can have changed, and can still prove something. */
  async function readSetting(target: ServerTarget, zxid: string): Promise<void> {
    const entry = BigInt(zxid) / HASH_INTERVAL;
    if (setting !== 'empty' || entry === hashEntry) return;
    const response = await queryDigestSetting(target);
    if (response === null) return;
    hashEntry = entry;
    if (setting === 'empty') setting = response;
  }

  async function recordNewCount(target: ServerTarget, count: number, zxid: string): Promise<void> {
    const hasRisen = baseline !== null && count > baseline.count;
    if (hasRisen) rises += 1;
    isClean = false;
    // The position is read after the count, so that any later position proves a later transaction.
    // A count of 0 needs no such care, because no transaction can have raised it.
    const position = count === 0 ? zxid : await queryZxid(target);
    baseline = position === null ? null : { count, zxid: position };
    needsTransaction = baseline !== null && !(hasRisen && rises >= REQUIRED_RISES);
  }

  /** `isTested` is true if the server has just answered a request for a transaction. */
  function recordSameCount(hasAdvanced: boolean, isTested: boolean): void {
    if (isTested && !hasAdvanced) canCommit = false;
    // The transactions of clients may all have failed, so they alone do not refute a rise.
    if (hasAdvanced && (isTested || !canCommit || rises === 0)) {
      isClean = true;
      rises = 0;
    }
    needsTransaction = !isClean && (hasAdvanced || rises < REQUIRED_RISES);
  }

  async function read(target: ServerTarget, zxid: string, isTested = false): Promise<void> {
    const count = await queryMismatchCount(target);
    needsTransaction = false;
    isOversized = count === 'oversized';
    if (typeof count !== 'number') {
      // The allow list and the release change only with a restart.
      isCountHidden = count === 'unavailable' && baseline === null;
      readAtMs = null;
      return;
    }
    // Only a server that compares digests can count a mismatch.
    if (count > 0) setting = 'enabled';
    if (count === baseline?.count) recordSameCount(zxid !== baseline.zxid, isTested);
    else await recordNewCount(target, count, zxid);
    if (!isTested) await readSetting(target, zxid);
    readAtMs = clock();
  }

  function isTestUseful(): boolean {
    return needsTransaction && canCommit && setting !== 'disabled';
  }

  async function readAfterTransaction(target: ServerTarget, isAnswered = true): Promise<void> {
    if (!isTestUseful()) return;
    const zxid = await queryZxid(target);
    if (zxid !== null) await read(target, zxid, isAnswered);
  }

  async function testData(target: ServerTarget, commit: Commit): Promise<void> {
    for (let round = 0; round < REQUIRED_RISES && isTestUseful(); round += 1) {
      const isAnswered = await commit();
      await readAfterTransaction(target, isAnswered);
      if (!isAnswered) break;
    }
  }

  return {
    getResult,
    read,
    readAfterTransaction,
    isSuspect: () => (baseline?.count ?? 0) > 0 && !isClean && rises < REQUIRED_RISES,
    test(target, commit) {
      // The caller's own attempt may have been a local session, which says nothing about `commit`.
      canCommit = true;
      return testData(target, commit);
    },
    async check(target, zxid, commit) {
      if (isChecking || clock() < dueMs || isCountHidden || setting === 'disabled') return;
      isChecking = true;
      const startMs = clock();
      await read(target, zxid);
      await testData(target, commit);
      const result = getResult();
      repetitions = 'digestGap' in result && result.digestGap === 'pending' ? repetitions + 1 : 0;
      const isQuick = repetitions > 0 && repetitions <= MAX_QUICK_REPETITIONS;
      dueMs = startMs + (isQuick ? 0 : INTERVAL_MS);
      isChecking = false;
    },
  };
}

async function queryZxid(target: ServerTarget): Promise<string | null> {
  const response = await querySrvr(target);
  return response.kind === 'serving' ? response.zxid : null;
}
