import { setTimeout as sleep } from 'node:timers/promises';
import { SERVER_REQUEST_LIMITS } from '../../../common/io/bounded.ts';
import type { HttpClientConfig } from '../../../common/io/client-connection.ts';
import {
  isTlsPort,
  listStatusPorts,
  type Profile,
  type StatusQuery,
} from '../../../common/model/profile.ts';
import { createServerStatus, isReadable } from '../../../common/model/server-status.ts';
import type {
  ServerResponse,
  ServerStatusAdapter,
} from '../../../systems/shared/status/adapter.ts';
import type { ServerTarget } from '../../../systems/shared/status/connection.ts';
import {
  chooseLocalServerEndpoint,
  type Endpoint,
  findAdminServer,
  type LocalListeners,
} from '../../../systems/shared/status/hosts.ts';
import { addLoginFallback, markRejectedLogins } from '../../../systems/shared/status/logins.ts';
import { addNewConnectionTest } from '../../../systems/shared/status/new-connections.ts';
import { limitRejectedQueries } from '../../../systems/shared/status/rejections.ts';
import { listDataServerPorts } from './stop-requirements.ts';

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
  /** True if a server that logs each status request is asked less often, at the price of a slower detection. */
  readonly isQuiet?: boolean;
}

/**
 * Creates the client for the monitored server's status protocol. The module is imported on demand,
 * so that the sidecar does not load code for other protocols.
 */
export async function loadStatusAdapter(
  query: StatusQuery,
  options: StatusAdapterOptions,
): Promise<ServerStatusAdapter> {
  const adapter = markRejectedLogins(await loadProtocolAdapter(query, options));
  if (options.isOneShot) return adapter;
  const tested = addNewConnectionTest(adapter, options.clock);
  // The clients of Redis have their own limits.
  return query.protocol.startsWith('redis-') ? tested : limitRejectedQueries(tested, options.clock);
}

async function loadProtocolAdapter(
  query: StatusQuery,
  options: StatusAdapterOptions,
): Promise<ServerStatusAdapter> {
  const { clock } = options;
  switch (query.protocol) {
    case 'http':
      return addLoginFallback((await import('./http.ts')).createHttpAdapter(query, clock), clock);
    case 'zookeeper':
    case 'clickhouse-keeper': {
      const { createSrvrAdapter, createZooKeeperAdapter } = await import(
        '../../../systems/zookeeper/status/adapter.ts'
      );
      return query.protocol === 'zookeeper' && !options.srvrOnly
        ? createZooKeeperAdapter(options)
        : createSrvrAdapter();
    }
    case 'kafka':
      return (await import('../../../systems/kafka-kraft/status/adapter.ts')).createKafkaAdapter(
        options,
      );
    case 'cassandra':
      return addLoginFallback(
        (await import('../../../systems/cassandra/status/adapter.ts')).createCassandraAdapter(
          clock,
        ),
        clock,
      );
    case 'redis-cluster':
      return (
        await import('../../../systems/redis-cluster/status/adapter.ts')
      ).createRedisClusterAdapter(options);
    case 'redis-sentinel':
      return (
        await import('../../../systems/redis-sentinel/status/adapter.ts')
      ).createSentinelAdapter(options);
  }
}

/**
 * Chooses the address and port for status requests to the server in this pod, or explains why no request may be
 * sent. A TLS client searches the profile's ports in reverse order, because profiles list the TLS port last.
 * `needsListener` is for a request that the user has not asked for, which goes only to a port that is known to be open.
 */
export function buildLocalServerTarget(
  profile: Profile,
  portOverride: number | null,
  client: HttpClientConfig | undefined,
  local: LocalListeners,
  { needsListener = false } = {},
): ServerTarget | ServerResponse {
  const ports = portOverride === null ? listStatusPorts(profile) : [portOverride];
  const isUsable = (port: number): boolean =>
    client?.tls != null || port === portOverride || !isTlsPort(profile, port);
  const preferred = client?.tls == null ? ports : ports.toReversed();
  const endpoint = chooseLocalServerEndpoint(
    [...preferred.filter(isUsable), ...preferred],
    ports.find(isUsable) ?? ports[0] ?? 0,
    local,
  );
  if (!isUsable(endpoint.port))
    return createUnaskedResponse(
      `port ${endpoint.port} expects TLS, but --server-client-config has no TLS settings (if the port uses plain text, name it in --server-status-port)`,
    );
  const dataServer = chooseLocalServerEndpoint(listDataServerPorts(profile), 0, local);
  // A data server is asked even if the server beside it has failed.
  if (needsListener && endpoint.listenerId === undefined && dataServer.port === 0)
    return createUnaskedResponse(`the server does not listen on port ${endpoint.port}`);
  const adminServer = findAdminServer(profile, local);
  return {
    ...endpoint,
    ...(dataServer.port !== 0 && { dataServer }),
    ...(adminServer && { adminServer }),
    client,
    ...SERVER_REQUEST_LIMITS,
  };
}

function createUnaskedResponse(reason: string): ServerResponse {
  return { status: createServerStatus('unknown', { reason }), srvr: null };
}

export interface Timers {
  readonly clock: () => number;
  readonly delay: (ms: number) => Promise<unknown>;
}

const REAL_TIMERS: Timers = { clock: () => performance.now(), delay: (ms) => sleep(ms) };
/** A provisional status is requested again at this interval, and at most this often. */
const REPETITIONS = { intervalMs: 1_100, maxCount: 30 };

/** Queries a server until its status and member list are complete, and closes the connection. */
export async function queryServerOnce(
  profile: Profile,
  target: Endpoint & Partial<ServerTarget>,
  { srvrOnly = false, timers: { clock, delay } = REAL_TIMERS } = {},
): Promise<ServerResponse> {
  if (profile.status === undefined)
    return createUnaskedResponse(`the profile ${profile.name} does not define a status request`);
  const adapter = await loadStatusAdapter(profile.status, { clock, srvrOnly, isOneShot: true });
  const fullTarget = { ...SERVER_REQUEST_LIMITS, ...target };
  try {
    let response = await adapter.query(fullTarget);
    for (let count = 0; response.isProvisional && count < REPETITIONS.maxCount; count += 1) {
      await delay(REPETITIONS.intervalMs);
      const hadAnswered = isReadable(response.status);
      response = { ...(await adapter.query(fullTarget)), hadAnswered };
    }
    return response;
  } finally {
    adapter.close?.();
  }
}
