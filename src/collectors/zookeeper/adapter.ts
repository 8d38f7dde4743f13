import { setTimeout as sleep } from 'node:timers/promises';
import type { ServingResponse } from '../../model/evidence.ts';
import type { ServerResponse, StatusAdapter } from '../server/adapter.ts';
import { type ServerTarget, toRequestError } from '../server/connection.ts';
import { readConfigNode, type ServerConfig } from './config-node.ts';
import { convertSrvrToStatus, querySrvr } from './srvr.ts';

/** How often the member list is read. Each read opens and closes a session, which costs the ensemble two transactions. */
const CONFIG_INTERVAL_MS = { static: 600_000, dynamic: 30_000, outdated: 5_000 };
/** A session waits for a commit, so a slow one continues in the background instead of delaying the status. */
const CONFIG_WAIT_MS = 300;

/** Creates an adapter that sends only `srvr`. */
export function createSrvrAdapter(): StatusAdapter {
  return { query: queryStatus };
}

async function queryStatus(target: ServerTarget): Promise<ServerResponse> {
  const srvr = await querySrvr(target);
  return { status: convertSrvrToStatus(srvr), srvr };
}

/** Creates an adapter that sends `srvr` with every query and reads the member list when it may have changed. */
export function createZooKeeperAdapter({
  clock,
  isOneShot,
}: {
  readonly clock: () => number;
  readonly isOneShot: boolean;
}): StatusAdapter {
  let config: ServerConfig = { members: null, isDynamic: false };
  let readAtMs = Number.NEGATIVE_INFINITY;
  let isOutdated = true;
  let previous: ServingResponse | null = null;
  /** The zxid at which the last session timed out, or null if it did not. */
  let blockedZxid: string | null = null;

  async function refreshConfig(target: ServerTarget, zxid: string): Promise<void> {
    readAtMs = clock();
    isOutdated = false;
    try {
      config = await readConfigNode(target);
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
      // A server that has just started to serve may have a new list. If requests wait at an unchanged zxid, the
      // session distinguishes a stall from read-only load, because only a working server commits it.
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
