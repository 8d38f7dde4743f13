/**
 * Opens sockets in every state, reads the table through /proc and netlink, and prints both with the
 * raw netlink responses as a JSON line. Each input line requests another read. It needs root and
 * its own network namespace.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type Socket as Connection, connect, createServer, type Server } from 'node:net';
import { createInterface } from 'node:readline';
import { setImmediate as pause } from 'node:timers/promises';
import { type NetlinkSocket, openNetlink } from '../../../src/agent/sockets/netlink.ts';
import { createNetlinkSocketTableReader } from '../../../src/agent/sockets/netlink-table.ts';
import { readProcSocketTables } from '../../../src/agent/sockets/proc.ts';
import { createCpuMeter } from '../../../src/agent/sockets/timing.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { type Exchange, normalizeSocketTable, type Recording, WATCHED } from './recording.ts';

const OPTIONS = { watched: WATCHED, rowCap: 1000 };
const FILES = ['tcp', 'tcp6'] as const;
const OTHER_UID = 65_532;
/** A black-hole address inside the test's namespace. */
const SILENT = '10.9.9.9';

const children: ReturnType<typeof spawn>[] = [];
process.once('SIGTERM', () => process.exit());
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
});

const held: (Server | Connection)[] = [];
await openSockets();
const lines = createInterface({ input: process.stdin });
process.stdout.write(`${JSON.stringify(await readBoth())}\n`);
for await (const _line of lines) process.stdout.write(`${JSON.stringify(await readBoth())}\n`);
process.exit();

async function openSockets(): Promise<void> {
  await listen('::', 3888);
  await listen('127.0.0.1', 2888);
  await listen('::', 2181);
  await listen('127.0.0.1', 15_006);
  await listen('127.0.0.1', 7_000);
  // The listener of both families sees an IPv4-mapped address, the client a plain one.
  await dial('127.0.0.1', 3888);
  await dial('::1', 3888);
  await dial('127.0.0.1', 2888);
  await dial('127.0.0.1', 2181);
  await dial('::1', 2181);
  await dial('127.0.0.1', 15_006);
  await dial('127.0.0.1', 7_000);
  // The side that closes first enters TIME_WAIT.
  const closing = await dial('127.0.0.1', 2888);
  const remote = closing.localPort;
  closing.end();
  await once(closing, 'close');
  if (remote === undefined) throw new Error('the connection had no port');
  connect(2888, SILENT).on('error', () => {});
  connect(15_006, SILENT).on('error', () => {});
  const keeping = await dial('127.0.0.1', 3888);
  keeping.setKeepAlive(true, 600_000);
  await otherUser();
}

async function listen(host: string, port: number): Promise<Server> {
  const server = createServer((connection) => {
    held.push(connection);
    connection.on('error', () => {});
    connection.once('end', () => connection.end());
  });
  server.listen(port, host);
  await once(server, 'listening');
  held.push(server);
  return server;
}

async function dial(host: string, port: number): Promise<Connection> {
  const connection = connect(port, host);
  connection.on('error', () => {});
  await once(connection, 'connect');
  held.push(connection);
  return connection;
}

/**
 * Starts another user's listener that stops accepting, so that its queue holds ownerless sockets.
 */
async function otherUser(): Promise<void> {
  // The child changes its user itself, because that user may be unable to execute a Node.js in root's home.
  const script = `
    process.setuid(${OTHER_UID});
    const net = require('node:net');
    net.createServer().listen(3889, '127.0.0.1', () => {
      net.connect(3888, '127.0.0.1', () => process.stdout.write('ready\\n'));
    });`;
  const child = spawn(process.execPath, ['-e', script], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  children.push(child);
  await once(child.stdout, 'data');
  child.kill('SIGSTOP');
  // The state is `t` instead of `T` if a tracer such as strace is attached.
  while (!/\) [Tt] /.test(readFileSync(`/proc/${child.pid}/stat`, 'latin1'))) await pause();
  await dial('127.0.0.1', 3889);
  const unread = await dial('127.0.0.1', 3889);
  unread.write('not read');
}

/** Reads /proc, netlink and /proc again, until both readings of /proc are the same. */
async function readBoth(): Promise<Recording> {
  const opened = await openNetlink();
  if (opened.kind !== 'open') throw new Error(opened.reason);
  const exchanges: Exchange[] = [];
  const netlink = createNetlinkSocketTableReader(recording(opened.netlink, exchanges));
  try {
    for (;;) {
      exchanges.length = 0;
      const before = await readProc();
      const texts = { tcp: text('tcp'), tcp6: text('tcp6') };
      const { table } = await netlink.read({ ...OPTIONS, files: FILES, whole: true }, timing());
      const after = await readProc();
      await pause();
      const stoodStill = JSON.stringify(before) === JSON.stringify(after);
      if (stoodStill && before.connections.some(isUnanswered)) {
        return { ...texts, exchanges, table: normalizeSocketTable(table) };
      }
    }
  } finally {
    netlink.close();
  }
}

/** The kernel retransmits an unanswered SYN after one second. */
function isUnanswered({ state, retransmits }: Socket): boolean {
  return state === 'syn_sent' && retransmits > 0;
}

async function readProc() {
  return normalizeSocketTable(
    (await readProcSocketTables('/proc', FILES, OPTIONS, timing())).table,
  );
}

function text(file: string): string {
  return readFileSync(`/proc/net/${file}`, 'latin1');
}

function timing() {
  return {
    sliceMs: 4,
    clock: () => performance.now(),
    pause: () => pause(),
    meter: createCpuMeter(),
  };
}

/** Records the traffic of a netlink socket. */
function recording(netlink: NetlinkSocket, exchanges: Exchange[]): NetlinkSocket {
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
  const sent = (request: Uint8Array): void => {
    exchanges.push({ request: base64(request), pieces: [] });
  };
  const received = (into: Uint8Array, length: number): void => {
    exchanges.at(-1)?.pieces.push(base64(into.subarray(0, length)));
  };
  return {
    send(request) {
      sent(request);
      return netlink.send(request);
    },
    receive(into) {
      const length = netlink.receive(into);
      received(into, length);
      return length;
    },
    receiveEvent: netlink.receiveEvent,
    close: netlink.close,
  };
}
