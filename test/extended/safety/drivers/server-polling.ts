/** Runs the real server poller and status adapters of one sidecar against its simulated server. */

import { loadStatusAdapter, queryServerOnce } from '../../../../src/agent/evidence/server/query.ts';
import { createServerPoller } from '../../../../src/agent/loop/server-poller.ts';
import { SERVER_REQUEST_LIMITS } from '../../../../src/common/io/bounded.ts';
import type { QueryResults } from '../../../../src/common/model/evidence.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type {
  ServerResponse,
  ServerStatusAdapter,
} from '../../../../src/systems/shared/status/adapter.ts';
import type { SidecarEnvironment } from '../product.ts';
import { createCache } from './cache.ts';
import { listenInMemory } from './network.ts';

const HOST = '127.0.0.1';
/**
 * The adapters of these protocols compare readings or cause transactions, so each sidecar keeps its
 * own. The results of the other adapters depend only on the server's replies, and are cached.
 */
const STATEFUL_PROTOCOLS = ['zookeeper', 'clickhouse-keeper', 'cassandra'];

const cacheServerResponse = createCache<Promise<ServerResponse>>();

/** Returns a function that lets the real server poller run if it is due or the sockets changed. */
export function createServerPolling(
  profile: Profile,
  environment: SidecarEnvironment,
  onResults: (results: Pick<QueryResults, 'server' | 'srvr'>) => void,
): (haveSocketsChanged: boolean) => Promise<void> {
  const { readClockMs: clock } = environment;
  let next: { readonly atMs: number; readonly work: () => void } | null = null;
  let finish = { resolve: (): void => {}, reject: (_: unknown): void => {} };
  const poller = createServerPoller({
    clock,
    query: createStatusQuery(profile, environment),
    onResponse: onResults,
    onFault: (error) => finish.reject(error),
    schedule(work, afterMs) {
      next = { atMs: clock() + afterMs, work };
      finish.resolve();
    },
  });
  return (haveSocketsChanged) =>
    new Promise((resolve, reject) => {
      finish = { resolve, reject };
      if (next === null || haveSocketsChanged) poller.refresh();
      else if (clock() >= next.atMs) next.work();
      else resolve();
    });
}

function createStatusQuery(
  profile: Profile,
  { readClockMs: clock, describeServer }: SidecarEnvironment,
): () => Promise<ServerResponse> {
  const { status } = profile;
  let adapter: ServerStatusAdapter | undefined;
  return async () => {
    const { port, close } = listenInMemory(describeServer);
    try {
      if (status === undefined || !STATEFUL_PROTOCOLS.includes(status.protocol)) {
        const key = profile.name + JSON.stringify(describeServer());
        return await cacheServerResponse(key, () => queryServerOnce(profile, { host: HOST, port }));
      }
      adapter ??= await loadStatusAdapter(status, { clock, srvrOnly: false, isOneShot: false });
      return await adapter.query({ ...SERVER_REQUEST_LIMITS, host: HOST, port });
    } finally {
      close();
    }
  };
}
