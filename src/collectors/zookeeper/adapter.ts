import { setTimeout as sleep } from 'node:timers/promises';
import type { ServingSrvrResponse } from '../../model/evidence.ts';
import type { ServerResponse, ServerStatusAdapter } from '../server/adapter.ts';
import { type ServerTarget, toRequestError } from '../server/connection.ts';
import { readMembershipZnode, type ZooKeeperMembershipConfig } from './config-node.ts';
import { convertSrvrToStatus, querySrvr } from './srvr.ts';

/**
 * How often ZooKeeper's member list is read: with a static configuration, with dynamic
 * reconfiguration, and if the list may be outdated. Reads are infrequent because each one opens and
 * closes a session, which ZooKeeper must commit as two transactions. After a reconfiguration, added
 * members can be unready until the other sidecars have read the new list.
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
   * The server's last transaction ID (zxid) when reading the member list timed out, or null if the
   * latest read did not time out.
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
        return { status, srvr };
      }
      // The member list is read again in two cases. A server that has just started to serve may
      // have a new list. And if requests are waiting while the transaction ID (zxid) stays the
      // same, the read tests for a stall: opening a session needs a commit, which succeeds under
      // read-only load but times out on a stalled server.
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
