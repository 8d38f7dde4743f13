import { setTimeout as sleep } from 'node:timers/promises';
import type { ServingSrvrResponse } from '../../../common/model/evidence.ts';
import type { ServerStatus } from '../../../common/model/server-status.ts';
import type { ServerResponse, ServerStatusAdapter } from '../../shared/status/adapter.ts';
import {
  isSameServerTarget,
  type ServerTarget,
  toRequestError,
} from '../../shared/status/connection.ts';
import { getPauseWithoutLoginMs } from '../../shared/status/rejections.ts';
import {
  openSession,
  type ZooKeeperMembershipConfig,
  type ZooKeeperSession,
} from './config-node.ts';
import { createConnectionLimitTest } from './connection-limit.ts';
import { createDigestChecker, isResultPending } from './digest.ts';
import { createDigestCommands, type Metrics } from './digest-commands.ts';
import { type LogProgress, recordLogCounters } from './log-progress.ts';
import { createQuietPolling, type QuietRequests } from './quiet-polling.ts';
import { convertSrvrToStatus, querySrvr } from './srvr.ts';

/**
 * The minimum intervals between new sessions, each of which costs ZooKeeper two transactions. No
 * session is opened while the member list is known and up to date.
 * - `outdated`: the cached list may already be out of date.
 * - `failed`: the last session or its read failed, or an ACL denied the read. The interval grows
 *   to an hour if that keeps happening.
 *
 * A server that requires SASL grants the session, denies its first request and logs an error. That
 * denial causes no retry, because the setting changes only with a restart.
 */
const SESSION_INTERVAL_MS = { outdated: 5_000, failed: 600_000 };
/**
 * The shortest session timeout that a server with the usual `tickTime` of 2 s grants. By default,
 * ZooKeeper limits the timeout to between 2 and 20 ticks, and the leader sends a heartbeat every
 * half tick.
 */
const USUAL_MIN_SESSION_MS = 4_000;
const MAX_TO_MIN_SESSION_RATIO = 10;
const HEARTBEATS_PER_MIN_SESSION = 4;
/**
 * How long a status query waits for the member list and the digest check. Both open a ZooKeeper
 * session, which needs a commit and can be slow. After this time they continue in the background.
 */
const CONFIG_WAIT_MS = 300;
/** `mntr` computes several hundred metrics, so the digest check sends it less often than `srvr`. */
const DIGEST_INTERVAL_MS = { usual: 15_000, quiet: 60_000 };
/** How often a single query is repeated if only the writes of clients can confirm a digest mismatch. */
const MAX_REPETITIONS = 2;

/**
 * Creates a status client that sends ZooKeeper's `srvr` command and does not read the member list.
 */
export function createSrvrAdapter(): ServerStatusAdapter {
  return { query: queryStatus, testNewConnection: createConnectionLimitTest() };
}

async function queryStatus(target: ServerTarget): Promise<ServerResponse> {
  const srvr = await querySrvr(target);
  return { status: convertSrvrToStatus(srvr), srvr };
}

/** Returns the upper 32 bits of a zxid, which change with the leader. */
function readEpoch(zxid: string): bigint {
  return BigInt(zxid) >> 32n;
}

/**
 * Requests a transaction in a new session, and rejects if the server does not answer. A server that requires a
 * login would deny any request, but opening the session is a transaction too.
 */
async function commitInNewSession(
  target: ServerTarget,
  { deniedBy }: ZooKeeperMembershipConfig,
): Promise<void> {
  const session = await openSession(target, USUAL_MIN_SESSION_MS);
  if (deniedBy === 'authentication') session.abandon();
  else await session.commit().finally(session.close);
}

/**
 * Creates a status client that sends ZooKeeper's `srvr` command, and reads the member list from
 * `/zookeeper/config` whenever it may have changed. It also checks the data's digest and the transaction log
 * if the server allows `mntr` or runs its AdminServer. Each query sends `srvr` unless `isQuiet` is set (`quiet-polling.ts`).
 */
