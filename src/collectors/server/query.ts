import { listStatusPorts, type Profile, type StatusQuery } from '../../model/profile.ts';
import { createServerStatus } from '../../model/server-status.ts';
import { SERVER_REQUEST_LIMITS } from '../bounded.ts';
import type { HttpClientConfig } from '../client-connection.ts';
import type { ServerResponse, ServerStatusAdapter } from './adapter.ts';
import type { ServerTarget } from './connection.ts';
import { chooseLocalServerEndpoint, type Endpoint, type LocalListeners } from './hosts.ts';

interface StatusAdapterOptions {
  readonly clock: () => number;
  /**
   * If true, only the `srvr` status command is sent, and no client session is opened to read the
   * member list. It is set by `--ask srvr`.
   */
  readonly srvrOnly: boolean;
  /**
   * True if the server is queried only once. The query then waits for the server's member list
   * instead of loading the list in the background.
   */
  readonly isOneShot: boolean;
}

/**
 * Creates the client for the monitored server's status protocol. The module is imported on demand,
 * so that the sidecar does not load code for other protocols.
 */
export async function loadStatusAdapter(
  query: StatusQuery,
  options: StatusAdapterOptions,
): Promise<ServerStatusAdapter> {
  switch (query.protocol) {
    case 'http':
      return (await import('./http.ts')).createHttpAdapter(query, options.clock);
    case 'zookeeper':
    case 'clickhouse-keeper': {
      const { createSrvrAdapter, createZooKeeperAdapter } = await import('../zookeeper/adapter.ts');
      return query.protocol === 'zookeeper' && !options.srvrOnly
        ? createZooKeeperAdapter(options)
        : createSrvrAdapter();
    }
    case 'kafka':
      return (await import('../kafka/adapter.ts')).createKafkaAdapter(options);
    case 'redis-cluster':
      return (await import('../redis/cluster.ts')).createRedisClusterAdapter();
    case 'redis-sentinel':
      return (await import('../redis/sentinel.ts')).createSentinelAdapter();
  }
}

/**
 * Chooses the address and port for status requests to the server in this pod. A TLS client searches
 * the profile's ports in reverse order, because profiles list the TLS port last.
 */
export function buildLocalServerTarget(
  profile: Profile,
  portOverride: number | null,
  client: HttpClientConfig | undefined,
  local: LocalListeners,
): ServerTarget {
  const ports = portOverride === null ? listStatusPorts(profile) : [portOverride];
  const preferred = client?.tls == null ? ports : ports.toReversed();
  return {
    ...chooseLocalServerEndpoint(preferred, ports[0] ?? 0, local),
    client,
    ...SERVER_REQUEST_LIMITS,
  };
}

/** Queries a server's status and member list once, and closes the connection. */
export async function queryServerOnce(
  profile: Profile,
  target: Endpoint & Partial<ServerTarget>,
  { srvrOnly = false } = {},
): Promise<ServerResponse> {
  if (profile.status === undefined) {
    const reason = `the profile ${profile.name} does not define a status request`;
    return { status: createServerStatus('unknown', { reason }), srvr: null };
  }
  const adapter = await loadStatusAdapter(profile.status, {
    clock: () => performance.now(),
    srvrOnly,
    isOneShot: true,
  });
  try {
    return await adapter.query({ ...SERVER_REQUEST_LIMITS, ...target });
  } finally {
    adapter.close?.();
  }
}
