/**
 * `holder.ts END ADDRESS PORT FIRST N` holds one end of the connections of N clients, numbered from FIRST,
 * until standard input closes. It prints a line when it has them all. END is one of:
 * - `client`, which dials from one address for each client;
 * - `proxy-client`, which dials as a mesh proxy does;
 * - `server` or `proxy-server`, which print a further line at the start, when they listen. They close
 *   the listener at the end, so that the next program can take the port.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { untilStdinEnds } from '../../support/programs.ts';
import { getClientAddress, PROXY } from './crowd.ts';

const AT_ONCE = 256;
/**
 * The accept queue holds several batches of connections, because a dropped SYN is retried only
 * after 1 s.
 */
const BACKLOG = 4_096;
/** The proxy's source ports are counted from here, because the kernel's search for a free one is slow. */
const FIRST_PROXY_PORT = 15_100;

const [end = '', host = '', ...numbers] = process.argv.slice(2);
const [port = 0, first = 0, count = 0] = numbers.map(Number);
const isProxy = end.startsWith('proxy');
const held: Socket[] = [];

if (isProxy) process.setuid?.(PROXY.uid);
await (end.endsWith('server') ? acceptAll() : dialAll());
console.log('connected');
await untilStdinEnds();
process.exit(0);

async function acceptAll(): Promise<void> {
  // A JVM's sockets appear in `/proc/net/tcp6` by default, as those of an IPv4-mapped address do.
  const address = isProxy ? host : `::ffff:${host}`;
  const server = createServer({ pauseOnConnect: true });
  await once(server.listen({ host: address, port, backlog: BACKLOG }), 'listening');
  console.log('listening');
  await new Promise<void>((resolve) =>
    server.on('connection', (socket) => {
      if (held.push(socket) === count) resolve();
    }),
  );
  server.close();
}

async function dialAll(): Promise<void> {
  while (held.length < count) {
    const length = Math.min(AT_ONCE, count - held.length);
    const batch = Array.from({ length }, (_, offset) => dial(first + held.length + offset));
    held.push(...(await Promise.all(batch)));
  }
}

async function dial(index: number): Promise<Socket> {
  const source = isProxy
    ? { localAddress: PROXY.sourceAddress, localPort: FIRST_PROXY_PORT + index }
    : { localAddress: getClientAddress(index) };
  const client = connect({ host, port, ...source });
  await once(client, 'connect');
  return client.on('error', () => {});
}
