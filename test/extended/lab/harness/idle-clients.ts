/**
 * `idle-clients.ts ADDRESS PORT N [zookeeper]` opens N connections, each from its own address in
 * 10.200.0.0/16, prints a line, and keeps them open. ZooKeeper closes a connection without a session.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { encodeConnect } from '../systems/zookeeper/jute.ts';

const AT_ONCE = 40;
const SESSION_TIMEOUT_MS = 40_000;
/** A request of 8 bytes with the transaction ID -2 and the operation 11. */
const PING = Buffer.from('00000008fffffffe0000000b', 'hex');

const [host = '', port, count, protocol] = process.argv.slice(2);

async function dial(index: number): Promise<Socket> {
  const localAddress = `10.200.${Math.floor(index / 250)}.${1 + (index % 250)}`;
  const client = connect({ host, port: Number(port), localAddress });
  await once(client, 'connect');
  if (protocol === 'zookeeper') {
    client.write(encodeConnect(SESSION_TIMEOUT_MS));
    await once(client, 'data');
    setInterval(() => client.write(PING), SESSION_TIMEOUT_MS / 3);
  }
  return client.resume().on('error', () => {});
}

for (let first = 0; first < Number(count); first += AT_ONCE)
  await Promise.all(Array.from({ length: AT_ONCE }, (_, offset) => dial(first + offset)));
console.log('connected');
