import { connect } from 'node:net';
import type { Address } from '../model/socket.ts';

const TIMEOUT_MS = 800;
/**
 * A single byte is sent because a proxy such as HAProxy closes an empty connection by itself,
 * without waiting for the destination. One byte is too short to be read as an election handshake.
 */
const PAYLOAD = '\n';

/**
 * Returns true if a remote port does not respond at all, as happens if a firewall drops its packets.
 * The function closes its own side of the connection and waits for the remote
 * server to react, because a local mesh proxy accepts a connection even if the destination is
 * unreachable. A refusal does not count as blocked, because the server may use another port.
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