export function createZooKeeperAdapter({
  clock,
  isOneShot,
  isQuiet = false,
  waitMs = CONFIG_WAIT_MS,
}: {
  readonly clock: () => number;
  readonly isOneShot: boolean;
  readonly isQuiet?: boolean;
  readonly waitMs?: number;
}): ServerStatusAdapter {
  let config: ZooKeeperMembershipConfig = { members: null, isDynamic: false };
  let readAtMs = Number.NEGATIVE_INFINITY;
  let sessionAtMs = Number.NEGATIVE_INFINITY;
  let isOutdated = true;
  let previous: ServingSrvrResponse | null = null;
  /**
   * ZooKeeper's transaction ID (zxid) at the time of a suspected stall. It is set if the latest
   * request for the member list timed out, and is null otherwise.
   */
  let blockedZxid: string | null = null;
  let hasFailed = false;
  /** The sessions in a row that the server of `known` has refused or whose read it has denied. */
  let rejections = 0;
  let known: ServerTarget | null = null;
  let heartbeatMs: number | null = null;
  /**
   * With dynamic reconfiguration the list can change at any time. One session therefore stays open,
   * because a read in an existing session is not a transaction. A quiet client always keeps one.
   */
  let keptSession: ZooKeeperSession | null = null;
  let isReading = false;
  /** The reads and pings in kept sessions that the server has not answered in time. */
  let sessionTimeouts = 0;
  let contactedLeaderAtMs = Number.NEGATIVE_INFINITY;
  let repetitions = 0;
  let metrics: Metrics | null = null;
  let log: LogProgress | null = null;
  /** The server's position before the latest reading of the log's counters. */
  let logZxid: string | null = null;
  let isCheckingData = false;
  let commands = createDigestCommands();
  let digests = createDigests();
  const quiet = isQuiet ? createQuietPolling(clock) : null;

  function createDigests() {
    return createDigestChecker({
      clock,
      intervalMs: DIGEST_INTERVAL_MS[isQuiet ? 'quiet' : 'usual'],
      queryMismatchCount: async (target) => (await readMetrics(target)).mismatches,
      queryDigestSetting: (target) => commands.queryDigestSetting(target),
    });
  }

  function restartDataChecks(): void {
    commands = createDigestCommands();
    digests = createDigests();
    log = null;
  }

  async function readMetrics(target: ServerTarget): Promise<Metrics> {
    const atMs = clock();
    logZxid = previous?.zxid ?? null;
    metrics = await commands.queryMetrics(target);
    // A standalone server also queues its reads for the log, and an observer has no vote.
    const isVoter = previous?.mode === 'leader' || previous?.mode === 'follower';
    if (isVoter && metrics.log !== null) log = recordLogCounters(log, metrics.log, atMs);
    return metrics;
  }

  const isLogSuspect = (): boolean => log?.waitingSinceMs != null;

  async function closeKeptSession(): Promise<void> {
    const session = keptSession;
    keptSession = null;
    await session?.close();
  }

  async function readInNewSession(target: ServerTarget, zxid: string): Promise<void> {
    await closeKeptSession();
    const shortest = await openSession(target, USUAL_MIN_SESSION_MS);
    try {
      // A single query reads the digest count after the two transactions that open and close this
      // session, so that it needs none of its own.
      [config] = await Promise.all([
        shortest.readConfig(),
        isOneShot && digests.readAfterTransaction(target),
      ]);
      // A local session needs no commit, so opening it is no test for a stall.
      // A server that requires authentication has already closed the session.
      const isOpen = config.deniedBy !== 'authentication';
      if (!isOneShot && isOpen && shortest.getZxid() === zxid) await shortest.commit();
    } finally {
      await shortest.close();
    }
    if (isOneShot) await digests.readAfterTransaction(target);
    const hasLongTick = shortest.timeoutMs > USUAL_MIN_SESSION_MS;
    if (!hasLongTick) heartbeatMs = null;
    const isKept = config.isDynamic || (isQuiet && config.deniedBy !== 'authentication');
    if (isOneShot || !(isKept || hasLongTick)) return;
    // The limits reveal the tick only if both have their defaults. The server grants exactly the
    // expected maximum in response to a longer request only in that case.
    const expectedMaxMs = MAX_TO_MIN_SESSION_RATIO * Math.min(shortest.timeoutMs, 600_000);
    keptSession = await openSession(target, expectedMaxMs + 1);
    heartbeatMs =
      hasLongTick && keptSession.timeoutMs === expectedMaxMs
        ? Math.floor(shortest.timeoutMs / HEARTBEATS_PER_MIN_SESSION)
        : null;
    if (isKept) return;
    if (config.deniedBy === 'authentication') keptSession.abandon();
    await closeKeptSession();
  }

  function isRetryDue(): boolean {
    const pauseMs = Math.max(SESSION_INTERVAL_MS.failed, getPauseWithoutLoginMs(rejections));
    return (hasFailed || config.deniedBy === 'acl') && clock() - readAtMs >= pauseMs;
  }

  async function refreshConfig(target: ServerTarget, zxid: string): Promise<void> {
    // Neither an election nor a stall ends a denial, so the session then only tests for the stall.
    const isTest = config.deniedBy !== undefined && rejections > 0 && !isRetryDue();
    sessionAtMs = clock();
    if (!isTest) readAtMs = sessionAtMs;
    isOutdated = false;
    try {
      if (isTest) await testInNewSession(target);
      else await readInNewSession(target, zxid);
      blockedZxid = null;
      hasFailed = false;
      if (!isTest) rejections = config.deniedBy === undefined ? 0 : rejections + 1;
    } catch (error) {
      const hasTimedOut = toRequestError(error).reason === 'timeout';
      blockedZxid = hasTimedOut ? zxid : null;
      // A server that has reported a dynamic list accepts sessions, so the failure is temporary.
      isOutdated ||= hasTimedOut || (config.isDynamic && !hasFailed);
      hasFailed = true;
      if (!hasTimedOut) rejections += 1;
    }
  }

  async function testInNewSession(target: ServerTarget): Promise<void> {
    await commitInNewSession(target, config);
    if (isQuiet && config.deniedBy === 'acl')
      keptSession ??= await openSession(target, MAX_TO_MIN_SESSION_RATIO * USUAL_MIN_SESSION_MS);
  }

  /** Resolves to the server's last transaction, or to null if the session has failed. */
  async function readInKeptSession(): Promise<string | null> {
    try {
      if (config.isDynamic) config = (await keptSession?.readConfig()) ?? config;
      else await keptSession?.ping();
    } catch (error) {
      if (toRequestError(error).reason === 'timeout') sessionTimeouts += 1;
      isOutdated = true;
      await closeKeptSession();
    }
    return keptSession?.getZxid() ?? null;
  }

  async function commitInKeptSession(zxid: string): Promise<string | null> {
    try {
      await keptSession?.commit();
    } catch (error) {
      if (toRequestError(error).reason === 'timeout') blockedZxid = zxid;
      isOutdated = true;
      await closeKeptSession();
    }
    return keptSession?.getZxid() ?? null;
  }

  function isNewSessionDue(): boolean {
    return isOutdated ? clock() - sessionAtMs >= SESSION_INTERVAL_MS.outdated : isRetryDue();
  }

  async function updateConfig(target: ServerTarget, zxid: string): Promise<void> {
    if (isReading || (keptSession === null && !isNewSessionDue())) return;
    isReading = true;
    await (isNewSessionDue() ? refreshConfig(target, zxid) : readInKeptSession());
    isReading = false;
  }

  function requestCommit(target: ServerTarget): Promise<boolean> {
    return commitInNewSession(target, config).then(
      () => true,
      () => false,
    );
  }

  /** The log's counters are read after each poll that shows new transactions, because a stop may depend on them. */
  async function checkData(target: ServerTarget, zxid: string): Promise<void> {
    if (isCheckingData) return;
    isCheckingData = true;
    // A quiet client sends the regular `mntr` in the place of a `srvr`.
    if (digests.isDue() && (!isQuiet || isResultPending(digests.getResult())))
      await digests.check(target, zxid, () => requestCommit(target));
    else if (isLogSuspect() || (!isQuiet && log !== null && zxid !== logZxid))
      await readMetrics(target);
    isCheckingData = false;
  }

  async function updateDetails(target: ServerTarget, zxid: string): Promise<void> {
    if (isOneShot) {
      await digests.read(target, zxid);
      const beforeSession = metrics;
      const opensSession = isNewSessionDue();
      await updateConfig(target, zxid);
      // With local sessions or required SASL, that session causes fewer than two transactions.
      if (repetitions === 0 && digests.isSuspect())
        await digests.test(target, () => requestCommit(target));
      // The session's transactions show whether the log of an idle server works.
      if (opensSession && log !== null && metrics === beforeSession) await readMetrics(target);
      return;
    }
    const updates = Promise.all([checkData(target, zxid), updateConfig(target, zxid)]);
    await Promise.race([updates, sleep(waitMs, null, { ref: false })]);
  }

  function createQuietRequests(target: ServerTarget): QuietRequests {
    return {
      hasSession: () => keptSession !== null,
      readZxid: readInKeptSession,
      commit: commitInKeptSession,
      async readOutstanding(zxid) {
        if (!digests.isDue()) return null;
        await digests.check(target, zxid, () => requestCommit(target));
        return metrics?.outstanding ?? null;
      },
    };
  }

  /** Resolves to null unless the server is steady, and its status is known without `srvr`. */
  async function queryQuietly(target: ServerTarget): Promise<ServerResponse | null> {
    if (quiet === null) return null;
    if (previous === null) return quiet.recallOutage();
    if (isOutdated || isReading || isCheckingData || isLogSuspect()) return null;
    const srvr = await quiet.estimate(createQuietRequests(target));
    if (srvr === null || readEpoch(srvr.zxid) !== readEpoch(previous.zxid)) return null;
    const status = convertSrvrToStatus(srvr);
    if (status.commits === null) return null;
    const { entries, ...commits } = status.commits;
    // The number of entries belongs to the position of the latest `srvr`, which only a session can confirm.
    const isConfirmed = keptSession !== null && srvr.zxid === previous.zxid;
    return { status: addDetails(isConfirmed ? status : { ...status, commits }, srvr), srvr };
  }

  function addDetails(status: ServerStatus, { zxid }: ServingSrvrResponse): ServerStatus {
    return {
      ...status,
      commits: status.commits && { ...status.commits, isBlocked: blockedZxid === zxid },
      members: config.members,
      ...(config.ports && { ports: config.ports }),
      ...(config.isDynamic && { isMemberListDynamic: true }),
      ...(heartbeatMs !== null && { heartbeatMs }),
      ...(log !== null && !isQuiet && { isLogWatched: true }),
      ...(log?.isStalled && { isVoteSuspended: true }),
      ...digests.getResult(),
    };
  }

  async function queryFully(target: ServerTarget): Promise<ServerResponse> {
    const { status, srvr } = await queryStatus(target);
    if (srvr?.kind !== 'serving' || status.commits === null) {
      previous = null;
      // During an election, the sidecar falls back to its configured members. Those have no
      // weights, so a weighted list stays in use.
      const isWeighted = config.members?.some(({ weight }) => weight !== undefined);
      const details = {
        ...(isWeighted && { members: config.members }),
        ...(heartbeatMs !== null && { heartbeatMs }),
      };
      return { status: { ...status, ...details }, srvr };
    }
    // The command `srst` resets the same counters as a restart.
    const hasRestarted = previous !== null && srvr.received < previous.received;
    if (previous === null || hasRestarted || readEpoch(previous.zxid) !== readEpoch(srvr.zxid))
      restartDataChecks();
    // Read the member list again in two cases:
    // 1. The server has just started to serve or has restarted, so the list may have changed.
    // 2. Requests are waiting, but nothing was committed. The read then tests for a stall,
    // because its session requires a commit.
    isOutdated ||=
      previous === null ||
      hasRestarted ||
      (previous.zxid === srvr.zxid && previous.outstanding > 0 && srvr.outstanding > 0);
    previous = srvr;
    await updateDetails(target, srvr.zxid);
    const isDigestOpen = isOneShot && digests.isSuspect() && repetitions < MAX_REPETITIONS;
    if (isDigestOpen) repetitions += 1;
    const isLogOpen = isOneShot && isLogSuspect() && !log?.isStalled && metrics?.log != null;
    return { status: addDetails(status, srvr), srvr, isProvisional: isDigestOpen || isLogOpen };
  }

  return {
    async query(target) {
      if (known !== null && !isSameServerTarget(known, target)) {
        isOutdated ||= rejections > 0;
        rejections = 0;
        quiet?.reset();
      }
      // The scan that shows the AdminServer's port can be later than the first request.
      if (known !== null && known.adminServer === undefined && target.adminServer !== undefined)
        restartDataChecks();
      known = target;
      const timeoutsBefore = sessionTimeouts;
      const estimate = await queryQuietly(target);
      if (estimate !== null) return estimate;
      const hasSessionTimedOut = sessionTimeouts > timeoutsBefore;
      const atMs = clock();
      const response = await queryFully(target);
      quiet?.record(response, atMs);
      // The session's timeout alone proves no hang, because a server also holds back requests while it is overloaded.
      return hasSessionTimedOut && response.status.state === 'unresponsive'
        ? { ...response, hasTimedOutTwice: true }
        : response;
    },
    // An idle follower only answers its leader, but it forwards the request for a new session.
    contactLeader() {
      const isTooSoon = clock() - contactedLeaderAtMs < SESSION_INTERVAL_MS.outdated;
      const refusesSessions = hasFailed && rejections > 0;
      if (known === null || previous === null || refusesSessions || isTooSoon) return;
      contactedLeaderAtMs = clock();
      void requestCommit(known);
    },
    testNewConnection: createConnectionLimitTest(),
    invalidate() {
      isOutdated ||= config.isDynamic && keptSession === null && !isReading;
      quiet?.reset();
    },
  };
}
