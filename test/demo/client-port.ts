/** Answers on a stand-in's client port like a ZooKeeper server that allows `srvr`, `mntr` and `hash`. */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { prefixLength } from '../../src/systems/shared/status/connection.ts';
import type { ClientHandler, Mode, Ports } from './member.ts';

/** What all servers of the ensemble have in common. */
export interface ServerSettings {
  readonly addresses: readonly string[];
  readonly ports: Ports;
  /** The value of `readClockMs` when the ensemble started. */
  readonly startMs: number;
}

const VERSION = '3.9.3-stand-in, built on 2024-10-17 23:21 UTC';
const FIRST_ZXID = 0x1_0000_0080n;
const WRITE_INTERVAL_MS = 20;
const OP_GET_DATA = 4;
const OP_CLOSE_SESSION = -11;

/** Reads a monotonic clock that is the same in all processes. */
export function readClockMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/** The servers act as if clients wrote at a constant rate, so they agree without replicating. */
function readZxid({ startMs }: ServerSettings): bigint {
  return FIRST_ZXID + BigInt(Math.floor((readClockMs() - startMs) / WRITE_INTERVAL_MS));
}

export function createClientHandler(settings: ServerSettings): ClientHandler {
  return (client, request, mode) => {
    const [command] = /^[a-z]{4}/.exec(request.toString()) ?? [];
    if (command !== undefined) client.end(answerCommand(command, mode, readZxid(settings)));
    else if (mode === 'looking') client.end();
    else serveSession(client, settings);
  };
}

function answerCommand(command: string, mode: Mode, zxid: bigint): string {
  if (mode === 'looking') return 'This ZooKeeper instance is not currently serving requests\n';
  switch (command) {
    case 'srvr':
      return `Zookeeper version: ${VERSION}
Latency min/avg/max: 0/0.0/0
Received: ${zxid - FIRST_ZXID}
Sent: ${zxid - FIRST_ZXID}
Connections: 1
Outstanding: 0
Zxid: 0x${zxid.toString(16)}
Mode: ${mode}
Node count: 5
`;
    case 'mntr':
      return `zk_version\t${VERSION}\nzk_server_state\t${mode}\nzk_digest_mismatches_count\t0\n`;
    case 'hash':
      return `${FIRST_ZXID.toString(16)}: 1371985504\n`;
    default:
      return `${command} is not executed because it is not in the whitelist.\n`;
  }
}

/** Serves the requests of a sidecar's session, which are small and never overlap. */
function serveSession(client: Socket, settings: ServerSettings): void {
  // The greeting has the protocol version, timeout, session ID, password and read-only flag.
  const greeting = Buffer.alloc(37);
  greeting.writeInt32BE(4_000, 4);
  greeting.writeBigUInt64BE(readZxid(settings), 8);
  greeting.writeInt32BE(16, 16);
  client.write(prefixLength(greeting));
  client.on('data', async (request: Buffer) => {
    // A request starts with its length, its ID and its operation.
    if (request.length < 12) return void client.destroy();
    const operation = request.readInt32BE(8);
    // The zxid must have advanced when a transaction is acknowledged.
    await sleep(2 * WRITE_INTERVAL_MS);
    // A reply starts with the request's ID, the zxid and an error code.
    const header = Buffer.alloc(16);
    header.writeInt32BE(request.readInt32BE(4));
    header.writeBigUInt64BE(readZxid(settings), 4);
    const body = operation === OP_GET_DATA ? [encodeMemberList(settings)] : [];
    client.write(prefixLength(Buffer.concat([header, ...body])));
    if (operation === OP_CLOSE_SESSION) client.end();
  });
}

function encodeMemberList({ addresses, ports }: ServerSettings): Buffer {
  const lines = addresses.map(
    (address, index) =>
      `server.${index + 1}=${address}:${ports.quorum}:${ports.election}:participant`,
  );
  return prefixLength(Buffer.from([...lines, 'version=0'].join('\n')));
}
