import { PROXY_REQUEST_LIMITS } from '../../../common/io/bounded.ts';
import type {
  EnvoyAdminRequestName,
  EnvoyConnectFailureCount,
  EnvoyResponse,
  QueryableMember,
  TimestampedResponse,
} from '../../../common/model/evidence.ts';
import type { Address } from '../../../common/model/socket.ts';
import type { queryConnectFailures, queryEnvoy } from '../../evidence/mesh/admin.ts';

/**
 * How often Envoy's configuration is read. Envoy closes connections 45 s after some configuration
 * changes, so the interval must be short enough to notice a change before then.
 */
const CONFIG_INTERVAL_MS = 15_000;
/**
 * The limits for polling Envoy's connection failure counts. The interval is short because Envoy
 * discards the counts after about 5 s. The size is limited because older Envoy versions return
 * statistics for the whole mesh.
 */
const FAILURE_POLL = { everyMs: 3_000, timeoutMs: 1_000, maxBytes: 65_536 };
/**
 * How long to wait before repeating a request whose response from Envoy exceeded the size limit.
 * The wait is long because the response grows with the mesh and is unlikely to shrink soon.
 */
const OVERSIZE_BACKOFF_MS = 1_800_000;
const ADMIN_REQUESTS: readonly EnvoyAdminRequestName[] = [
  'all-listeners',
  'listeners',
  'clusters',
  'peers',
];

/**
 * The requests to Envoy's admin interface. `all` reads the configuration and statistics, and
 * `failures` reads only the counts of failed connection attempts.
 */
export interface EnvoyQueries {
  readonly all: typeof queryEnvoy;
  readonly failures: typeof queryConnectFailures;
}

type EnvoyStatus = Extract<EnvoyResponse, { kind: 'answered' }>;

export interface EnvoyPollerDependencies {
  readonly clock: () => number;
  readonly queries: EnvoyQueries;
  /** The client ports and peer ports of the monitored server in this pod. */
  readonly watchedPorts: readonly number[];
  /** The ports that members use to connect to each other. */
  readonly peerPorts: readonly number[];
  readonly members: () => readonly QueryableMember[];
  /** The admin interface's address. Without a host, both loopback addresses are tried. */
  readonly envoyAdmin: { readonly host: string | null; readonly port: number };
  /**
   * Returns true if Envoy's failed connection attempts could explain this member's state, for
   * example why it is out of the quorum. The poller then reads the failure counts more often.
   */
  readonly needsConnectFailures: () => boolean;
  readonly onResponse: (asked: TimestampedResponse<EnvoyResponse>) => void;
  /**
   * Called for each destination in Envoy's statistics with the number of connection attempts to it
   * that have failed since the previous poll. The number can be 0.
   */
  readonly onFailedConnects: (address: Address, increase: number) => void;
}

/**
 * How long the sidecar remembers Envoy's failed connection attempts to a destination after Envoy
 * last reported that destination.
 */
const RETENTION_MS = 600_000;
/**
 * The maximum number of destinations (address and port) for which failed connection attempts are
 * remembered. A single Envoy response is limited to the same number.
 */
const MAX_FAILURE_RECORDS = 256;

/** The highest and the latest count of failed connection attempts to one address and port. */
interface FailureRecord {
  readonly peak: EnvoyConnectFailureCount;
  readonly last: number;
  readonly atMs: number;
}

/**
 * Creates the function that polls Envoy's admin interface. Each call reads the configuration or the
 * connection failure counts if they are due, and resolves to the milliseconds until the next call.
 * With `readsAll`, it reads the configuration even if that is not due.
 */
