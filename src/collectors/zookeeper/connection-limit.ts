/** Notices a server at `maxCnxns`, which closes each new connection before it reads anything. */
import { connect } from 'node:net';
import type { ConnectionRefusal, ServerResponse } from '../server/adapter.ts';
import { type ServerTarget, startRequestTimeout, toRequestError } from '../server/connection.ts';

/** Another process in the pod can use up `maxClientCnxns` for 127.0.0.1, which locks no other client out. */
const UNSHARED_SOURCE = '127.0.0.88';
const IDLE_MS = 1_000;

/**
 * Each `srvr` request uses a new connection, so only a failed one needs this test. The test sends
 * nothing, because a listener that expects TLS also closes the connection, but only after a request.
 */
export async function testConnectionLimit(
  target: ServerTarget,
  { srvr }: ServerResponse,
): Promise<ConnectionRefusal | null> {
  const wasClosed = srvr?.kind === 'failed' && (srvr.reason === 'empty' || srvr.reason === 'reset');
  if (!wasClosed || !(await isIdleConnectionClosed(target))) return null;
  return {
    code: 'member-refuses-connections',
    reason: 'the server closes each new connection at once, as it does at maxCnxns',
  };
}

function isIdleConnectionClosed({ host, port }: ServerTarget): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port,
      ...(host === '127.0.0.1' && { localAddress: UNSHARED_SOURCE }),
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
