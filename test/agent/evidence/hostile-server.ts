import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';

export interface HostileServer {
  readonly port: number;
  /** The number of bytes written to connections that have since closed. */
  sentBytes(): number;
  /** Connections that are still open. */
  open(): number;
  close(): Promise<void>;
}

/**
 * Starts a TCP server that calls `behave` for each connection. It defaults to a free loopback port.
 */
export async function startHostileServer(
  behave: (socket: Socket) => void,
  port = 0,
  host = '127.0.0.1',
): Promise<HostileServer> {
  const sockets = new Set<Socket>();
  let sentBytes = 0;
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => {
      sentBytes += socket.bytesWritten;
      sockets.delete(socket);
    });
    socket.resume();
    behave(socket);
  });
  server.listen(port, host);
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    sentBytes: () => sentBytes,
    open: () => sockets.size,
    async close() {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}

/** Writes `chunk` repeatedly, as fast as the client reads. */
export function flood(socket: Socket, chunk: string | Buffer): void {
  const pump = (): void => {
    while (!socket.destroyed && socket.write(chunk));
  };
  socket.on('drain', pump);
  pump();
}

/** Writes `text` repeatedly, one byte at a time. */
export function drip(socket: Socket, text: string, everyMs: number): void {
  let at = 0;
  const timer = setInterval(() => {
    socket.write(text.charAt(at % text.length));
    at += 1;
  }, everyMs);
  socket.on('close', () => clearInterval(timer));
}

/** Resolves when all connections have closed. */
export async function waitUntilClosed(server: HostileServer): Promise<void> {
  while (server.open() > 0) await new Promise((resolve) => setImmediate(resolve));
}
