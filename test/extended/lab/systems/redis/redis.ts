import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Credentials, PASSWORD } from '../../harness/credentials.ts';
import { combineProcesses, type RunningProcess } from '../../harness/processes.ts';
import { type Place, runInPod, type System, startInPod, waitUntil } from '../../harness/system.ts';

/** `redis-cli --cluster create` waits until the nodes have met. */
const FORMING_S = 30;

const COMMON = ['protected-mode no', 'save ""', 'daemonize no'];

const REDIS = 'redis-server';

/** Three masters with `replicas` replicas each, and the default timeouts. */
export function defineRedisCluster(replicas: 0 | 1): System {
  return defineCluster(REDIS, replicas === 0 ? 'redis-cluster' : 'redis-replicas', replicas);
}

/** Defines a cluster of any Redis-compatible server program. `credentials` enables TLS and a password. */
export function defineCluster(
  program: string,
  label: string,
  replicas: 0 | 1,
  credentials?: Credentials,
): System {
  const size = 3 * (1 + replicas);
  const settings = [
    ...listServerSettings(credentials),
    ...(credentials ? ['tls-cluster yes'] : []),
  ];
  const login = listLoginArguments(credentials);
  return {
    profile: 'redis-cluster',
    label,
    size,
    observers: Array.from({ length: size - 3 }, (_, index) => 3 + index),
    prepare: ({ directory }) =>
      writeFile(
        join(directory, 'redis.conf'),
        joinLines(...COMMON, ...settings, 'cluster-enabled yes', `dir ${directory}`),
      ),
    start: (place) => startRedis(program, place, 'redis.conf', []),
    async form(places) {
      const [first] = places;
      if (first === undefined) return;
      for (const place of places) await waitForPong(place, [...login, 'PING']);
      const nodes = places.map(({ pod }) => `${pod.address}:6379`);
      const create = ['--cluster', 'create', ...nodes, '--cluster-replicas', String(replicas)];
      if (
        (await runInPod(first, ['redis-cli', ...login, ...create, '--cluster-yes'], FORMING_S)) ===
        null
      ) {
        throw new Error('redis-cli could not create the cluster');
      }
    },
    isServing: async (place) =>
      /^cluster_state:ok\r?$/m.test((await runCli(place, [...login, 'CLUSTER', 'INFO'])) ?? ''),
  };
}

function listLoginArguments(credentials: Credentials | undefined): string[] {
  return credentials === undefined
    ? []
    : ['--tls', '--cacert', credentials.ca, '--no-auth-warning', '-a', PASSWORD];
}

function listServerSettings(credentials: Credentials | undefined): string[] {
  return [
    ...listListenerSettings(6379, credentials),
    ...(credentials ? [`masterauth ${PASSWORD}`, 'appendonly yes'] : []),
  ];
}

/**
 * With `credentials`, returns the settings of Bitnami's charts with `tls.enabled` and without
 * `tls.authClients`.
 */
function listListenerSettings(port: number, credentials: Credentials | undefined): string[] {
  if (credentials === undefined) return [`port ${port}`];
  const { ca, cert, key } = credentials;
  return [
    'port 0',
    `tls-port ${port}`,
    'tls-replication yes',
    'tls-auth-clients no',
    `tls-ca-cert-file ${ca}`,
    `tls-cert-file ${cert}`,
    `tls-key-file ${key}`,
    `requirepass ${PASSWORD}`,
  ];
}

/** A master, two replicas and a sentinel beside each. */
export const redisSentinel: System = defineSentinels(REDIS, 'redis-sentinel');

/** Defines the Sentinel ensemble for any Redis-compatible server program. `credentials` enables TLS and a password. */
export function defineSentinels(program: string, label: string, credentials?: Credentials): System {
  const sentinelArguments = [...listLoginArguments(credentials), '-p', '26379'];
  return {
    profile: 'redis-sentinel',
    label,
    size: 3,
    async prepare({ directory, pod, fabric }) {
      const [master] = fabric.pods;
      const following = pod.index === 0 ? [] : [`replicaof ${master?.address} 6379`];
      await writeFile(
        join(directory, 'redis.conf'),
        joinLines(...COMMON, ...listServerSettings(credentials), `dir ${directory}`, ...following),
      );
      await writeFile(
        join(directory, 'sentinel.conf'),
        joinLines(
          ...listListenerSettings(26379, credentials),
          'protected-mode no',
          `dir ${directory}`,
          `sentinel monitor lab ${master?.address} 6379 2`,
          ...(credentials ? [`sentinel auth-pass lab ${PASSWORD}`] : []),
          // A third of the default, so that a scenario takes a third of the time.
          'sentinel down-after-milliseconds lab 10000',
        ),
      );
    },
    start(place) {
      const server = startRedis(program, place, 'redis.conf', []);
      const sentinel = startRedis(program, place, 'sentinel.conf', ['--sentinel']);
      return {
        ...combineProcesses(sentinel, server),
        ended: Promise.all([server.ended, sentinel.ended]).then(([, how]) => how),
      };
    },
    form: (places) => waitForSentinels(places, credentials),
    // A write to the master that this Sentinel names must reach a replica. Without that condition,
    // an isolated master would count as serving, although a failover discards its writes.
    async isServing(place) {
      const query = [...sentinelArguments, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'lab'];
      const [master] = (await runCli(place, query))?.split('\n') ?? [];
      if (!master) return false;
      const script = 'printf "%s\\n" "SET lab written" "WAIT 1 1000" | redis-cli "$@"';
      const write = ['sh', '-c', script, 'sh', ...listLoginArguments(credentials), '-h', master];
      return /^OK\n[1-9]/.test((await runInPod(place, write)) ?? '');
    },
  };
}

function startRedis(
  program: string,
  place: Place,
  file: string,
  options: readonly string[],
): RunningProcess {
  return startInPod(place, `${file}.log`, [program, join(place.directory, file), ...options]);
}

export function runCli(place: Place, command: readonly string[]): Promise<string | null> {
  return runInPod(place, ['redis-cli', ...command]);
}

/**
 * A sentinel learns of replicas from the master's INFO, which it reads every 10 s. It never learns of one that
 * a test disconnects before then.
 */
export async function waitForSentinels(
  places: readonly Place[],
  credentials?: Credentials,
): Promise<void> {
  const query = [...listLoginArguments(credentials), '-p', '26379', 'INFO', 'sentinel'];
  for (const place of places)
    await waitUntil('the sentinel knows both replicas and the other sentinels', async () =>
      /slaves=2,sentinels=3/.test((await runCli(place, query)) ?? ''),
    );
}

export function waitForPong(place: Place, command: readonly string[]): Promise<void> {
  return waitUntil(
    'the server responds',
    async () => (await runCli(place, command))?.trim() === 'PONG',
  );
}

function joinLines(...all: readonly string[]): string {
  return `${all.join('\n')}\n`;
}
