/**
 * Keeps the status of a steady server current with six commands a minute at most. ZooKeeper logs each
 * four-letter command, but not the requests of an open session.
 *
 * Between two commands, a session's replies show that the server is not hung, and whether it has committed
 * anything. Only a command shows whether requests are waiting, so a server that commits nothing gets one every
 * 10 s. If requests are waiting, a transaction in the session tests for a stall. Any doubt causes a `srvr` request.
 */
import type { ServingSrvrResponse } from '../../../common/model/evidence.ts';
import type { ServerResponse } from '../../shared/status/adapter.ts';

/** The intervals between commands. A stall is confirmed about 3 s after a command has shown waiting requests. */
const COMMAND_INTERVAL_MS = { idle: 10_000, committing: 20_000 };
/** A command that was sent late must not delay the next one by a whole poll. */
const TOLERANCE_MS = 500;
/** An election ends within seconds. A server that does not serve for longer may be configured that way. */
const RECOVERY_WINDOW_MS = 15_000;
/** Progress between two responses shows that the server is committing only if they are this close. */
const MAX_PROGRESS_AGE_MS = 3_000;

/** Requests that need no `srvr`. They never reject. */
export interface QuietRequests {
  hasSession(): boolean;
  /** Resolves to the server's last transaction, or to null if the session has failed. */
  readZxid(): Promise<string | null>;
  /** Requests a transaction in the session, and resolves like `readZxid`. */
  commit(zxid: string): Promise<string | null>;
  /** Sends `mntr` if it is due, and resolves to the number of waiting requests. Otherwise resolves to null. */
  readOutstanding(zxid: string): Promise<number | null>;
}

export function createQuietPolling(clock: () => number) {
  let latest: ServerResponse | null = null;
  let commandAtMs = Number.NEGATIVE_INFINITY;
  let changedAtMs = clock();
  /** The latest response of a serving server, with the position and the waiting requests that were seen since. */
  let estimate: ServingSrvrResponse | null = null;

  const isCommandDue = (activity: keyof typeof COMMAND_INTERVAL_MS): boolean =>
    clock() - commandAtMs >= COMMAND_INTERVAL_MS[activity] - TOLERANCE_MS;

  async function readPosition(before: ServingSrvrResponse, requests: QuietRequests) {
    if (!requests.hasSession()) return before.outstanding === 0 ? before.zxid : null;
    const zxid = await requests.readZxid();
    return zxid === before.zxid && before.outstanding > 0 ? await requests.commit(zxid) : zxid;
  }

  return {
    /** Records the response to a `srvr` request that was sent at `atMs`. */
    record(response: ServerResponse, atMs: number): void {
      const { status, srvr } = response;
      if (status.state !== latest?.status.state) changedAtMs = atMs;
      const serving = srvr?.kind === 'serving' && status.state === 'serving' ? srvr : null;
      const isCommitting =
        estimate !== null &&
        estimate.zxid !== serving?.zxid &&
        atMs - commandAtMs <= MAX_PROGRESS_AGE_MS;
      estimate = serving && isCommitting ? { ...serving, outstanding: 0 } : serving;
      latest = response;
      commandAtMs = atMs;
    },
    /** Returns the latest response if the server has not served for some time, and no command is due. */
    recallOutage(): ServerResponse | null {
      const isLasting = clock() - changedAtMs >= RECOVERY_WINDOW_MS;
      return latest?.status.state === 'not-serving' && isLasting && !isCommandDue('idle')
        ? latest
        : null;
    },
    /** Resolves to what `srvr` would show, with older statistics, or to null if that command must be sent. */
    async estimate(requests: QuietRequests): Promise<ServingSrvrResponse | null> {
      const before = estimate;
      const zxid = before && (await readPosition(before, requests));
      if (before === null || zxid === null) return null;
      let outstanding: number | null = 0;
      if (isCommandDue(zxid === before.zxid ? 'idle' : 'committing')) {
        const atMs = clock();
        outstanding = await requests.readOutstanding(zxid);
        if (outstanding !== null) commandAtMs = atMs;
      }
      // `reset` may have been called during the requests.
      if (outstanding === null || estimate === null) return null;
      estimate = { ...before, zxid, outstanding };
      return estimate;
    },
    /** Makes the next query send `srvr`, because the server's state may have changed. */
    reset(): void {
      latest = null;
      estimate = null;
    },
  };
}
