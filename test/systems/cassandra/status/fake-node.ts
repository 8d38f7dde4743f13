/** A server that speaks enough of Cassandra's native protocol for the status request. */
import type { TestContext } from 'node:test';
import { createSecureContext, TLSSocket } from 'node:tls';
import { serveTcp } from '../../../agent/evidence/server/fake-servers.ts';

function encodeInts(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [index, value] of values.entries()) bytes.writeInt32BE(value, 4 * index);
  return bytes;
}

export function encodeFrame(opcode: number, ...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(0x84, 0, 0, 0, opcode), encodeInts(body.length), body]);
}

export function encodeRows(...rows: readonly (readonly Buffer[])[]): Buffer {
  const cells = rows.flat().flatMap((value) => [encodeInts(value.length), value]);
  return encodeFrame(8, encodeInts(2, 5, rows[0]?.length ?? 1, rows.length), ...cells);
}

/** Creates the gossip row of the node 10.0.0.`node`. */
export function createGossipRow(
  node: number,
  statusWithPort: string,
  status: string,
  heartbeat = 7,
) {
  const texts = [statusWithPort, status, `host-${node}`].map((text) => Buffer.from(text));
  return [Buffer.of(10, 0, 0, node), ...texts, encodeInts(1), encodeInts(heartbeat)];
}

export function encodeError(code: number, message: string): Buffer {
  return encodeFrame(0, encodeInts(code), Buffer.of(0, message.length), Buffer.from(message));
}

export function encodeChallenge(authenticator: string): Buffer {
  const name = Buffer.from(`org.apache.cassandra.auth.${authenticator}`);
  return encodeFrame(3, Buffer.of(0, name.length), name);
}

const ADDRESS = Buffer.of(10, 0, 0, 1);
export const OWN_ROW = createGossipRow(1, 'NORMAL,0', 'NORMAL,0');
export const TABLE = encodeRows(OWN_ROW);
export const NEEDS_LOGIN = encodeChallenge('PasswordAuthenticator');

type Reply = Buffer | null | (() => Buffer | Promise<Buffer>);

/** Starts a node that gives these replies. It stays silent in place of a null reply. */
export function serveNode(
  t: TestContext,
  replies: Partial<Record<'startup' | 'login' | 'gossip' | 'peers', Reply>>,
  keyPair?: { readonly cert: string; readonly key: string },
): Promise<number> {
  const { startup = encodeFrame(2), login = encodeFrame(0x10), gossip = TABLE } = replies;
  function chooseReply(request: Buffer): Reply {
    if (request[4] === 1) return startup;
    if (request[4] === 0x0f && keyPair) return request.readInt32BE(9) === 0 ? login : null;
    if (request[4] === 0x0f) return request.includes('\0probe\0se:cret') ? login : null;
    if (request.includes('system.peers')) return replies.peers ?? null;
    return request.includes('gossip_info') ? gossip : encodeRows([ADDRESS]);
  }
  return serveTcp(t, (plain) => {
    const socket = keyPair
      ? new TLSSocket(plain, { isServer: true, secureContext: createSecureContext(keyPair) })
      : plain;
    socket.on('error', () => socket.destroy());
    socket.on('data', async (request: Buffer) => {
      const reply = chooseReply(request);
      socket.write((typeof reply === 'function' ? await reply() : reply) ?? '');
    });
  });
}
