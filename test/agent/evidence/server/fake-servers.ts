import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { queryServerOnce } from '../../../../src/agent/evidence/server/query.ts';
import type { ServerStatus } from '../../../../src/common/model/server-status.ts';
import { serverStatusSchema } from '../../../../src/common/model/server-status-schema.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import type { ServerTarget } from '../../../../src/systems/shared/status/connection.ts';
import { startHostileServer } from '../hostile-server.ts';

/** Queries a loopback port with a built-in profile, and checks that the result could be saved. */
export async function queryStatus(
  name: string,
  port: number,
  target: Partial<ServerTarget> = {},
): Promise<ServerStatus> {
  const profile = PROFILES.get(name) ?? assert.fail(`there is no profile ${name}`);
  const { status } = await queryServerOnce(profile, {
    host: '127.0.0.1',
    port,
    timeoutMs: 30_000,
    ...target,
  });
  return serverStatusSchema.parse(status);
}

/** Starts an HTTP server for the duration of a test, and resolves to its port. */
export async function serveHttp(
  t: TestContext,
  listener: RequestListener,
  server: Server = createServer(),
): Promise<number> {
  await once(server.on('request', listener).listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  return address.port;
}

/** Serves `CODE BODY` for each path, ignoring the query string. */
export function serveResponses(
  t: TestContext,
  responses: Readonly<Record<string, string>>,
): Promise<number> {
  return serveHttp(t, ({ url = '' }, response) => {
    const text = responses[url.replace(/\?.*/, '')] ?? '404 not found';
    response.writeHead(Number(text.slice(0, 3))).end(text.slice(4));
  });
}

export async function serveTcp(t: TestContext, behave: (socket: Socket) => void): Promise<number> {
  const server = await startHostileServer(behave);
  t.after(() => server.close());
  return server.port;
}

export type FakeReply = string | FakeReply[];

/** Starts a Redis server that passes each command to `reply`, with its arguments joined by spaces. Null closes the connection. */
export function serveRedis(
  t: TestContext,
  reply: (command: string) => FakeReply | null,
): Promise<number> {
  return serveTcp(t, (socket) =>
    socket.on('data', (data) => {
      for (const command of String(data)
        .split(/^\*\d+\r\n/m)
        .slice(1)) {
        const words = command.split('\r\n').filter((_, index) => index % 2 === 1);
        const answer = reply(words.join(' '));
        if (answer === null) socket.destroy();
        else socket.write(encodeReply(answer));
      }
    }),
  );
}

/** A leading sign marks a status or an error, unless it belongs to a number. */
function encodeReply(reply: FakeReply): string {
  if (Array.isArray(reply)) return `*${reply.length}\r\n${reply.map(encodeReply).join('')}`;
  return /^[+-](?!\d)/.test(reply)
    ? `${reply}\r\n`
    : `$${Buffer.byteLength(reply)}\r\n${reply}\r\n`;
}
