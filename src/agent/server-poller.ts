import type { ServerResponse } from '../collectors/server/adapter.ts';
import type { QueryResults } from '../model/evidence.ts';
import {
  recordServerStatus,
  type ServerEvidence,
  type ServerStatus,
} from '../model/server-status.ts';

const INTERVAL_MS = {
  /** Most elections end within seconds, and readiness should return right after. */
  recovering: 250,
  suspect: 1_000,
  healthy: 2_000,
  /** A missing password or a disabled endpoint needs an operator, and the server may log every attempt. */
  unavailable: 5_000,
};
/** How long after a change the server is expected to change again soon. */
const RECOVERY_WINDOW_MS = 15_000;

export interface ServerPollerDependencies {
  readonly clock: () => number;
  readonly schedule: (work: () => void, afterMs: number) => void;
  readonly query: () => Promise<ServerResponse>;
  readonly onResponse: (results: Pick<QueryResults, 'server' | 'srvr'>) => void;
  /** Receives unexpected errors, which are bugs in the probe. */
  readonly onFault: (error: unknown) => void;
}

export interface ServerPoller {
  /** Polls now, or right after the request in flight, and then continues at the regular interval. */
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
  let evidence: ServerEvidence | null = null;
  let changedAtMs = clock();
  let pollCount = 0;
  let isPolling = false;
  let isRefreshWanted = false;
  let isStopped = false;

  async function queryAndPublish(): Promise<number> {
    const { status, srvr } = await query();
    const atMs = clock();
    // The voters do not change because a server is down, so its last list stays valid.
    const members = status.members ?? evidence?.status.members ?? null;
    evidence = recordServerStatus(evidence, { ...status, members }, atMs);
    if (evidence.consecutive === 1) changedAtMs = atMs;
    onResponse({ server: evidence, srvr: srvr && { answer: srvr, atMs } });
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
        // A refresh in the meantime has scheduled its own successor.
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
