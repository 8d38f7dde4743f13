import { setTimeout as sleep } from 'node:timers/promises';
import type { ServingSrvrResponse } from '../../model/evidence.ts';
import type { ServerResponse, ServerStatusAdapter } from '../server/adapter.ts';
import { type ServerTarget, toRequestError } from '../server/connection.ts';
import {
  openSession,
  type ZooKeeperMembershipConfig,
  type ZooKeeperSession,
} from './config-node.ts';
import { testConnectionLimit } from './connection-limit.ts';
import { createDigestChecker } from './digest.ts';
import { convertSrvrToStatus, querySrvr } from './srvr.ts';

/**
 * The minimum intervals between new sessions, each of which costs ZooKeeper two transactions. No
 * session is opened while the member list is known and up to date.
 * - `outdated`: the cached list may already be out of date.
 * - `failed`: the last session or its read failed, or an ACL denied the read.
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
/** How often a single query is repeated if only the writes of clients can confirm a digest mismatch. */
const MAX_REPETITIONS = 2;

/**
 * Creates a status client that sends ZooKeeper's `srvr` command and does not read the member list.
 */
export function createSrvrAdapter(): ServerStatusAdapter {
  return { query: queryStatus, testNewConnection: testConnectionLimit };
}

async function queryStatus(target: ServerTarget): Promise<ServerResponse> {
  const srvr = await querySrvr(target);
  return { status: convertSrvrToStatus(srvr), srvr };
}

/** Returns the upper 32 bits of a zxid, which change with the leader. */
function readEpoch(zxid: string): bigint {
  return BigInt(zxid) >> 32n;
}

/** Requests a transaction in a new session, and resolves to whether the server has answered. */
async function commitInNewSession(target: ServerTarget): Promise<boolean> {
  try {
    const session = await openSession(target, USUAL_MIN_SESSION_MS);
    await session.commit().finally(session.close);
    return true;
  } catch {
    return false;
  }
}

/**
 * Creates a status client that sends ZooKeeper's `srvr` command with every query, and reads the
 * member list from `/zookeeper/config` whenever it may have changed. It also checks the data's digest
 * if the server allows `mntr`.
 */
export function createZooKeeperAdapter({
  clock,
  isOneShot,
  waitMs = CONFIG_WAIT_MS,
}: {
  readonly clock: () => number;
  readonly isOneShot: boolean;
  readonly waitMs?: number;
}): ServerStatusAdapter {
  let config: ZooKeeperMembershipConfig = { members: null, isDynamic: false };
  let readAtMs = Number.NEGATIVE_INFINITY;
  let isOutdated = true;
  let previous: ServingSrvrResponse | null = null;
  /**
   * ZooKeeper's transaction ID (zxid) at the time of a suspected stall. It is set if the latest
   * request for the member list timed out, and is null otherwise.
   */
  let blockedZxid: string | null = null;
  let hasFailed = false;
  let heartbeatMs: number | null = null;
  /**
   * With dynamic reconfiguration the list can change at any time. One session therefore stays open,
   * because a read in an existing session is not a transaction.
   */
  let keptSession: ZooKeeperSession | null = null;
  let isReading = false;
  let repetitions = 0;
  let digests = createDigestChecker(clock);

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
      if (!isOneShot && isOpen && shortest.isAtZxid(zxid)) await shortest.commit();
    } finally {
      await shortest.close();
    }
    if (isOneShot) await digests.readAfterTransaction(target);
    const hasLongTick = shortest.timeoutMs > USUAL_MIN_SESSION_MS;
    if (!hasLongTick) heartbeatMs = null;
    if (isOneShot || !(config.isDynamic || hasLongTick)) return;
    // The limits reveal the tick only if both have their defaults. The server grants exactly the
    // expected maximum in response to a longer request only in that case.
    const expectedMaxMs = MAX_TO_MIN_SESSION_RATIO * Math.min(shortest.timeoutMs, 600_000);
    keptSession = await openSession(target, expectedMaxMs + 1);
    heartbeatMs =
      hasLongTick && keptSession.timeoutMs === expectedMaxMs
        ? Math.floor(shortest.timeoutMs / HEARTBEATS_PER_MIN_SESSION)
        : null;
    if (!config.isDynamic) await closeKeptSession();
  }

  async function refreshConfig(target: ServerTarget, zxid: string): Promise<void> {
    readAtMs = clock();
    isOutdated = false;
    try {
      await readInNewSession(target, zxid);
      blockedZxid = null;
      hasFailed = false;
    } catch (error) {
      const hasTimedOut = toRequestError(error).reason === 'timeout';
      blockedZxid = hasTimedOut ? zxid : null;
      // A server that has reported a dynamic list accepts sessions, so the failure is temporary.
      isOutdated ||= hasTimedOut || (config.isDynamic && !hasFailed);
      hasFailed = true;
    }
  }

  async function readInKeptSession(): Promise<void> {
    try {
      config = (await keptSession?.readConfig()) ?? config;
    } catch {
      isOutdated = true;
      await closeKeptSession();
    }
  }

  function isNewSessionDue(): boolean {
    if (!isOutdated && !hasFailed && config.deniedBy !== 'acl') return false;
    return clock() - readAtMs >= SESSION_INTERVAL_MS[isOutdated ? 'outdated' : 'failed'];
  }

  async function updateConfig(target: ServerTarget, zxid: string): Promise<void> {
    if (isReading || (keptSession === null && !isNewSessionDue())) return;
    isReading = true;
    await (isNewSessionDue() ? refreshConfig(target, zxid) : readInKeptSession());
    isReading = false;
  }

  async function updateDetails(target: ServerTarget, zxid: string): Promise<void> {
    const commit = () => commitInNewSession(target);
    if (isOneShot) {
      await digests.read(target, zxid);
      await updateConfig(target, zxid);
      // With local sessions or required SASL, that session causes fewer than two transactions.
      if (repetitions === 0 && digests.isSuspect()) await digests.test(target, commit);
      return;
    }
    const updates = Promise.all([digests.check(target, zxid, commit), updateConfig(target, zxid)]);
    await Promise.race([updates, sleep(waitMs, null, { ref: false })]);
  }

  return {
    async query(target) {
      const { status, srvr } = await queryStatus(target);
      if (srvr?.kind !== 'serving' || status.commits === null) {
        previous = null;
        // During an election, the sidecar falls back to its configured members. Those have no
        // weights, so a weighted list stays in use.
        const isWeighted = config.members?.some(({ weight }) => weight !== undefined);
        const known = {
          ...(isWeighted && { members: config.members }),
          ...(heartbeatMs !== null && { heartbeatMs }),
        };
        return { status: { ...status, ...known }, srvr };
      }
      // The command `srst` resets the same counters as a restart.
      const hasRestarted = previous !== null && srvr.received < previous.received;
      if (previous === null || hasRestarted || readEpoch(previous.zxid) !== readEpoch(srvr.zxid))
        digests = createDigestChecker(clock);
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
      const commits = { ...status.commits, isBlocked: blockedZxid === srvr.zxid };
      const known = {
        members: config.members,
        ...(config.isDynamic && { isMemberListDynamic: true }),
        ...(heartbeatMs !== null && { heartbeatMs }),
        ...digests.getResult(),
      };
      const isProvisional = isOneShot && digests.isSuspect() && repetitions < MAX_REPETITIONS;
      if (isProvisional) repetitions += 1;
      return { status: { ...status, commits, ...known }, srvr, isProvisional };
    },
    testNewConnection: testConnectionLimit,
    invalidate() {
      isOutdated ||= config.isDynamic && keptSession === null && !isReading;
    },
  };
}
