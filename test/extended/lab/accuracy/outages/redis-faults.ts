/** The commands with which the states of Redis inject their faults. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { getMember, type Member } from '../../harness/members.ts';
import type { Place } from '../../harness/system.ts';
import { runCli } from '../../systems/redis/redis.ts';
import { sendToRedis as send, sendToSentinel } from '../../systems/redis/sentinel-client.ts';
import type { Cluster } from '../others/faults.ts';

export async function configure(members: readonly Member[], settings: string): Promise<void> {
  for (const member of members) assert.equal(await send(member, `CONFIG SET ${settings}`), 'OK');
}

export function getMaster(cluster: Cluster): Member {
  return getMember(cluster, 0);
}

export async function readNumber(member: Member, field: string): Promise<number> {
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(await send(member, 'INFO'))?.[1]);
}

export async function monitor(member: Member, address: string): Promise<void> {
  await sendToSentinel(
    member,
    'SENTINEL REMOVE lab',
    `SENTINEL MONITOR lab ${address} 6379 2`,
    'SENTINEL SET lab down-after-milliseconds 5000',
  );
}

/** Returns the address of the lab's own router, on which no Redis server listens. */
export function getDeadAddress({ pod }: Place): string {
  return pod.address.replace(/\d+$/, '1');
}

export async function separateMasters({ members }: Cluster): Promise<void> {
  for (const member of members) await sendToSentinel(member, 'SENTINEL REMOVE lab');
  for (const member of members) await send(member, 'REPLICAOF NO ONE');
  for (const member of members) await monitor(member, member.pod.address);
}

const held: Socket[] = [];

/** Lowers the limit below the number of clients, through a connection that stays open for the repair. */
export async function reachMaxClients({ pod }: Member): Promise<void> {
  const socket = connect(6379, pod.address).on('error', () => {});
  held.push(socket);
  socket.write('CONFIG SET maxclients 1\r\n');
  await once(socket, 'data');
}

export async function raiseMaxClients(): Promise<void> {
  for (const socket of held.splice(0)) socket.end('CONFIG SET maxclients 1000\r\n');
}

/** Saves data that the server's next start loads for five minutes, during which it answers LOADING. */
export async function prepareSlowLoad(member: Member, key = 'slow'): Promise<void> {
  const fill = `for i = 1, 3000 do redis.call('SET', '{${key}}' .. i, string.rep('x', 1100)) end`;
  await runCli(member, ['EVAL', fill, '1', key]);
  assert.equal(await send(member, 'CONFIG SET rdbcompression no', 'SAVE'), 'OK');
  await appendFile(
    join(member.directory, 'redis.conf'),
    'key-load-delay 100000\nloading-process-events-interval-bytes 1024\n',
  );
}
