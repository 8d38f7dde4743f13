import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Credentials, PASSWORD } from '../../harness/credentials.ts';
import type { Pod } from '../../harness/fabric.ts';
import { runDownload } from '../../harness/isolation.ts';
import type { RunningProcess } from '../../harness/processes.ts';
import { type Place, runInPod, type System, startInPod, waitUntil } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';

const HEALTH_COMMAND = [
  'env',
  'ETCDCTL_API=3',
  'etcdctl',
  '--command-timeout=1s',
  'endpoint',
  'health',
];

/** Three members of Debian's etcd with the default timeouts. */
export const etcd: System = {
  profile: 'etcd',
  label: 'etcd',
  size: 3,
  prepare: async () => {},
  start: (place) => startEtcd(place),
  isServing: async (place) => (await runInPod(place, HEALTH_COMMAND)) !== null,
};

/** Returns the index of a member that does not lead. The loss of the leader makes the others unready during the election. */
export async function findEtcdFollower(members: readonly Place[]): Promise<number> {
  const command = ['env', 'ETCDCTL_API=3', 'etcdctl', 'endpoint', 'status', '--write-out=simple'];
  const statuses = await Promise.all(members.map((place) => runInPod(place, command, 5)));
  // The fifth column says whether the member leads.
  return statuses.findIndex((status) => status?.split(', ')[4] === 'false');
}

/** Three members of the newest etcd release, built from its Go module. */
export async function buildNewestEtcd(): Promise<System> {
  const program = await buildNewestProgram();
  return { ...etcd, label: 'etcd-newest', start: (place) => startEtcd(place, { program }) };
}

/**
 * The newest etcd as Bitnami's chart configures it with `auth.client.secureTransport`: clients use
 * TLS, and authentication is enabled once the cluster has formed. Tokens expire quickly, so that a
 * short test sees the probes log in again.
 */
export async function buildSecuredEtcd({ ca, cert, key }: Credentials): Promise<System> {
  const program = await buildNewestProgram();
  const flags = [
    `--cert-file=${cert}`,
    `--key-file=${key}`,
    `--auth-token=jwt,priv-key=${key},sign-method=ES256,ttl=10s`,
  ];
  const client = [
    'env',
    'ETCDCTL_API=3',
    'etcdctl',
    '--endpoints=https://127.0.0.1:2379',
    `--cacert=${ca}`,
  ];
  const succeeds = async (place: Place, ...command: string[]) =>
    (await runInPod(place, [...client, ...command], 5)) !== null;
  return {
    ...etcd,
    label: 'etcd-secured',
    pollIntervalMs: 2_000,
    start: (place) => startEtcd(place, { program, flags, clientScheme: 'https' }),
    async form([first]) {
      if (first === undefined) return;
      await waitUntil('etcd has a leader', () => succeeds(first, 'endpoint', 'health'));
      for (const command of [
        ['user', 'add', `root:${PASSWORD}`],
        ['user', 'grant-role', 'root', 'root'],
        ['user', 'add', `probe:${PASSWORD}`],
        ['auth', 'enable'],
      ]) {
        if (!(await succeeds(first, ...command)))
          throw new Error(`etcdctl ${command.join(' ')} failed`);
      }
    },
    isServing: (place) => succeeds(place, `--user=root:${PASSWORD}`, 'endpoint', 'health'),
  };
}

export async function buildNewestProgram(): Promise<string> {
  const program = join(getWorkspace().directory, 'etcd-program');
  const sources = fileURLToPath(new URL('./', import.meta.url));
  await runDownload('go', [
    'build',
    '-C',
    sources,
    '-o',
    program,
    '-trimpath',
    '-buildvcs=false',
    '.',
  ]);
  return program;
}

interface EtcdOptions {
  readonly program?: string;
  readonly initialCluster?: readonly Pod[];
  readonly clientScheme?: 'http' | 'https';
  readonly peerScheme?: 'http' | 'https';
  readonly flags?: readonly string[];
}

export function startEtcd(
  { directory, pod, fabric }: Place,
  {
    program = 'etcd',
    initialCluster = fabric.pods,
    flags = [],
    clientScheme = 'http',
    peerScheme = 'http',
  }: EtcdOptions = {},
): RunningProcess {
  const members = initialCluster.map(
    ({ name, address }) => `${name}=${peerScheme}://${address}:2380`,
  );
  return startInPod({ directory, pod }, 'etcd.log', [
    program,
    `--name=${pod.name}`,
    `--data-dir=${join(directory, 'data')}`,
    `--listen-peer-urls=${peerScheme}://${pod.address}:2380`,
    `--initial-advertise-peer-urls=${peerScheme}://${pod.address}:2380`,
    `--listen-client-urls=${clientScheme}://0.0.0.0:2379`,
    `--advertise-client-urls=${clientScheme}://${pod.address}:2379`,
    `--initial-cluster=${members.join(',')}`,
    ...flags,
  ]);
}
