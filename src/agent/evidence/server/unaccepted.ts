/**
 * Keeps the sidecar from filling the accept queue of a server that accepts no connections. The kernel keeps a connection
 * in that queue after its request has timed out, and drops the connections of clients once the queue is full.
 */
import { MIN_TIMEOUTS } from '../../../common/model/server-status.ts';
import type { ServerResponse } from '../../../systems/shared/status/adapter.ts';

/**
 * Creates a function that sends a request, or repeats the latest failure until the accept queue has shrunk. The first
 * requests are always sent, because only they can tell a hang from a pause without waiting for the next scan.
 */
export function createUnacceptedRequestLimiter() {
  let failures = 0;
  let earlierLength = 0;
  let latest: ServerResponse | null = null;
  return async (
    queueLength: number,
    send: () => Promise<ServerResponse>,
  ): Promise<ServerResponse> => {
    const isStuck = queueLength > 0 && queueLength >= earlierLength;
    earlierLength = queueLength;
    if (latest !== null && isStuck && failures >= MIN_TIMEOUTS) return latest;
    latest = await send();
    // With TLS, the handshake times out instead of the request, which leaves the status unknown.
    const { state } = latest.status;
    failures = state === 'unresponsive' || state === 'unknown' ? failures + 1 : 0;
    return latest;
  };
}
