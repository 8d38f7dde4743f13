/** Notices a server at `maxCnxns`, which closes each new connection before it reads anything. */
import { connect, isIPv6 } from 'node:net';
import type { ConnectionRefusal, ServerResponse } from '../../shared/status/adapter.ts';
import {
  type ServerTarget,
  startRequestTimeout,
  toRequestError,
} from '../../shared/status/connection.ts';
import { createConnectionTestFilter } from '../../shared/status/new-connections.ts';

const IDLE_MS = 1_000;

/**
 * Each `srvr` request uses a new connection, so only a failed one needs this test. The test sends
 * nothing, because a listener that expects TLS also closes the connection, but only after a request.
 */
export function createConnectionLimitTest() {
  const filterTest = createConnectionTestFilter();
  return (
    target: ServerTarget,
    { status, srvr }: ServerResponse,
  ): Promise<ConnectionRefusal | null> =>
    filterTest(target, status, async () => {
      const wasClosed =
        srvr?.kind === 'failed' && (srvr.reason === 'empty' || srvr.reason === 'reset');
      if (!wasClosed || !(await isIdleConnectionClosed(target))) return null;
      return {
        code: 'member-refuses-connections',
        reason: 'the server closes each new connection at once, as it does at maxCnxns',
      };
    });
}

/**
 * The pod's own processes connect from the address that they dial, and can use up `maxClientCnxns` for
 * it without locking any other client out. A server that is bound to ::1 has no other clients.
 */
function chooseUnsharedSource(host: string): string {
  return isIPv6(host) ? '::1' : '127.0.0.88';
}

function isIdleConnectionClosed({ host, port }: ServerTarget): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port,
      localAddress: chooseUnsharedSource(host),
    });
    const timer = startRequestTimeout(IDLE_MS, () => finish(false));
    function finish(isClosed: boolean): void {
      clearTimeout(timer);
      socket.destroy();
      resolve(isClosed);
    }
    socket.on('data', () => finish(false));
    socket.on('end', () => finish(true));
    socket.on('error', (error) => finish(toRequestError(error).reason === 'reset'));
  });
}
