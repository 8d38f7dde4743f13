import type { Socket } from 'node:net';

/**
 * Resolves when the socket has closed. A server that closes with unread input sends a reset, and
 * `once(socket, 'close')` would reject with that error.
 */
export function waitForClose(socket: Socket): Promise<void> {
  socket.on('error', () => {});
  return new Promise((resolve) => {
    if (socket.closed) resolve();
    else socket.once('close', () => resolve());
  });
}
