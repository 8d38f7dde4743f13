import type { QueryResults } from '../../common/model/evidence.ts';
import {
  recordServerStatus,
  type ServerStatus,
  type TrackedServerStatus,
} from '../../common/model/server-status.ts';
import type { ServerResponse } from '../../systems/shared/status/adapter.ts';

const INTERVAL_MS = {
  /**
   * The polling interval shortly after the local server has stopped serving. It is short because
   * most leader elections end within seconds, and the pod should become ready right afterwards.
   */
  recovering: 250,
  suspect: 1_000,
  healthy: 2_000,
  /**
   * The polling interval if the status cannot be queried, for example because a password is missing
   * or the endpoint is disabled. The adapter repeats a rejected request even less often
   * (`rejections.ts`).
   */
  unavailable: 5_000,
};
/**
 * For this long after its status has changed, a local server that is not serving is polled more
 * often, because it is likely to recover soon.
 */
const RECOVERY_WINDOW_MS = 15_000;

export interface ServerPollerDependencies {
  readonly clock: () => number;
  readonly schedule: (work: () => void, afterMs: number) => void;
  readonly query: () => Promise<ServerResponse>;
  readonly onResponse: (results: Pick<QueryResults, 'server' | 'srvr'>) => void;
  /** Called if a poll throws an unexpected error, which indicates a bug in quorum-probe. */
  readonly onFault: (error: unknown) => void;
}

interface ServerPoller {
  /**
   * Queries the local server's status now, or as soon as the current request has finished. Polling
   * then continues at the regular interval.
   */
  refresh(): void;
  stop(): void;
}

/** Polls the local server's status, with at most one request in flight. */
export function createServerPoller({
  clock,
  schedule,
  query,
  onResponse,
  onFault,
}: ServerPollerDependencies): ServerPoller {
  let evidence: TrackedServerStatus | null = null;
  let changedAtMs = clock();
  let pollCount = 0;
  let isPolling = false;
  let isRefreshWanted = false;
  let isStopped = false;

  async function queryAndPublish(): Promise<number> {
    const { status, srvr, hasTimedOutTwice } = await query();
    const atMs = clock();
    // If the response has no member list, keep the previous list, because an outage of the local
    // server does not change the membership.
    const members = status.members ?? evidence?.status.members ?? null;
    for (let requests = hasTimedOutTwice ? 2 : 1; requests > 0; requests -= 1) {
      evidence = recordServerStatus(evidence, { ...status, members }, atMs);
      if (evidence.consecutive === 1) changedAtMs = atMs;
      onResponse({ server: evidence, srvr: srvr && { answer: srvr, atMs } });
    }
    return chooseInterval(status, atMs - changedAtMs < RECOVERY_WINDOW_MS);
  }

  async function poll(): Promise<void> {
    if (isStopped || isPolling) return;
    isPolling = true;
    isRefreshWanted = false;
    const current = ++pollCount;
    const intervalMs = await queryAndPublish().catch((error: unknown) => {
      onFault(error);
      return INTERVAL_MS.unavailable;
    });
    isPolling = false;
    schedule(
      () => {
        // Skip this poll if `refresh` has started a newer one, because that poll sets its own
        // timer.
        if (current === pollCount) void poll();
      },
      isRefreshWanted ? 0 : intervalMs,
    );
  }

  return {
    refresh() {
      changedAtMs = clock();
      isRefreshWanted = true;
      void poll();
    },
    stop() {
      isStopped = true;
    },
  };
}

function chooseInterval({ state, commits }: ServerStatus, hasChangedRecently: boolean): number {
  switch (state) {
    case 'serving':
      return (commits?.pending ?? 0) > 0 ? INTERVAL_MS.suspect : INTERVAL_MS.healthy;
    case 'not-serving':
    case 'unresponsive':
      return hasChangedRecently ? INTERVAL_MS.recovering : INTERVAL_MS.suspect;
    case 'unknown':
      return hasChangedRecently ? INTERVAL_MS.suspect : INTERVAL_MS.unavailable;
    case 'unauthorized':
      return INTERVAL_MS.unavailable;
  }
}