export function createEnvoyPoller(
  dependencies: EnvoyPollerDependencies,
): (readsAll?: boolean) => Promise<number> {
  const { clock, queries, watchedPorts, peerPorts, envoyAdmin } = dependencies;
  const target = { watchedPorts, peerPorts, ...envoyAdmin };
  let last: TimestampedResponse<EnvoyResponse> | null = null;
  let allDueMs = clock();
  let failures: ReadonlyMap<string, FailureRecord> = new Map();
  /**
   * For each Envoy admin request whose response was too large, the time at which it may be sent
   * again. The key `failures` is the request for failed connection attempts in `pollFailures`.
   */
  const retryAtMs = new Map<EnvoyAdminRequestName | 'failures', number>();
  const isBackingOff = (part: EnvoyAdminRequestName | 'failures'): boolean =>
    clock() < (retryAtMs.get(part) ?? 0);

  function publish(answer: EnvoyResponse, atMs: number): void {
    last = { answer: answer.kind === 'failed' ? answer : mergeFailureHistory(answer), atMs };
    dependencies.onResponse(last);
  }

  async function pollAll(): Promise<void> {
    const skip = ADMIN_REQUESTS.filter(isBackingOff);
    const peerAddresses = dependencies.members().flatMap(({ addresses }) => addresses);
    const answer = await queries.all({ ...target, ...PROXY_REQUEST_LIMITS, skip, peerAddresses });
    const nowMs = clock();
    allDueMs = nowMs + CONFIG_INTERVAL_MS;
    // Retry the oversized requests after a failure, because Envoy may be restarting with a smaller
    // configuration.
    if (answer.kind === 'failed') retryAtMs.clear();
    else for (const part of answer.tooLong) retryAtMs.set(part, nowMs + OVERSIZE_BACKOFF_MS);
    publish(answer, nowMs);
  }

  async function pollFailures({ answer, atMs }: TimestampedResponse<EnvoyResponse>): Promise<void> {
    const { timeoutMs, maxBytes } = FAILURE_POLL;
    const reported = await queries.failures({ ...target, timeoutMs, maxBytes });
    if (reported.kind === 'too-long') retryAtMs.set('failures', clock() + OVERSIZE_BACKOFF_MS);
    if (reported.kind !== 'shown' || answer.kind === 'failed') return;
    publish({ ...answer, connectFailures: reported.failures }, atMs);
  }

  /**
   * Adds the connection failure counts from earlier polls to an Envoy response. Envoy itself
   * discards these counts within seconds for a headless Service. The sidecar keeps each
   * destination's highest count for `RETENTION_MS`.
   */
  function mergeFailureHistory(answer: EnvoyStatus): EnvoyStatus {
    const { connectFailures: reported } = answer;
    const nowMs = clock();
    const known = new Map([...failures].filter(([, { atMs }]) => nowMs - atMs < RETENTION_MS));
    // If Envoy no longer reports a peer, it will count that peer's failures from zero again.
    const next = new Map(
      [...known].map(([key, record]) => [
        key,
        { ...record, last: reported === null ? record.last : 0 },
      ]),
    );
    for (const { address, port, failures: count } of reported ?? []) {
      const key = `${address} ${port}`;
      const { last: before = 0, peak } = known.get(key) ?? {};
      dependencies.onFailedConnects(address, count >= before ? count - before : count);
      next.delete(key);
      const highest = Math.max(count, peak?.failures ?? 0);
      next.set(key, { peak: { address, port, failures: highest }, last: count, atMs: nowMs });
    }
    failures = new Map([...next].slice(-MAX_FAILURE_RECORDS));
    if (reported === null && failures.size === 0) return answer;
    return { ...answer, connectFailures: [...failures.values()].map(({ peak }) => peak) };
  }

  return async (readsAll = false) => {
    if (readsAll || clock() >= allDueMs) await pollAll();
    else if (
      last?.answer.kind === 'answered' &&
      !isBackingOff('failures') &&
      !isBackingOff('peers')
    ) {
      if (dependencies.needsConnectFailures()) await pollFailures(last);
    }
    return Math.max(0, Math.min(FAILURE_POLL.everyMs, allDueMs - clock()));
  };
}
