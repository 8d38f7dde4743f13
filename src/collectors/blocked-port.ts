import { connect } from 'node:net';
import type { Address } from '../model/socket.ts';

const TIMEOUT_MS = 800;
/**
 * The byte that is sent to test whether a port is blocked. Without any data, a proxy such as
 * HAProxy would close the connection before the destination responds. One byte is too short for the
 * remote server to mistake it for an election handshake.
 */
const PAYLOAD = '\n';

/**
 * Returns true if a remote port never responds, for example because a firewall drops the packets. A
 * refused connection returns false, because the server may simply use another port.
 *
 * A successful connect is not enough, because the local mesh proxy accepts every connection. The
 * function therefore half-closes the connection and waits for the remote server to react.
 */
export function isPortBlocked(address: Address, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port });
    const finish = (isBlocked: boolean): void => {
      socket.destroy();
      resolve(isBlocked);
    };
    // `setImmediate` lets Node.js first read a response that arrived while this process was paused.
    socket.setTimeout(TIMEOUT_MS, () => setImmediate(finish, true));
    for (const event of ['data', 'end', 'error']) socket.on(event, () => finish(false));
    socket.end(PAYLOAD);
  });
}
