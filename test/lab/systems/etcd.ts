import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../support/programs.ts';
import { start, UIDS } from '../processes.ts';
import { getWorkspace } from '../workspace.ts';
import { runInPod, type System } from './system.ts';

/** Three members of Debian's release with etcd's own time-outs. */
export const etcd: System = defineEtcd('etcd', 'etcd');

/** The same of the newest release, built from its published module. */
export async function buildNewestEtcd(): Promise<System> {
  const program = join(getWorkspace().directory, 'etcd-program');
  const sources = fileURLToPath(new URL('../etcd/', import.meta.url));
  await run('go', ['build', '-C', sources, '-o', program, '-trimpath', '-buildvcs=false', '.']);
  return defineEtcd(program, 'etcd-newest');
}

function defineEtcd(program: string, label: string): System {
  return {
    profile: 'etcd',
    label,
    size: 3,
    observers: [],
    pollIntervalMs: 500,
    prepare: async () => {},
    start: ({ directory, pod, fabric }) =>
      start({
        namespace: pod.namespace,
        uid: UIDS.application,
        workingDirectory: directory,
        logFile: join(directory, 'etcd.log'),
        command: [
          program,
          ...['--name', pod.name, '--data-dir', join(directory, 'data')],
          ...['--listen-peer-urls', `http://${pod.address}:2380`],
          ...['--initial-advertise-peer-urls', `http://${pod.address}:2380`],
          ...['--listen-client-urls', 'http://0.0.0.0:2379'],
          ...['--advertise-client-urls', `http://${pod.address}:2379`],
          '--initial-cluster',
          fabric.pods.map(({ name, address }) => `${name}=http://${address}:2380`).join(','),
        ],
      }),
    form: async () => {},
    isServing: async (place) =>
      (await runInPod(place, [
        'env',
        'ETCDCTL_API=3',
        'etcdctl',
        '--command-timeout=1s',
        'endpoint',
        'health',
      ])) !== null,
  };
}
