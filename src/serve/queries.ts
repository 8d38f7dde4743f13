// The functions in this file load the clients that query the local server, the Envoy proxy and the
// other members' sidecars. Each returns null unless `--ask` enables that query. Large clients
// are imported dynamically, so that they take no memory if they are unused.

import { addServerLogin } from '../agent/config/server-login.ts';
import { isServerStatusQueryEnabled, type ServeCommandSettings } from '../agent/config/settings.ts';
import type * as Peers from '../agent/evidence/peers/peers.ts';
import { probePort } from '../agent/evidence/port-test.ts';
import { createUnacceptedRequestLimiter } from '../agent/evidence/server/unaccepted.ts';
import type { EnvoyQueries } from '../agent/loop/mesh/envoy-poller.ts';
import {
  createElectionPortCheck,
  type ElectionCheckDependencies,
  type ElectionPortCheck,
} from '../agent/loop/peers/election-check.ts';
import type { HttpClientConfig } from '../common/io/client-connection.ts';
import { getTestedPort } from '../common/model/test-connection.ts';
import { memoizeLast } from '../common/util/pure/collections.ts';
import type { ServerResponse } from '../systems/shared/status/adapter.ts';
import type { LocalListeners } from '../systems/shared/status/hosts.ts';

/**
 * Called with the error message if a file with client TLS settings and credentials has changed but
 * cannot be reloaded.
 */
type ReloadErrorHandler = (reason: string) => void;

interface ServerStatusClient {
  /** `countQueued` returns the number of connections that are waiting to be accepted on a port. */
  query(local: LocalListeners, countQueued: (port: number) => number): Promise<ServerResponse>;
  /**
   * Makes the next query fetch the member list from the local server again. It is called when the
   * membership may have changed.
   */
  invalidate(): void;
  /** Makes the local server send data to its leader, if its protocol allows that. */
  contactLeader(): void;
}

export async function loadServerStatusClient(
  command: ServeCommandSettings,
  clock: () => number,
  onError: ReloadErrorHandler,
): Promise<ServerStatusClient | null> {
  const { profile, isStatusOptional = false } = command.evaluation;
  if (profile.status === undefined || !isServerStatusQueryEnabled(command)) return null;
  const { buildLocalServerTarget, loadStatusAdapter } = await import(
    '../agent/evidence/server/query.ts'
  );
  const { ask, serverStatusPort } = command;
  const adapter = await loadStatusAdapter(profile.status, {
    clock,
    srvrOnly: !ask.includes('server'),
    isOneShot: false,
    // A sidecar that asks its peers decides on stops, which need the latest status.
    isQuiet: isStatusOptional && !ask.includes('srvr') && !ask.includes('peers'),
  });
  const getClient = await openClientConfig(command.serverClientConfig, onError);
  const limitUnaccepted = createUnacceptedRequestLimiter();
  // The adapters recognize a changed login by the identity of this object.
  const addLogin = memoizeLast((client: HttpClientConfig | undefined) =>
    addServerLogin(command, client),
  );
  return {
    async query(local, countQueued) {
      const client = addLogin(await getClient());
      const target = buildLocalServerTarget(profile, serverStatusPort, client, local, {
        needsListener: isStatusOptional && serverStatusPort === null,
      });
      if ('status' in target) return target;
      return await limitUnaccepted(countQueued(target.port), () => adapter.query(target));
    },
    invalidate: () => adapter.invalidate?.(),
    contactLeader: () => adapter.contactLeader?.(),
  };
}

export async function createPeerSidecarClient(
  { ask, peerClientConfig }: ServeCommandSettings,
  onError: ReloadErrorHandler,
): Promise<typeof Peers.queryPeers | null> {
  if (!ask.includes('peers')) return null;
  const queryPeers = (
    await import('../agent/evidence/peers/peer-pool.ts')
  ).createPeerConnectionPool();
  const getClient = await openClientConfig(peerClientConfig, onError);
  return async (targets, limits) => queryPeers(targets, limits, await getClient());
}

export function createElectionPortClient(
  { ask, evaluation: { profile } }: ServeCommandSettings,
  dependencies: Omit<ElectionCheckDependencies, 'probePort'>,
): ElectionPortCheck | null {
  const port = getTestedPort(profile);
  if (port === null || !ask.includes('peers')) return null;
  return createElectionPortCheck({
    ...dependencies,
    probePort: createPortTester(port),
  });
}

export function createPortTester(port: number): ElectionCheckDependencies['probePort'] {
  return (address, holdMs) => probePort(address, port, { awaitsServer: true, holdMs });
}

/** The client's modules are loaded by its first request, because many pods have no proxy. */
export function createEnvoyAdminClient({ ask }: ServeCommandSettings): EnvoyQueries | null {
  if (!ask.includes('envoy')) return null;
  const load = () => import('../agent/evidence/mesh/admin.ts');
  return {
    all: async (query) => (await load()).queryEnvoy(query),
    failures: async (query) => (await load()).queryConnectFailures(query),
  };
}

/**
 * Loads a file with client TLS settings and credentials. Returns a getter that reloads these
 * settings if they have changed on disk.
 */
async function openClientConfig(
  path: string | null,
  onError: ReloadErrorHandler,
): Promise<() => Promise<HttpClientConfig | undefined>> {
  if (path === null) return () => Promise.resolve(undefined);
  const { watchClientConfig } = await import('../agent/evidence/peers/peer-client.ts');
  const config = await watchClientConfig(path, onError);
  return async () => {
    await config.poll();
    return config.value();
  };
}
