import { setTimeout as sleep } from 'node:timers/promises';
import type { ServingSrvrResponse } from '../../model/evidence.ts';
import type { ServerResponse, ServerStatusAdapter } from '../server/adapter.ts';
import { type ServerTarget, toRequestError } from '../server/connection.ts';
import { readMembershipZnode, type ZooKeeperMembershipConfig } from './config-node.ts';
import { convertSrvrToStatus, querySrvr } from './srvr.ts';

/**
 * The intervals between reads of ZooKeeper's member list. Reads are infrequent because each one
 * costs ZooKeeper two transactions.
 * - `static`: the list changes only with a restart.
 * - `dynamic`: the list can change at any time. New members can be unready until it is read.
 * - `outdated`: the cached list may already be out of date.
 */
const CONFIG_INTERVAL_MS = { static: 600_000, dynamic: 10_000, outdated: 5_000 };
/**
 * How long a status query waits for the member list. Reading the list opens a ZooKeeper session,
 * which needs a commit and can be slow. After this time the read continues in the background.
 */
const CONFIG_WAIT_MS = 300;

/**
 * Creates a status client that sends ZooKeeper's `srvr` command and does not read the member list.
 */
export function createSrvrAdapter(): ServerStatusAdapter {
  return { query: queryStatus };
}

async function queryStatus(target: ServerTarget): Promise<ServerResponse> {
  const srvr = await querySrvr(target);
  return { status: convertSrvrToStatus(srvr), srvr };
}

/**
 * Creates a status client that sends ZooKeeper's `srvr` command with every query, and reads the
 * member list from `/zookeeper/config` whenever it may have changed.
 */
export function createZooKeeperAdapter({
  clock,
  isOneShot,
}: {
  readonly clock: () => number;
  readonly isOneShot: boolean;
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

  async function refreshConfig(target: ServerTarget, zxid: string): Promise<void> {
    readAtMs = clock();
    isOutdated = false;
    try {
      config = await readMembershipZnode(target);
      blockedZxid = null;
    } catch (error) {
      const hasTimedOut = toRequestError(error).reason === 'timeout';
      blockedZxid = hasTimedOut ? zxid : null;
      isOutdated ||= hasTimedOut;
    }
  }

  function isConfigDue(): boolean {
    const regular = config.isDynamic ? 'dynamic' : 'static';
    return clock() - readAtMs >= CONFIG_INTERVAL_MS[isOutdated ? 'outdated' : regular];
  }

  return {
    async query(target) {
      const { status, srvr } = await queryStatus(target);
      if (srvr?.kind !== 'serving' || status.commits === null) {
        previous = null;
        // During an election, the sidecar falls back to its configured members. Those have no
        // weights, so a weighted list stays in use.
        const isWeighted = config.members?.some(({ weight }) => weight !== undefined);
        return { status: isWeighted ? { ...status, members: config.members } : status, srvr };
      }
      // Read the member list again in two cases:
      // 1. The server has just started to serve, so the list may have changed.
      // 2. Requests are waiting, but nothing was committed. The read then tests for a stall,
      // because opening its session requires a commit.
      isOutdated ||=
        previous === null ||
        (previous.zxid === srvr.zxid && previous.outstanding > 0 && srvr.outstanding > 0);
      previous = srvr;
      if (isConfigDue()) {
        const refresh = refreshConfig(target, srvr.zxid);
        await (isOneShot ? refresh : Promise.race([refresh, sleep(CONFIG_WAIT_MS)]));
      }
      const commits = { ...status.commits, isBlocked: blockedZxid === srvr.zxid };
      return { status: { ...status, commits, members: config.members }, srvr };
    },
    invalidate() {
      isOutdated ||= config.isDynamic;
    },
  };
}
