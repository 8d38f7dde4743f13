/** Counts the lines that a single real server logs because of a sidecar without settings. */
import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { getField } from '../../../src/util/pure/json-fields.ts';
import { AGENT_PORT, stageAgent, startAgent } from '../harness/agent.ts';
import { type Credentials, PASSWORD, writeCredentials } from '../harness/credentials.ts';
import { createFabric } from '../harness/fabric.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { createMembers, getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS, type Requirement } from '../harness/requirements.ts';
import { type Place, runInPod, type System, waitUntil } from '../harness/system.ts';
import { fetchConsul } from '../systems/consul/consul.ts';
import { etcd, startEtcd } from '../systems/etcd/etcd.ts';
import { defineCluster, defineSentinels } from '../systems/redis/redis.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';

const MINUTE_MS = 60_000;
/** A server has finished starting if it has logged nothing for this long. */
const SILENCE_MS = 10_000;

interface Case {
  readonly title: string;
  readonly needs: readonly Requirement[];
  readonly define: (label: string, credentials: Credentials) => System | Promise<System>;
  /** The port that the server opens last. */
  readonly port: number;
  /** Configures the running server, or starts its clients. */
  readonly prepare?: (member: Member) => unknown;
  readonly state: string;
  /** The limits for the sidecar's first minute, and for its second one. */
  readonly maxLines: readonly [number, number];
}

const MNTR = '4lw.commands.whitelist=srvr,mntr,hash';

function defineZooKeeperCase(title: string, configuration: string[], more?: Partial<Case>): Case {
  return {
    title: `ZooKeeper, ${title}`,
    needs: NEEDS.ensemble,
    define: (label) => defineZooKeeper({ label, size: 1, server: { configuration } }),
    port: PORTS.client,
    state: 'serving',
    maxLines: [20, 6],
    ...more,
  };
}

function startWriter({ fabric, pod }: Member): void {
  startInFabric(fabric, 'lab/harness/writer.ts', [String(PORTS.client), pod.address], () => {});
}

async function defineTlsZooKeeper(label: string, { key, cert }: Credentials): Promise<System> {
  const store = `${key}.pem`;
  await writeFile(store, (await readFile(key, 'utf8')) + (await readFile(cert, 'utf8')));
  const configuration = [
    'clientPort=0',
    'secureClientPort=2281',
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
    `ssl.keyStore.location=${store}`,
    `ssl.trustStore.location=${store}`,
  ];
  return defineZooKeeper({ label, size: 1, server: { configuration } });
}

async function runAll(place: Place, ...commands: readonly string[]): Promise<void> {
  for (const command of commands)
    await waitUntil(command, async () => (await runInPod(place, command.split(' '), 30)) !== null);
}

const ETCDCTL = 'env ETCDCTL_API=3 etcdctl';
const ETCD = { needs: NEEDS.etcdTls, port: 2379, define: () => etcd, state: 'serving' };
const CLUSTER = {
  needs: NEEDS.redis,
  port: 16_379,
  define: (label: string) => defineCluster('redis-server', label, 0),
};
const SENTINEL = {
  needs: NEEDS.sentinel,
  port: 26_379,
  define: (label: string) => defineSentinels('redis-server', label),
};

