import { setTimeout as sleep } from 'node:timers/promises';
import { listStatusPorts, type Profile, type StatusQuery } from '../../model/profile.ts';
import { createServerStatus, isReadable } from '../../model/server-status.ts';
import { SERVER_REQUEST_LIMITS } from '../bounded.ts';
import type { HttpClientConfig } from '../client-connection.ts';
import type { ServerResponse, ServerStatusAdapter } from './adapter.ts';
import type { ServerTarget } from './connection.ts';
import { chooseLocalServerEndpoint, type Endpoint, type LocalListeners } from './hosts.ts';
import { addLoginFallback, markRejectedLogins } from './logins.ts';
import { addNewConnectionTest } from './new-connections.ts';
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
  return options.isOneShot ? adapter : addNewConnectionTest(adapter, options.clock);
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
      const { createSrvrAdapter, createZooKeeperAdapter } = await import('../zookeeper/adapter.ts');
      return query.protocol === 'zookeeper' && !options.srvrOnly
        ? createZooKeeperAdapter(options)
        : createSrvrAdapter();
    }
    case 'kafka':
      return (await import('../kafka/adapter.ts')).createKafkaAdapter(options);
    case 'cassandra':
      return addLoginFallback(
        (await import('../cassandra/adapter.ts')).createCassandraAdapter(clock),
        clock,
      );
    case 'redis-cluster':
      return (await import('../redis/cluster.ts')).createRedisClusterAdapter(options);
    case 'redis-sentinel':
      return (await import('../redis/sentinel.ts')).createSentinelAdapter(options);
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
  const dataServer = chooseLocalServerEndpoint(listDataServerPorts(profile), 0, local);
  return {
    ...chooseLocalServerEndpoint(preferred, ports[0] ?? 0, local),
    ...(dataServer.port !== 0 && { dataServer }),
    client,
    ...SERVER_REQUEST_LIMITS,
  };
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
  if (profile.status === undefined) {
    const reason = `the profile ${profile.name} does not define a status request`;
    return { status: createServerStatus('unknown', { reason }), srvr: null };
  }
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
