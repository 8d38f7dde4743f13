/**
 * Usage: ledger-program.ts HOST... This program runs in a pod. It creates numbered znodes through
 * every ZooKeeper member and polls their roles, independently of the probe. It serves its results
 * over HTTP to `ledger.ts`.
 */
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCreate, encodeGetData } from '../../lab/systems/zookeeper/jute.ts';
import { openSession, type Session } from '../../lab/systems/zookeeper/zookeeper-client.ts';
import { createSplitWatch, type SplitEvidence } from './split-watch.ts';

/** The counts of the current measurement. */
export interface LedgerProgress {
  /** The number of writes that a member of a quorum acknowledged. */
  readonly acknowledged: number;
  /** The number of writes that a standalone server acknowledged. They are not read back. */
  readonly standaloneWrites: number;
  readonly elections: number;
  /** The longest time in which no member acknowledged a write. */
  readonly longestGapMs: number;
}

export interface LedgerResult extends LedgerProgress, SplitEvidence {
  /** The number of acknowledged writes that are missing on at least one member. */
  readonly lost: number;
  readonly verifiedMembers: number;
}

const CLIENT_PORT = 2181;
const HTTP_PORT = 8080;
const TIMEOUT_MS = 3_000;
const VERIFY_TIMEOUT_MS = 30_000;
const WRITE_INTERVAL_MS = 200;
const POLL_INTERVAL_MS = 500;

const hosts = process.argv.slice(2);
let nextId = 0;
let modes: readonly string[] = [];
let period = startPeriod();

function startPeriod() {
  const paths: string[] = [];
  return {
    paths,
    standaloneWrites: 0,
    lastWriteMs: performance.now(),
    longestGapMs: 0,
    epochs: new Set<bigint>(),
    splitWatch: createSplitWatch(),
  };
}

function recordGap(): void {
  period.longestGapMs = Math.max(period.longestGapMs, performance.now() - period.lastWriteMs);
  period.lastWriteMs = performance.now();
}

async function withSession<T>(
  host: string,
  timeoutMs: number,
  use: (session: Session) => Promise<T>,
): Promise<T> {
  const session = await openSession(host, CLIENT_PORT, timeoutMs);
  return await use(session).finally(() => session.destroy());
}

async function createNode(session: Session, data = ''): Promise<string> {
  const path = `/ledger-${nextId++}`;
  const error = await session.request((xid) => encodeCreate(xid, path, data));
  if (error !== 0) throw new Error(`the write failed with error ${error}`);
  return path;
}

async function writeForever(host: string): Promise<never> {
  for (;;) {
    await withSession(host, TIMEOUT_MS, async (session) => {
      // A server stays standalone until its process ends, and that also ends this session.
      const mode = await queryMode(host);
      if (mode === 'none') throw new Error(`${host} did not report its mode`);
      for (; ; await sleep(WRITE_INTERVAL_MS)) {
        const recordZxid = period.splitWatch.beginWrite();
        const path = await createNode(session);
        if (mode === 'standalone') {
          period.standaloneWrites += 1;
        } else {
          period.paths.push(path);
          recordZxid(session.getLastZxid());
          recordGap();
        }
      }
    }).catch(() => sleep(POLL_INTERVAL_MS));
  }
}

async function queryMode(host: string): Promise<string> {
  const socket = connect({ host, port: CLIENT_PORT, timeout: TIMEOUT_MS });
  socket.on('timeout', () => socket.destroy(new Error('srvr timed out'))).write('srvr');
  const response = await text(socket).catch(() => '');
  const [, zxid = '0', mode = 'none'] = /Zxid: (\w+)\nMode: (\w+)/.exec(response) ?? [];
  if (mode === 'leader') period.epochs.add(BigInt(zxid) >> 32n);
  return mode;
}

async function pollForever(): Promise<never> {
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    modes = await Promise.all(hosts.map(queryMode));
    period.splitWatch.recordModes(modes, performance.now());
  }
}

function listServingHosts(): string[] {
  return hosts.filter((_, index) => modes[index] !== 'none');
}

function readProgress(): LedgerProgress {
  const { paths, standaloneWrites, epochs, longestGapMs } = period;
  return { acknowledged: paths.length, standaloneWrites, longestGapMs, elections: epochs.size - 1 };
}

/** Ends the current period and reads each of its writes back from every serving member. */
async function verify(): Promise<LedgerResult> {
  recordGap();
  const progress = readProgress();
  const { paths, splitWatch } = period;
  period = startPeriod();
  const lost = new Set<string>();
  const readBack = async (session: Session): Promise<void> => {
    // After a write, this member has applied everything that was committed before it.
    await createNode(session);
    for (const path of paths) {
      if ((await session.request((xid) => encodeGetData(xid, path))) !== 0) lost.add(path);
    }
  };
  const serving = listServingHosts();
  await Promise.all(serving.map((host) => withSession(host, VERIFY_TIMEOUT_MS, readBack)));
  return {
    ...progress,
    lost: lost.size,
    verifiedMembers: serving.length,
    ...splitWatch.readEvidence(),
  };
}

async function storeTenMegabytes(session: Session): Promise<void> {
  for (let count = 0; count < 100; count += 1) await createNode(session, '.'.repeat(100_000));
}

async function handleRequest(path: string | undefined): Promise<unknown> {
  if (path === '/verify') return await verify();
  if (path === '/progress') return readProgress();
  if (path === '/reset') period = startPeriod();
  if (path === '/store')
    await withSession(listServingHosts()[0] ?? '', VERIFY_TIMEOUT_MS, storeTenMegabytes);
  return modes;
}

createServer(({ url }, response) => {
  handleRequest(url).then(
    (result) => response.end(JSON.stringify(result)),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
}).listen(HTTP_PORT);
await Promise.all([pollForever(), ...hosts.map(writeForever)]);
