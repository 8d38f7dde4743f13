import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../../support/programs.ts';
import type { Pod } from '../../harness/fabric.ts';
import { type RunningProcess, start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System } from '../../harness/system.ts';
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
  observers: [],
  pollIntervalMs: 500,
  prepare: async () => {},
  start: (place) => startEtcd(place),
  form: async () => {},
  isServing: async (place) => (await runInPod(place, HEALTH_COMMAND)) !== null,
};

/** Three members of the newest etcd release, built from its Go module. */
export async function buildNewestEtcd(): Promise<System> {
  const program = join(getWorkspace().directory, 'etcd-program');
  const sources = fileURLToPath(new URL('./', import.meta.url));
  await run('go', ['build', '-C', sources, '-o', program, '-trimpath', '-buildvcs=false', '.']);
  return { ...etcd, label: 'etcd-newest', start: (place) => startEtcd(place, { program }) };
}

interface EtcdOptions {
  readonly program?: string;
  readonly initialCluster?: readonly Pod[];
  readonly flags?: readonly string[];
}

export function startEtcd(
  { directory, pod, fabric }: Place,
  { program = 'etcd', initialCluster = fabric.pods, flags = [] }: EtcdOptions = {},
): RunningProcess {
  const members = initialCluster.map(({ name, address }) => `${name}=http://${address}:2380`);
  return start({
    namespace: pod.namespace,
    uid: UIDS.application,
    workingDirectory: directory,
    logFile: join(directory, 'etcd.log'),
    command: [
      program,
      `--name=${pod.name}`,
      `--data-dir=${join(directory, 'data')}`,
      `--listen-peer-urls=http://${pod.address}:2380`,
      `--initial-advertise-peer-urls=http://${pod.address}:2380`,
      '--listen-client-urls=http://0.0.0.0:2379',
      `--advertise-client-urls=http://${pod.address}:2379`,
      `--initial-cluster=${members.join(',')}`,
      ...flags,
    ],
  });
}
