import assert from 'node:assert/strict';
import * as z from 'zod';
import {
  getRedisErrorCode,
  type RedisReply,
} from '../../../../../src/systems/shared/redis/status/resp.ts';
import {
  type Connection,
  openConnection,
} from '../../../../../src/systems/shared/status/connection.ts';
import { run } from '../../../../support/programs.ts';
import { sendCommands } from '../../../lab/systems/redis/commands.ts';
import { PASSWORD, type Servers } from '../servers.ts';
import type { Client, Lane } from '../writer.ts';

const REDIS_PORT = 6379;
const SENTINEL_PORT = 26_379;
const INTERVAL_MS = 20;
const TIMEOUT_MS = 1_000;
/** This timeout outlasts the write pause of a failover. */
const LONG_TIMEOUT_MS = 30_000;
/** Each of these hash tags belongs to a different one of three equal shards. */
const SHARD_TAGS = ['b', 'c', 'a'];

const strings = z.array(z.string());

/** Sends a command. An error reply closes the connection and throws. */
async function send(connection: Connection, command: string): Promise<RedisReply> {
  const reply = await sendCommands(connection, command);
  const code = getRedisErrorCode(reply);
  if (code === null) return reply;
  connection.close();
  throw new Error(`${command} failed with ${code}`);
}

async function logIn(host: string, port: number, timeoutMs = TIMEOUT_MS): Promise<Connection> {
  const connection = openConnection({ host, port, timeoutMs, maxBytes: 10_000_000 });
  await send(connection, `AUTH ${PASSWORD}`);
  return connection;
}

async function sendOnce(host: string, port: number, command: string): Promise<string> {
  const connection = await logIn(host, port);
  return String(await send(connection, command).finally(() => connection.close()));
}

function createClient(connection: Connection, key: string): Client {
  return {
    write: (value) => send(connection, `SADD ${key} ${value}`),
    read: async () => strings.parse(await send(connection, `SMEMBERS ${key}`)).map(Number),
    close: () => connection.close(),
  };
}

export function listClusterLanes({ addresses }: Servers): Lane[] {
  return SHARD_TAGS.map((tag, index) => ({
    name: `shard ${index + 1}`,
    intervalMs: INTERVAL_MS,
    async connect(suffix) {
      const key = `{${tag}}${suffix}`;
      // Every server but the shard's master answers with MOVED.
      const master = await Promise.any(
        [...addresses.values()].map((host) =>
          sendOnce(host, REDIS_PORT, `SCARD ${key}`).then(() => host),
        ),
      );
      return createClient(await logIn(master, REDIS_PORT), key);
    },
  }));
}

/**
 * Every lane asks a Sentinel for the master when it connects. The lane `polling` also asks before
 * each write, and the lane `connected` waits through a write pause instead of reconnecting.
 */
export function listSentinelLanes(servers: Servers): Lane[] {
  async function findMaster(sentinel: Connection): Promise<string> {
    const reply = await send(sentinel, 'SENTINEL GET-MASTER-ADDR-BY-NAME mymaster');
    const [pod = ''] = String(reply).split('.');
    return servers.addresses.get(pod) ?? assert.fail(`the master ${pod} has no address`);
  }
  return [
    { name: 'reconnecting', timeoutMs: TIMEOUT_MS, polls: false },
    { name: 'polling', timeoutMs: TIMEOUT_MS, polls: true },
    { name: 'connected', timeoutMs: LONG_TIMEOUT_MS, polls: false },
  ].map(({ name, timeoutMs, polls }) => ({
    name,
    intervalMs: INTERVAL_MS,
    async connect(key) {
      const sentinel = await logIn(servers.pickAddress(), SENTINEL_PORT);
      try {
        const master = await findMaster(sentinel);
        assert.match(await sendOnce(master, REDIS_PORT, 'INFO replication'), /role:master/);
        const client = createClient(await logIn(master, REDIS_PORT, timeoutMs), key);
        return {
          read: client.read,
          async write(value) {
            if (polls) assert.equal(await findMaster(sentinel), master);
            await client.write(value);
          },
          close() {
            sentinel.close();
            client.close();
          },
        };
      } catch (error) {
        sentinel.close();
        throw error;
      }
    },
  }));
}

export async function createCluster({ addresses }: Servers): Promise<void> {
  const hosts = [...addresses].sort().map(([, host]) => host);
  for (const host of hosts) await sendOnce(host, REDIS_PORT, 'PING');
  const create = ['--cluster', 'create', ...hosts.map((host) => `${host}:${REDIS_PORT}`)];
  await run('redis-cli', [
    '--pass',
    PASSWORD,
    ...create,
    '--cluster-replicas',
    '1',
    '--cluster-yes',
  ]);
}

/** A former master that still accepts writes has no replica, so it fails this check too. */
export async function assertReplicasSynced({ addresses }: Servers): Promise<void> {
  for (const host of addresses.values()) {
    assert.match(
      await sendOnce(host, REDIS_PORT, 'INFO replication'),
      /role:master.*state=online|master_link_status:up/s,
    );
  }
}
