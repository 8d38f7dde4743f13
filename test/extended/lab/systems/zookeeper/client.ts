import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { CHECK_TIMEOUT_MS, type MemberClient, WRITE_TIMEOUT_MS } from '../../harness/client.ts';
import type { Place } from '../../harness/system.ts';
import { encodeCreate, encodeSetData } from './jute.ts';
import { PORTS } from './zookeeper.ts';
import { openSession, type Session } from './zookeeper-client.ts';

/** Scenarios change these settings while the writer runs. */
export interface WriterSettings {
  bytes: number;
  /** Opens a new session for each write, for faults that only affect new clients. */
  reconnects: boolean;
  /** The server is not part of the ensemble, so the writes that it acknowledges do not count. */
  isDetached: boolean;
}

export const DEFAULT_WRITER: Readonly<WriterSettings> = {
  bytes: 8,
  reconnects: false,
  isDetached: false,
};

export function connectToMember({ pod }: Place, timeoutMs = 20_000): Promise<Session> {
  return openSession(pod.address, PORTS.client, timeoutMs);
}

export function createClient(member: Place, settings: WriterSettings): MemberClient {
  let idleSession: Session | null = null;
  const takeSession = (): Session | null => {
    const session = idleSession;
    idleSession = null;
    return session;
  };
  return {
    async write() {
      const session = takeSession() ?? (await connectToMember(member, WRITE_TIMEOUT_MS));
      const error = await session.request((xid) =>
        encodeSetData(xid, '/', '.'.repeat(settings.bytes)),
      );
      if (settings.reconnects || error !== 0) await session.close();
      else idleSession = session;
      return error === 0 && !settings.isDetached;
    },
    disconnect: async () => takeSession()?.close(),
    checks: {
      async tcp() {
        const socket = connectForCheck(member);
        await once(socket, 'connect');
        socket.destroy();
        return true;
      },
      ruok: async () => (await sendCommand(member, 'ruok')) === 'imok',
      srvr: async () => (await sendCommand(member, 'srvr')).includes('Mode:'),
    },
  };
}

function connectForCheck({ pod }: Place): Socket {
  const socket = connect({ host: pod.address, port: PORTS.client, timeout: CHECK_TIMEOUT_MS });
  return socket.on('timeout', () => socket.destroy(new Error('the check timed out')));
}

/** Sends a four-letter command and returns the response. */
export function sendCommand(member: Place, command: string): Promise<string> {
  const socket = connectForCheck(member);
  socket.write(command);
  return text(socket);
}

/** Stores data in znodes of 100 kB each. */
export async function storeData(member: Place, megabytes: number): Promise<void> {
  const session = await connectToMember(member);
  const data = '.'.repeat(100_000);
  for (let index = 0; index < megabytes * 10; index++) {
    assert.equal(await session.request((xid) => encodeCreate(xid, `/data-${index}`, data)), 0);
  }
  await session.close();
}
