/** Keeps one HTTP/2 tunnel to each peer, with the limits and timeouts of ztunnel 1.30. */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type Http2Session,
} from 'node:http2';
import { ZTUNNEL_PORTS } from './settings.ts';
import { connectAsProxy, type Destination } from './transparent-sockets.ts';

const CONNECT_TIMEOUT_MS = 10_000;
const PING_INTERVAL_MS = 10_000;
const PING_TIMEOUT_MS = 20_000;
const POOL_TIMEOUT_MS = 300_000;
const MAX_STREAMS = 100;

interface Tunnel {
  readonly session: ClientHttp2Session;
  readonly expiry: NodeJS.Timeout;
  streams: number;
}

const pool = new Map<string, Tunnel>();

export function openStream({ host, port }: Destination): ClientHttp2Stream {
  const pooled = pool.get(host);
  const tunnel =
    pooled && !pooled.session.closed && !pooled.session.destroyed ? pooled : openTunnel(host);
  const stream = tunnel.session.request({ ':method': 'CONNECT', ':authority': `${host}:${port}` });
  tunnel.expiry.refresh();
  tunnel.streams += 1;
  if (tunnel.streams >= MAX_STREAMS) retireTunnel(host, tunnel);
  return stream.once('close', () => {
    tunnel.streams -= 1;
    if (pool.get(host) !== tunnel) retireTunnel(host, tunnel);
  });
}

export function expirePool(): void {
  for (const [host, tunnel] of pool) retireTunnel(host, tunnel);
}

/** A tunnel that has left the pool gets no new streams, and closes after its last one. */
function retireTunnel(host: string, tunnel: Tunnel): void {
  clearTimeout(tunnel.expiry);
  if (pool.get(host) === tunnel) pool.delete(host);
  if (tunnel.streams === 0) tunnel.session.close();
}

function openTunnel(host: string): Tunnel {
  const socket = connectAsProxy({ host, port: ZTUNNEL_PORTS.tunnel });
  const session = connect(`http://${host}`, { createConnection: () => socket });
  const timeout = setTimeout(() => socket.destroy(), CONNECT_TIMEOUT_MS);
  socket.once('end', () => session.destroy());
  session.on('error', (error) => console.log(`the tunnel to ${host} failed: ${error.message}`));
  session.once('connect', () => {
    clearTimeout(timeout);
    startPings(session);
  });
  const tunnel: Tunnel = {
    session,
    expiry: setTimeout(() => retireTunnel(host, tunnel), POOL_TIMEOUT_MS),
    streams: 0,
  };
  pool.set(host, tunnel);
  return tunnel;
}

/** Closes the tunnel and its streams if the other end does not answer a ping. */
export function startPings(session: Http2Session): void {
  const interval = setInterval(() => {
    if (session.destroyed) return clearInterval(interval);
    const timeout = setTimeout(() => session.destroy(), PING_TIMEOUT_MS);
    session.ping(() => clearTimeout(timeout));
  }, PING_INTERVAL_MS);
}
