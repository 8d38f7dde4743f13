import { connect } from 'node:net';
import type { Address } from '../model/socket.ts';

const TIMEOUT_MS = 800;
/**
 * The byte that is sent to make the remote server react. Without any data, a proxy such as HAProxy
 * would close the connection before the destination responds. One byte is too short for the remote
 * server to mistake it for an election handshake.
 */
const PAYLOAD = '\n';

/**
 * - `open`: a server accepted the connection.
 * - `refused`: the host responded, but nothing listens on the port or a firewall rejects it.
 * - `silent`: no response arrived from the host, for example because a firewall drops the packets.
 */
export type PortState = 'open' | 'refused' | 'silent';

/**
 * Tests a remote TCP port. A local mesh proxy accepts every connection, so with `awaitsServer` the
 * function half-closes the connection and waits until the remote server reacts.
 */
export function probePort(
  address: Address,
  port: number,
  { awaitsServer }: { readonly awaitsServer: boolean },
): Promise<PortState> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port });
    const finish = (state: PortState): void => {
      socket.destroy();
      resolve(state);
    };
    // `setImmediate` lets Node.js first read a response that arrived while this process was paused.
    socket.setTimeout(TIMEOUT_MS, () => setImmediate(finish, 'silent'));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNRESET' || code === 'EPIPE') finish('open');
      else finish(code === 'ECONNREFUSED' ? 'refused' : 'silent');
    });
    for (const event of awaitsServer ? ['data', 'end'] : ['connect'])
      socket.on(event, () => finish('open'));
    if (awaitsServer) socket.end(PAYLOAD);
  });
}
