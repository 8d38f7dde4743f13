/** Redis ensembles with a password and no persistence, whose servers, sentinels and sidecars a test controls separately. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { createRedisClient } from '../../../../../src/systems/shared/redis/status/adapter.ts';
import { getRedisErrorCode } from '../../../../../src/systems/shared/redis/status/resp.ts';
import type { ServerTarget } from '../../../../../src/systems/shared/status/connection.ts';
import { eventually } from '../../../../support/eventually.ts';
import { stageAgent, startAgent } from '../../harness/agent.ts';
import { PASSWORD } from '../../harness/credentials.ts';
import { forwardToNamespace } from '../../harness/diagnose-kubectl.ts';
import { createFabric } from '../../harness/fabric.ts';
import { buildMemberArguments, createMembers, type Member } from '../../harness/members.ts';
import type { RunningProcess } from '../../harness/processes.ts';
import { type System, startInPod } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';
import { SHARDS } from './cluster-client.ts';

export const REDIS_PORT = 6379;
export const SENTINEL_PORT = 26_379;
export const LOGIN = { authorization: `Bearer ${PASSWORD}`, tls: null };
/** A client waits longer than a handover may pause it. */
const TIMEOUT_MS = 30_000;

/** Sends a command, and resolves to the reply as text or to its error code. */
export type Send = (command: string) => Promise<string>;

export interface RedisMember extends Member {
  readonly redis: Send;
  readonly sentinel: Send;
}

export interface RedisEnsemble {
  readonly profile: string;
  /** The first member starts as a master. */
  readonly members: readonly [RedisMember, RedisMember, RedisMember, ...RedisMember[]];
  readonly loginArgument: string;
}

interface Options {
  readonly port?: number;
  readonly downAfterMs?: number;
  /** More lines for redis.conf by member index. */
  readonly settings?: readonly string[];
  readonly sidecarsLogIn?: boolean;
}

export async function openTarget(
  t: TestContext,
  { pod }: Member,
  port: number,
): Promise<ServerTarget> {
  const forward = await forwardToNamespace(pod.namespace, port);
  t.after(() => forward.close());
  return {
    host: '127.0.0.1',
    port: forward.port,
    client: LOGIN,
    timeoutMs: TIMEOUT_MS,
    maxBytes: 65_536,
  };
}

/** The client keeps its connection, and opens another if the server has closed it. */
export async function connect(t: TestContext, member: Member, port: number): Promise<Send> {
  const target = await openTarget(t, member, port);
  const client = createRedisClient();
  t.after(() => client.close());
  return async (command) => {
    const [reply] = await (await client.connect(target))([command.split(' ')]);
    return getRedisErrorCode(reply) ?? String(reply);
  };
}

export async function waitForReply(send: Send, command: string, expected: RegExp): Promise<void> {
  await eventually({
    what: `the reply to ${command} matches`,
    withinMs: TIMEOUT_MS,
    async check() {
      assert.match(await send(command), expected);
      return true;
    },
  });
}

let ensembleCount = 0;

