/**
 * Notices a server that locks new clients out. Most status requests use one lasting connection, which keeps
 * working after the server has reached its limit of clients or of open files.
 */
import type { ServerStatus } from '../../../common/model/server-status.ts';
import type { ConnectionRefusal, ServerStatusAdapter } from './adapter.ts';
import { isSameServerTarget, type ServerTarget, toRequestError } from './connection.ts';

const INTERVAL_MS = 10_000;
/** One test can time out because the server or the sidecar was paused. */
const MIN_FAILURES = 2;

/** Returns null for an error that says nothing about other clients, such as a certificate that the sidecar does not trust. */
export function describeConnectionFailure(error: unknown): string | null {
  switch (toRequestError(error).reason) {
    case 'timeout':
      return 'the server does not answer on a new connection';
    case 'refused':
    case 'reset':
      return 'the server closes new connections';
    default:
      return null;
  }
}

type ConnectionTest = () => Promise<ConnectionRefusal | null>;

/**
 * Creates a function that runs a test unless the server would only reject it like the `latest` status request.
 * A server at its limit looks like a mismatch, because it closes the connection, but one passed test rules that out.
 */
export function createConnectionTestFilter() {
  let passed: ServerTarget | null = null;
  return async (target: ServerTarget, latest: ServerStatus, test: ConnectionTest) => {
    // A denied request has used a new connection.
    if (latest.state === 'unauthorized') return null;
    if (latest.isMismatched && passed !== null && isSameServerTarget(passed, target)) return null;
    const refusal = await test();
    passed = latest.isMismatched && refusal === null ? target : null;
    return refusal;
  };
}

/** Adds the result of the latest tests to each status. They run in the background, so that they never delay readiness. */
export function addNewConnectionTest(
  adapter: ServerStatusAdapter,
  clock: () => number,
): ServerStatusAdapter {
  const { testNewConnection } = adapter;
  if (testNewConnection === undefined) return adapter;
  let dueMs = clock();
  let failures = 0;
  let latest: ConnectionRefusal | null = null;

  function record(result: ConnectionRefusal | null): void {
    latest = result;
    failures = result === null ? 0 : failures + 1;
    // The first failure is confirmed with the next status request.
    dueMs = clock() + (failures === 1 ? 0 : INTERVAL_MS);
  }

  return {
    ...adapter,
    async query(target) {
      const response = await adapter.query(target);
      if (clock() >= dueMs) {
        dueMs = Number.POSITIVE_INFINITY;
        void testNewConnection(target, response).then(record, () => record(null));
      }
      return latest === null || failures < MIN_FAILURES
        ? response
        : { ...response, status: { ...response.status, connectionRefusal: latest } };
    },
  };
}
