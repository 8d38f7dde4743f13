/**
 * Usage: `numbered-writes.ts write ADDRESS…` creates a new node for each write until it is killed, and prints
 * `PATH TIME` for each acknowledged one. It never repeats a write, because that would hide a loss.
 * `numbered-writes.ts verify ADDRESS…` reads paths from its input, and prints those that a server does not have.
 * `numbered-writes.ts create ADDRESS` reads paths from its input, and creates those that do not exist.
 */
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCreate, encodeGetData } from './jute.ts';
import { PORTS } from './zookeeper.ts';
import { openSession } from './zookeeper-client.ts';

const WRITE_TIMEOUT_MS = 2_000;
const READ_TIMEOUT_MS = 10_000;
const PAUSE_MS = 50;
const NODE_EXISTS = -110;

const [command, ...addresses] = process.argv.slice(2);
let attempts = 0;

async function writeUntilFailure(host: string): Promise<void> {
  const session = await openSession(host, PORTS.client, WRITE_TIMEOUT_MS);
  try {
    for (;;) {
      const path = `/write-${attempts++}`;
      if ((await session.request((xid) => encodeCreate(xid, path))) !== 0) return;
      console.log(`${path} ${Date.now()}`);
      await sleep(PAUSE_MS);
    }
  } finally {
    session.destroy();
  }
}

/** A new session is itself a write, so the server has applied all earlier writes when it answers. */
async function printMissingPaths(host: string, paths: readonly string[]): Promise<void> {
  const session = await openSession(host, PORTS.client, READ_TIMEOUT_MS);
  for (const path of paths) {
    if ((await session.request((xid) => encodeGetData(xid, path))) !== 0)
      console.log(`${host} lacks ${path}`);
  }
  await session.close();
}

async function createPaths(host: string, paths: readonly string[]): Promise<void> {
  const session = await openSession(host, PORTS.client, READ_TIMEOUT_MS);
  for (const path of paths) {
    const error = await session.request((xid) => encodeCreate(xid, path));
    if (error !== 0 && error !== NODE_EXISTS) throw new Error(`cannot create ${path}: ${error}`);
  }
  await session.close();
}

if (command === 'verify' || command === 'create') {
  const paths = (await text(process.stdin)).split('\n');
  const send = command === 'verify' ? printMissingPaths : createPaths;
  await Promise.all(addresses.map((host) => send(host, paths)));
} else {
  for (;;) {
    for (const host of addresses) await writeUntilFailure(host).catch(() => sleep(PAUSE_MS));
  }
}