async function startServers(
  t: TestContext,
  profile: 'redis-cluster' | 'redis-sentinel',
  size: number,
  { port = REDIS_PORT, downAfterMs = 30_000, settings = [], sidecarsLogIn = true }: Options,
): Promise<RedisEnsemble> {
  ensembleCount += 1;
  const label = `redis${ensembleCount}`;
  const fabric = await createFabric(label, size);
  t.after(() => fabric.remove());
  const master = `${fabric.pods[0]?.address} ${port}`;
  const system: System = {
    profile,
    label,
    size,
    async prepare({ directory, pod }) {
      const write = (name: string, ...lines: string[]) =>
        writeFile(join(directory, name), [`requirepass ${PASSWORD}`, ...lines, ''].join('\n'));
      const replication = pod.index === 0 ? '' : `replicaof ${master}`;
      await write(
        'redis.conf',
        `port ${port}`,
        `masterauth ${PASSWORD}`,
        'save ""',
        'repl-diskless-sync-delay 0',
        'repl-ping-replica-period 1',
        profile === 'redis-cluster' ? 'cluster-enabled yes' : replication,
        settings[pod.index] ?? '',
      );
      await write(
        'sentinel.conf',
        `sentinel monitor lab ${master} 2`,
        `sentinel auth-pass lab ${PASSWORD}`,
        `sentinel down-after-milliseconds lab ${downAfterMs}`,
      );
    },
    start: (place) => startInPod(place, 'redis.log', ['redis-server', './redis.conf']),
    isServing: () => assert.fail('these tests query the servers themselves'),
  };
  const { directory } = getWorkspace();
  await writeFile(join(directory, 'password'), PASSWORD);
  await writeFile(
    join(directory, 'server.yaml'),
    'basic_auth: { username: default, password_file: password }',
  );
  const loginArgument = `--server-client-config=${join(directory, 'server.yaml')}`;
  const code = await stageAgent();
  const members = await createMembers(system, fabric, {
    mesh: undefined,
    startSidecar: ({ directory, pod }) =>
      startAgent(code, directory, pod, [
        `--profile=${profile}`,
        ...buildMemberArguments(system, fabric.pods),
        `--pod-ip=${pod.address}`,
        '--ask=server,peers',
        ...(sidecarsLogIn ? [loginArgument] : []),
      ]),
  });
  const started: RedisMember[] = [];
  for (const member of members) {
    await member.server.start();
    const redis = await connect(t, member, port);
    await waitForReply(redis, 'PING', /PONG/);
    started.push({ ...member, redis, sentinel: await connect(t, member, SENTINEL_PORT) });
  }
  const [first, second, third, ...others] = started;
  assert.ok(first && second && third);
  return { profile, members: [first, second, third, ...others], loginArgument };
}

/** The sentinels start last, because they look for new replicas only every ten seconds. */
export async function startSentinels(
  t: TestContext,
  options: Options = {},
): Promise<RedisEnsemble & { readonly sentinels: readonly RunningProcess[] }> {
  const ensemble = await startServers(t, 'redis-sentinel', 3, options);
  const { members } = ensemble;
  for (const { redis } of members.slice(1)) await waitForReply(redis, 'ROLE', /connected/);
  const sentinels = members.map((member) =>
    startInPod(member, 'sentinel.log', ['redis-server', './sentinel.conf', '--sentinel']),
  );
  for (const { sentinel } of members)
    await waitForReply(sentinel, 'INFO sentinel', /slaves=2,sentinels=3/);
  return { ...ensemble, sentinels };
}

/** Member N is the master of shard N, and member N + 3 is its replica. */
export async function startCluster(
  t: TestContext,
  size: 3 | 6,
  options: Options = {},
): Promise<RedisEnsemble> {
  const ensemble = await startServers(t, 'redis-cluster', size, options);
  const { members } = ensemble;
  for (const [index, { redis }] of members.entries()) {
    await redis(`CLUSTER SET-CONFIG-EPOCH ${index + 1}`);
    const master = members[index - SHARDS.length];
    if (master === undefined) await redis(`CLUSTER ADDSLOTSRANGE ${SHARDS[index]?.slots}`);
    for (const { pod } of members.slice(0, index))
      await redis(`CLUSTER MEET ${pod.address} ${REDIS_PORT}`);
    if (master !== undefined)
      await waitForReply(redis, `CLUSTER REPLICATE ${await master.redis('CLUSTER MYID')}`, /OK/);
  }
  for (const { redis } of members) {
    await waitForReply(redis, 'CLUSTER INFO', /cluster_state:ok/);
    await waitForReply(redis, 'INFO replication', /role:master|master_link_status:up/);
    await waitForReply(
      redis,
      'CLUSTER NODES',
      new RegExp(`(?:slave.*){${size - SHARDS.length}}`, 's'),
    );
  }
  return ensemble;
}
