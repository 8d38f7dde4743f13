/** Counts the log lines of the servers that are light enough to run all at once. */
import { readFile, writeFile } from 'node:fs/promises';
import { type Credentials, PASSWORD } from '../harness/credentials.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { Member } from '../harness/members.ts';
import { NEEDS } from '../harness/requirements.ts';
import { type Place, runInPod, type System, waitUntil } from '../harness/system.ts';
import { fetchConsul } from '../systems/consul/consul.ts';
import { etcd, startEtcd } from '../systems/etcd/etcd.ts';
import { defineCluster, defineSentinels } from '../systems/redis/redis.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import { type Case, describeServerLogs } from './shared/server-logs.ts';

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
  startInFabric(
    fabric,
    'extended/lab/harness/writer.ts',
    [String(PORTS.client), pod.address],
    () => {},
  );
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

await describeServerLogs(CASES, CASES.length);
