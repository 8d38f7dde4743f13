import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { serveHttp, serveTcp } from '../../../agent/evidence/server/fake-servers.ts';

const OP_MULTI = 14;
export const OP_CLOSE_SESSION = -11;
const ERROR_SASL_REQUIRED = -124;

const DEFAULTS = {
  mode: 'follower',
  /** The contents of the node /zookeeper/config. */
  config: '',
  zxid: 0x1_0000_0001,
  received: 100,
  mismatches: 0,
  isDiverged: false,
  hasDigests: true,
  /** Whether `hash` has an entry yet. */
  hasHashEntry: true,
  hasLocalSessions: false,
  requiresSasl: false,
  /** If true, a request that needs a commit gets no reply. */
  isStalled: false,
  isHung: false,
  /** If true, requests in open sessions get no reply, as while the server throttles its clients. */
  ignoresSessions: false,
  outstanding: 0,
  hasLogCounters: false,
  /** If true, transactions are committed, but never flushed to this server's log. */
  isLogStalled: false,
  queued: 0,
  flushed: 0,
  refusesSessions: false,
  allowList: ['srvr', 'mntr', 'hash'],
  /** Replaces the response to `mntr`. */
  mntr: null as string | null,
  formatCount: (count: number) => String(count),
};
export type ZooKeeperSettings = Partial<typeof DEFAULTS>;

/** Starts a server that counts transactions and digest mismatches as ZooKeeper 3.9 does. */
export async function startFakeZooKeeper(t: TestContext, settings: ZooKeeperSettings = {}) {
  const server = { ...DEFAULTS, ...settings, commands: [] as string[], sessions: 0, denials: 0 };

  function commit(): void {
    server.zxid += 1;
    server.queued += 1;
    if (!server.isLogStalled) server.flushed += 1;
    if (server.isDiverged && server.hasDigests) server.mismatches += 1;
  }

  function formatLogCounters(): string {
    return server.hasLogCounters
      ? `zk_sync_processor_request_queued\t${server.queued}\nzk_cnt_sync_processor_queue_and_flush_time_ms\t${server.flushed}\n`
      : '';
  }

  function respond(command: string): string {
    server.commands.push(command);
    if (!server.allowList.includes(command))
      return `${command} is not executed because it is not in the whitelist.\n`;
    if (command === 'hash')
      return server.hasHashEntry ? `100000000: ${server.hasDigests ? 5_412_345_678 : 0}\n` : '';
    if (command === 'mntr')
      return (
        server.mntr ??
        `zk_version\t3.9.5\nzk_server_state\tfollower\nzk_digest_mismatches_count\t${server.formatCount(server.mismatches)}\nzk_outstanding_requests\t${server.outstanding}\n${formatLogCounters()}zk_uptime\t5\n`
      );
    return `Zookeeper version: 3.9.5\nLatency min/avg/max: 0/0.0/0\nReceived: ${server.received}\nSent: 1\nConnections: 1\nOutstanding: ${server.outstanding}\nZxid: 0x${server.zxid.toString(16)}\nMode: ${server.mode}\nNode count: 5\n`;
  }

  function reply(socket: Socket, needsCommit: boolean, error = 0): void {
    if (needsCommit && server.isStalled) return;
    if (needsCommit) commit();
    const message = Buffer.concat([Buffer.alloc(24), Buffer.from(server.config)]);
    message.writeInt32BE(message.length - 4);
    message.writeBigInt64BE(BigInt(error === 0 ? server.zxid : 0), 8);
    message.writeInt32BE(error, 16);
    message.writeInt32BE(message.length - 24, 20);
    if (error === 0) socket.write(message);
    else socket.end(message);
  }

  function serveSession(socket: Socket): void {
    server.sessions += 1;
    reply(socket, !server.hasLocalSessions);
    socket.on('data', (request: Buffer) => {
      const type = request.readInt32BE(8);
      if (!socket.writable || server.isHung || server.ignoresSessions) return;
      if (server.requiresSasl) server.denials += 1;
      if (server.requiresSasl) reply(socket, false, ERROR_SASL_REQUIRED);
      else
        reply(socket, type === OP_MULTI || (type === OP_CLOSE_SESSION && !server.hasLocalSessions));
      if (type === OP_CLOSE_SESSION && (server.hasLocalSessions || !server.isStalled)) socket.end();
    });
  }

  const port = await serveTcp(t, (socket) =>
    socket.once('data', (first: Buffer) => {
      if (server.isHung) return;
      if (first.length <= 5) socket.end(respond(first.toString('utf8', 0, 4)));
      else if (server.refusesSessions) socket.end();
      else serveSession(socket);
    }),
  );
  /** Starts the AdminServer, and resolves to its port. */
  function serveAdmin(): Promise<number> {
    return serveHttp(t, ({ url = '', headers }, response) => {
      assert.equal(headers.authorization, undefined);
      server.commands.push(url);
      const digests = [{ zxid: 128, digestVersion: 2, digest: server.hasDigests ? 5_412_345 : 0 }];
      const metrics = {
        command: 'monitor',
        digest_mismatches_count: server.mismatches,
        outstanding_requests: server.outstanding,
        sync_processor_request_queued: server.queued,
        cnt_sync_processor_queue_and_flush_time_ms: server.flushed,
      };
      const fields = url === '/commands/hash' ? { command: 'hash', digests } : metrics;
      response.end(JSON.stringify({ ...fields, error: null }));
    });
  }

  return { server, commit, port, serveAdmin };
}
