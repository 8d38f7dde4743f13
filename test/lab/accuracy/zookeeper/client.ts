import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { encodeCreate, encodeSetData } from '../../systems/zookeeper/jute.ts';
import { PORTS } from '../../systems/zookeeper/zookeeper.ts';
import { openSession, type Session } from '../../systems/zookeeper/zookeeper-client.ts';
import { CHECK_TIMEOUT_MS, WRITE_TIMEOUT_MS } from '../sampler.ts';
import type { MemberClient, MemberLocation } from '../types.ts';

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

export function connectToMember({ pod }: MemberLocation, timeoutMs = 20_000): Promise<Session> {
  return openSession(pod.address, PORTS.client, timeoutMs);
}

export function createClient(member: MemberLocation, settings: WriterSettings): MemberClient {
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

function connectForCheck({ pod }: MemberLocation): Socket {
  const socket = connect({ host: pod.address, port: PORTS.client, timeout: CHECK_TIMEOUT_MS });
  return socket.on('timeout', () => socket.destroy(new Error('the check timed out')));
}

/** Sends a four-letter command and returns the response. */
export function sendCommand(member: MemberLocation, command: string): Promise<string> {
  const socket = connectForCheck(member);
  socket.write(command);
  return text(socket);
}

/** Stores data in znodes of 100 kB each. */
export async function storeData(member: MemberLocation, megabytes: number): Promise<void> {
  const session = await connectToMember(member);
  const data = '.'.repeat(100_000);
  for (let index = 0; index < megabytes * 10; index++) {
    assert.equal(await session.request((xid) => encodeCreate(xid, `/data-${index}`, data)), 0);
  }
  await session.close();
}
