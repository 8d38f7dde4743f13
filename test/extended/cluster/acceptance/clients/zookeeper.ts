import assert from 'node:assert/strict';
import { encodeCreate, encodeGetData } from '../../../lab/systems/zookeeper/jute.ts';
import { openSession } from '../../../lab/systems/zookeeper/zookeeper-client.ts';
import type { Servers } from '../servers.ts';
import type { Client, Lane } from '../writer.ts';

const TIMEOUT_MS = 3_000;

export function listZooKeeperLanes(servers: Servers): Lane[] {
  async function connect(key: string): Promise<Client> {
    // A new session is a write, so its server has applied everything that was committed before it.
    const session = await openSession(servers.pickAddress(), 2181, TIMEOUT_MS);
    return {
      async write(value) {
        assert.equal(await session.request((xid) => encodeCreate(xid, `/${key}-${value}`)), 0);
      },
      async read(expected) {
        const stored: number[] = [];
        for (const value of expected) {
          const error = await session.request((xid) => encodeGetData(xid, `/${key}-${value}`));
          if (error === 0) stored.push(value);
        }
        return stored;
      },
      close: () => session.destroy(),
    };
  }
  return ['a', 'b', 'c'].map((name) => ({ name, intervalMs: 100, connect }));
}
