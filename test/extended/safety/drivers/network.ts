/**
 * Connects the product's status and HTTP clients to simulated servers and sidecars in memory. The simulation therefore
 * opens no socket, and a server that does not respond costs no real timeout.
 */
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { Duplex } from 'node:stream';
import { RequestError } from '../../../../src/systems/shared/status/connection.ts';
import type { SidecarEndpoint } from '../product.ts';
import type { ServerReplies } from '../render/server-replies.ts';
import { encodeResponse, encodeSidecarResponse } from '../render/wire.ts';

const servers = new Map<number, () => ServerReplies | SidecarEndpoint>();

// The replacement lasts as long as the process, so these tests must not share one with others.
Object.assign(net, { connect: connectInMemory });
Object.assign(http.Agent.prototype, { createConnection: connectInMemory });
syncBuiltinESMExports();

/** Makes a simulated server reachable on a free port until `close` is called. */
export function listenInMemory(describeServer: () => ServerReplies | SidecarEndpoint) {
  let port = 20_000;
  while (servers.has(port)) port += 1;
  servers.set(port, describeServer);
  return { port, close: (): void => void servers.delete(port) };
}

function connectInMemory({ port }: { readonly port: number | string }): Duplex {
  const describeServer = servers.get(Number(port));
  const socket = new Duplex({
    // A TCP socket closes once the server has closed its side.
    allowHalfOpen: false,
    read() {},
    write(request: Buffer, _encoding, done) {
      // A client can keep its connection, so each request gets the server's current replies.
      const replies = describeServer?.() ?? { protocol: 'refused' };
      if (replies.protocol === 'refused')
        return done(Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' }));
      if (replies.protocol === 'sidecar') {
        done();
        return void answerAsSidecar(socket, replies, request);
      }
      const response = encodeResponse(replies, request);
      if (response === 'timeout')
        return done(new RequestError('timeout', 'the server did not respond in time'));
      done();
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

async function answerAsSidecar(
  socket: Duplex,
  endpoint: SidecarEndpoint,
  request: Buffer,
): Promise<void> {
  const [, target] = /^GET (\S+)/.exec(request.toString('latin1')) ?? [];
  if (target === undefined) return;
  const response = await endpoint.respond(target);
  if (response !== null) socket.push(encodeSidecarResponse(response.status, response.body));
  socket.push(null);
}
