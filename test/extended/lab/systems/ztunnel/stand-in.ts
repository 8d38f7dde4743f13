/**
 * Usage: `stand-in.ts POLICY_FILE`. Imitates ztunnel, the proxy of Istio's ambient mode, in one pod. It opens the
 * same sockets and fails connections in the same way, but it has no TLS and supports only IPv4 pods.
 * The policy file is a JSON list of the ports on which this pod denies new connections.
 */
import { readFileSync } from 'node:fs';
import {
  createServer as createHttp2Server,
  type Http2Stream,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { createServer, type Server, type Socket } from 'node:net';
import { EXPIRE_POOL_SIGNAL, ZTUNNEL_PORTS } from './settings.ts';
import { connectAsProxy, KEEPALIVE_MS, readOriginalDestination } from './transparent-sockets.ts';
import { expirePool, openStream, startPings } from './tunnel-pool.ts';

const BACKLOG = 128;
const STATUS = { connected: 200, denied: 401, refused: 503 } as const;

const [policyFile = ''] = process.argv.slice(2);

function logError({ message }: Error): void {
  console.log(message);
}

/** Forwards a half-close in both directions. A reset reaches the other pod as a FIN. */
function forwardBytes(socket: Socket, stream: Http2Stream): void {
  socket.pipe(stream).pipe(socket);
  socket.once('close', () => stream.resume().close());
  stream.once('close', () => socket.destroySoon());
}

/** The caller's socket stays unread until the answer, so a failure resets it if the caller has sent bytes. */
function acceptOutbound(socket: Socket): void {
  socket.on('error', logError).setKeepAlive(true, KEEPALIVE_MS);
  const destination = readOriginalDestination(socket);
  if (destination === null) {
    socket.destroy();
    return;
  }
  const closeCaller = (): void => void socket.destroy();
  const stream = openStream(destination).on('error', logError).once('close', closeCaller);
  stream.once('response', (headers) => {
    if (headers[':status'] === STATUS.connected)
      forwardBytes(socket, stream.off('close', closeCaller));
    else stream.destroy();
  });
}

/** Connects to the server once, without a retry, from the caller's address. */
function acceptStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
  stream.on('error', logError);
  const [host = '', port] = (headers[':authority'] ?? '').split(':');
  const source = stream.session?.socket.remoteAddress?.replace('::ffff:', '');
  const respond = (status: number): boolean => {
    if (stream.destroyed || stream.closed || stream.headersSent) return false;
    console.log(`CONNECT ${host}:${port} from ${source}: ${status}`);
    stream.respond({ ':status': status }, { endStream: status !== STATUS.connected });
    return true;
  };
  const deniedPorts: number[] = JSON.parse(readFileSync(policyFile, 'utf8'));
  if (deniedPorts.includes(Number(port))) {
    respond(STATUS.denied);
    return;
  }
  const socket = connectAsProxy({ host, port: Number(port) }, source);
  socket.on('error', () => respond(STATUS.refused));
  socket.once('connect', () => {
    if (respond(STATUS.connected)) forwardBytes(socket, stream);
    else socket.destroy();
  });
}

function createClosingServer(): Server {
  return createServer((socket) => socket.destroy());
}

function listen(server: Server, port: number, host = '::'): void {
  server.listen({ host, port, backlog: BACKLOG });
}

process.on(EXPIRE_POOL_SIGNAL, expirePool);
// STRICT mutual TLS accepts a plaintext connection and closes it. The DNS listeners only complete the socket table.
listen(createClosingServer(), ZTUNNEL_PORTS.plaintext);
for (const host of ['127.0.0.1', '::1']) listen(createClosingServer(), ZTUNNEL_PORTS.dns, host);
listen(
  createServer({ pauseOnConnect: true, allowHalfOpen: true, noDelay: true }, acceptOutbound),
  ZTUNNEL_PORTS.outbound,
);
listen(
  createHttp2Server().on('session', startPings).on('stream', acceptStream),
  ZTUNNEL_PORTS.tunnel,
);