const CASES: readonly Case[] = [
  defineZooKeeperCase('idle', []),
  defineZooKeeperCase('idle, with mntr', [MNTR]),
  defineZooKeeperCase('writes', [], { prepare: startWriter }),
  defineZooKeeperCase('writes, with mntr', [MNTR], { prepare: startWriter }),
  defineZooKeeperCase('SASL', [
    'enforce.auth.enabled=true',
    'enforce.auth.schemes=sasl',
    'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  ]),
  defineZooKeeperCase('TLS only', [], {
    define: defineTlsZooKeeper,
    port: 2281,
    state: 'unknown',
    maxLines: [0, 0],
  }),
  { ...ETCD, title: 'etcd, open', maxLines: [0, 0] },
  {
    ...ETCD,
    title: 'etcd, password',
    prepare: (member) =>
      runAll(member, `${ETCDCTL} user add root:${PASSWORD}`, `${ETCDCTL} auth enable`),
    maxLines: [6, 2],
  },
  {
    ...ETCD,
    title: 'etcd, TLS only',
    define: (_, { cert, key }) => ({
      ...etcd,
      start: (place) =>
        startEtcd(place, {
          flags: [`--cert-file=${cert}`, `--key-file=${key}`],
          clientScheme: 'https',
        }),
    }),
    state: 'unknown',
    maxLines: [3, 1],
  },
  {
    ...CLUSTER,
    title: 'Redis Cluster, open',
    prepare: (member) => runAll(member, 'redis-cli CLUSTER ADDSLOTSRANGE 0 16383'),
    state: 'serving',
    maxLines: [0, 0],
  },
  {
    ...CLUSTER,
    title: 'Redis Cluster, password',
    prepare: (member) => runAll(member, `redis-cli CONFIG SET requirepass ${PASSWORD}`),
    state: 'unauthorized',
    maxLines: [0, 0],
  },
  {
    ...CLUSTER,
    title: 'Redis Cluster, TLS only',
    define: (label, credentials) => defineCluster('redis-server', label, 0, credentials),
    state: 'unknown',
    maxLines: [4, 1],
  },
  {
    ...SENTINEL,
    title: 'Sentinel, open',
    prepare: (member) => runAll(member, 'redis-cli -p 26379 SENTINEL SET lab quorum 1'),
    state: 'serving',
    maxLines: [0, 0],
  },
  {
    ...SENTINEL,
    title: 'Sentinel, password',
    prepare: (member) =>
      runAll(
        member,
        `redis-cli -p 26379 SENTINEL SET lab auth-pass ${PASSWORD}`,
        `redis-cli CONFIG SET requirepass ${PASSWORD}`,
        `redis-cli -p 26379 ACL SETUSER default resetpass >${PASSWORD}`,
      ),
    state: 'unauthorized',
    maxLines: [0, 0],
  },
  {
    ...SENTINEL,
    title: 'Sentinel, TLS only',
    define: (label, credentials) => defineSentinels('redis-server', label, credentials),
    state: 'unknown',
    maxLines: [8, 2],
  },
  {
    title: 'Consul, open',
    needs: NEEDS.conda,
    define: () => fetchConsul(1),
    port: 8500,
    state: 'serving',
    maxLines: [0, 0],
  },
];

async function readLogs({ directory }: Place): Promise<string[][]> {
  const names = (await readdir(directory)).filter((name) => /(?<!^agent)\.log$/.test(name));
  const texts = await Promise.all(names.map((name) => readFile(join(directory, name), 'utf8')));
  return texts.map((text) => text.split('\n').slice(0, -1));
}

async function readLinesDuring(place: Place, durationMs: number): Promise<string[]> {
  const before = await readLogs(place);
  await sleep(durationMs);
  return (await readLogs(place)).flatMap((lines, index) => lines.slice(before[index]?.length));
}

async function readReport(place: Place): Promise<unknown> {
  const url = `http://127.0.0.1:${AGENT_PORT}/api/v1/report`;
  return JSON.parse((await runInPod(place, ['curl', '--silent', url], 30)) ?? 'null');
}

async function measure(t: TestContext, label: string, one: Case): Promise<void> {
  const system = await one.define(label, await writeCredentials(t, label, null));
  const code = await stageAgent();
  const fabric = await createFabric(label, 1);
  t.after(() => fabric.remove());
  const members = await createMembers({ ...system, label }, fabric, {
    mesh: undefined,
    startSidecar: ({ directory, pod }) => startAgent(code, directory, pod, []),
  });
  const member = getMember({ members }, 0);
  await member.server.start();
  const listener = new RegExp(`:${one.port.toString(16).padStart(4, '0')} 0+:0000 0A`, 'i');
  await waitUntil('the server listens', async () => listener.test(await member.socketTables()));
  await one.prepare?.(member);
  await waitUntil(
    'the server has finished starting',
    async () => (await readLinesDuring(member, SILENCE_MS)).length === 0,
  );
  await member.agent.start();
  const first = await readLinesDuring(member, MINUTE_MS);
  // A command can fall on both ends of a whole minute.
  const second = await readLinesDuring(member, MINUTE_MS - 500);
  t.diagnostic(`${one.title}: ${first.length} lines in minute 1, ${second.length} in minute 2`);
  const report = await readReport(member);
  assert.equal(getField(report, 'asked', 'server', 'state'), one.state, JSON.stringify(report));
  assert.ok(first.length <= one.maxLines[0], first.join('\n'));
  assert.ok(second.length <= one.maxLines[1], second.join('\n'));
}

const skips = await Promise.all(CASES.map(({ needs }) => checkRequirements(needs)));

describe('a sidecar without settings causes few log lines', { concurrency: true }, () => {
  for (const [index, one] of CASES.entries())
    it(one.title, { skip: skips[index] ?? false }, (t) => measure(t, `logs${index}`, one));
});
