import { connect, type Socket } from 'node:net';
import { encodeCloseSession, encodeConnect, readReply, takeRecords } from './jute.ts';

/** A ZooKeeper session with one server. It never reconnects. */
export interface Session {
  /** Sends one request. Returns 0 or ZooKeeper's error code, and throws if the connection fails. */
  request(encode: (xid: number) => Buffer): Promise<number>;
  /** Returns the transaction ID in the last reply. */
  getLastZxid(): bigint;
  /** Ends the session on the server too, so that its expiry does not cause a write later. */
  close(): Promise<void>;
  destroy(): void;
}

/** The longest timeout that a server with a tick of 2 s accepts. The client sends no pings. */
const SESSION_TIMEOUT_MS = 40_000;

/** Opens a session. `timeoutMs` applies to the handshake and to each request. */
export async function openSession(host: string, port: number, timeoutMs: number): Promise<Session> {
  const socket = connect({ host, port, noDelay: true });
  const records = readRecords(socket);
  const exchange = async (request: Buffer): Promise<Buffer> => {
    const timer = setTimeout(() => socket.destroy(new Error('the request timed out')), timeoutMs);
    socket.write(request);
    const { value } = await records.next().finally(() => clearTimeout(timer));
    if (value === undefined) throw new Error('the server closed the connection');
    return value;
  };
  let xid = 0;
  let lastZxid = 0n;
  const request: Session['request'] = async (encode) => {
    const expectedXid = ++xid;
    const reply = readReply(await exchange(encode(expectedXid)));
    if (reply?.xid !== expectedXid) throw new Error('the reply belongs to another request');
    lastZxid = reply.zxid;
    return reply.error;
  };
  await exchange(encodeConnect(SESSION_TIMEOUT_MS));
  return {
    request,
    getLastZxid: () => lastZxid,
    async close() {
      await request(encodeCloseSession).catch(() => {});
      socket.destroy();
    },
    destroy: () => void socket.destroy(),
  };
}

async function* readRecords(socket: Socket): AsyncGenerator<Buffer, undefined> {
  let pending: Buffer = Buffer.alloc(0);
  for await (const chunk of socket) {
    const { records, rest } = takeRecords(Buffer.concat([pending, chunk]));
    pending = rest;
    yield* records;
  }
  return undefined;
}
