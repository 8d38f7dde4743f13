import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import type { ServerStatusAdapter } from '../../shared/status/adapter.ts';
import {
  type Connection,
  convertErrorToServerStatus,
  isSameServerTarget,
  openConnection,
  type ServerTarget,
  toRequestError,
} from '../../shared/status/connection.ts';
import {
  API_KEYS,
  API_VERSIONS_REQUEST,
  buildDescribeQuorumRequest,
  DESCRIBE_CLUSTER_REQUEST,
  encodeRequest,
  FEATURES_REQUEST,
  type KafkaRequest,
  parseResponse,
} from './protocol.ts';
import {
  convertErrorCodeToStatus,
  deriveControllerStatus,
  deriveStatusFromFeatures,
} from './status.ts';

interface KafkaAdapterOptions {
  readonly clock: () => number;
  readonly isOneShot: boolean;
}

interface Session {
  readonly connection: Connection;
  /** The highest version of each request that the server supports, by API key. */
  readonly versions: ReadonlyMap<number, number>;
  /** Whether the server has answered a request that a SASL listener accepts only after a login. */
  isAdmitted: boolean;
  /** Whether the latest DescribeCluster request on this connection succeeded. */
  canDescribeCluster: boolean;
}

/** Creates an adapter that queries a KRaft controller over one persistent connection. */
export function createKafkaAdapter({ clock, isOneShot }: KafkaAdapterOptions): ServerStatusAdapter {
  let session: Session | null = null;
  /** The target that last returned a status, which proves that it understands these requests. */
  let provenTarget: ServerTarget | null = null;
  let epoch: { readonly number: number; readonly sinceMs: number } | null = null;
  let correlationId = 0;

  function send<Response>(connection: Connection, request: KafkaRequest<Response>) {
    correlationId = (correlationId + 1) % 2 ** 31;
    return connection.request(encodeRequest(request, correlationId), (received) =>
      parseResponse(request, correlationId, received, connection.target.maxBytes),
    );
  }

  async function connect(target: ServerTarget): Promise<Session> {
    if (session?.connection.isOpen() && isSameServerTarget(session.connection.target, target))
      return session;
    session?.connection.close();
    session = null;
    const connection = openConnection(target);
    const versions = await send(connection, API_VERSIONS_REQUEST);
    session = { connection, versions, isAdmitted: false, canDescribeCluster: false };
    return session;
  }

  function measureEpochAgeMs(number: number): number {
    // A single query cannot wait for a voter's first fetch, so it does not assume that one follows.
    if (isOneShot) return Number.POSITIVE_INFINITY;
    if (epoch?.number !== number) epoch = { number, sinceMs: clock() };
    return clock() - epoch.sinceMs;
  }

  /**
   * Returns the status of a controller that would reject DescribeCluster, or null. Kafka logs an
   * error for each rejection but nothing for ApiVersions, so every poll can check for a recovery.
   */
  async function checkFeatures(current: Session): Promise<ServerStatus | null> {
    const highestVersion = current.versions.get(API_KEYS.apiVersions) ?? 0;
    if (current.canDescribeCluster || highestVersion < FEATURES_REQUEST.version) return null;
    return deriveStatusFromFeatures(await send(current.connection, FEATURES_REQUEST));
  }

  async function queryStatus(target: ServerTarget): Promise<ServerStatus> {
    const current = await connect(target);
    const { connection, versions } = current;
    const reason = explainUnsupportedServer(versions);
    if (reason !== null) return createServerStatus('unknown', { reason, isMismatched: true });
    const fromFeatures = await checkFeatures(current);
    if (fromFeatures !== null) return fromFeatures;
    const cluster = await send(connection, DESCRIBE_CLUSTER_REQUEST);
    current.isAdmitted = true;
    current.canDescribeCluster = cluster.errorCode === 0;
    if (cluster.errorCode !== 0)
      return convertErrorCodeToStatus('DescribeCluster', cluster.errorCode);
    const version = (versions.get(API_KEYS.describeQuorum) ?? 0) >= 2 ? 2 : 1;
    const quorum = await send(connection, buildDescribeQuorumRequest(version));
    provenTarget = target;
    return deriveControllerStatus(cluster, quorum, measureEpochAgeMs(quorum.epoch));
  }

  function convertFailureToStatus(error: unknown, target: ServerTarget): ServerStatus {
    if (provenTarget !== null && isSameServerTarget(provenTarget, target))
      return convertErrorToServerStatus(error);
    const { reason, message } = toRequestError(error);
    // Silence is no sign of a hang unless the server has answered the same requests before.
    if (reason === 'timeout') return createServerStatus('unknown', { reason: message });
    if (reason === 'reset' && session?.isAdmitted === false) {
      return createServerStatus('unauthorized', {
        reason: 'the listener appears to require SASL, which quorum-probe does not support',
      });
    }
    return convertErrorToServerStatus(error);
  }

  return {
    async query(target) {
      const status = await queryStatus(target).catch((error: unknown) =>
        convertFailureToStatus(error, target),
      );
      return { status, srvr: null };
    },
    close: () => session?.connection.close(),
  };
}

/**
 * Returns why the server must not be sent the status requests, or null if it supports them. Kafka
 * logs an error for a request that it does not support, and a broker forwards DescribeQuorum to the
 * leader, so the broker would look like the leader.
 */
function explainUnsupportedServer(versions: Session['versions']): string | null {
  if (versions.has(API_KEYS.produce)) return 'the port belongs to a broker, not to a controller';
  const isSupported = [API_KEYS.describeCluster, API_KEYS.describeQuorum].every(
    (apiKey) => (versions.get(apiKey) ?? 0) >= 1,
  );
  return isSupported ? null : 'a controller reports its status only in Kafka 3.7 and later';
}
