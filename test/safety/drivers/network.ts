/**
 * Connects the product's status clients to simulated servers in memory. The simulation therefore
 * opens no socket, and a server that does not respond costs no real timeout.
 */
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { Duplex } from 'node:stream';
import { RequestError } from '../../../src/collectors/server/connection.ts';
import type { ServerReplies } from '../render/server-replies.ts';
import { encodeResponse } from '../render/wire.ts';

const servers = new Map<number, () => ServerReplies>();

// The replacement lasts as long as the process, so these tests must not share one with others.
Object.assign(net, { connect: ({ port }: { readonly port: number }) => connectInMemory(port) });
syncBuiltinESMExports();

/** Makes a simulated server reachable on a free port until `close` is called. */
export function listenInMemory(describeServer: () => ServerReplies) {
  let port = 20_000;
  while (servers.has(port)) port += 1;
  servers.set(port, describeServer);
  return { port, close: (): void => void servers.delete(port) };
}

function connectInMemory(port: number): Duplex {
  const replies = servers.get(port)?.() ?? { protocol: 'refused' };
  const socket = new Duplex({
    read() {},
    write(request: Buffer, _encoding, done) {
      if (replies.protocol === 'refused')
        return done(Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' }));
      if (replies.protocol === 'silent')
        return done(new RequestError('timeout', 'the server did not respond in time'));
      done();
      const response = encodeResponse(replies, request);
      if (response === null) return;
      process.nextTick(() => {
        socket.push(response.bytes);
        if (response.closesConnection) socket.push(null);
      });
    },
  });
  const ignore = (): Duplex => socket;
  return Object.assign(socket, {
    ref: ignore,
    unref: ignore,
    setKeepAlive: ignore,
    setNoDelay: ignore,
    setTimeout: ignore,
  });
}
