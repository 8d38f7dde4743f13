/**
 * `holder.ts ADDRESS N` opens N connections to its own server on ADDRESS, which creates 2 N
 * sockets. They stay open until standard input closes.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { ZOOKEEPER_PORTS } from '../demo/stand-in.ts';
import { untilStdinEnds } from '../support/programs.ts';

const AT_ONCE = 256;
/**
 * The accept queue holds several batches of connections, because a dropped SYN is retried only
 * after 1 s.
 */
const BACKLOG = 4_096;

const [address = '', count] = process.argv.slice(2);
const port = ZOOKEEPER_PORTS.client;
const wanted = Number(count);

// Listen on an IPv4-mapped address, so that accepted sockets appear in `/proc/net/tcp6`, as a JVM's
// do by default.
const server = createServer().listen({ host: `::ffff:${address}`, port, backlog: BACKLOG });
await once(server, 'listening');
const clients: Socket[] = [];
while (clients.length < wanted) {
  const missing = Math.min(AT_ONCE, wanted - clients.length);
  clients.push(...(await Promise.all(Array.from({ length: missing }, dial))));
}
process.stdout.write(`${clients.length}\n`);
await untilStdinEnds();
process.exit(0);

async function dial(): Promise<Socket> {
  const client = connect(port, address);
  await once(client, 'connect');
  return client;
}
