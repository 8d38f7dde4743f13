import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../../support/programs.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';

/** Three MariaDB nodes. The first node to start bootstraps the cluster. */
export function defineGalera(): System {
  const hasRun = new Set<string>();
  return {
    profile: 'galera',
    needsSize: 'The sidecar reads no status from Galera.',
    label: 'galera',
    size: 3,
    prepare,
    start(place) {
      const { directory, pod } = place;
      const makes = pod.index === 0 && !hasRun.has(pod.name);
      hasRun.add(pod.name);
      return startInPod({ directory, pod }, 'mariadb.log', [
        'mariadbd',
        `--defaults-file=${join(directory, 'my.cnf')}`,
        ...(makes ? ['--wsrep-new-cluster'] : []),
      ]);
    },
    isServing: async (place) => (await readStatus(place, 'wsrep_cluster_status')) === 'Primary',
  };
}

async function prepare(place: Place): Promise<void> {
  const data = join(place.directory, 'data');
  await mkdir(data);
  await writeFile(join(place.directory, 'my.cnf'), renderConfig(place));
  await run('mariadb-install-db', [
    '--no-defaults',
    `--datadir=${data}`,
    // A starting server deletes the temporary tables of any other server that shares this directory.
    `--tmpdir=${place.directory}`,
    '--auth-root-authentication-method=normal',
    '--skip-test-db',
    '--user=root',
  ]);
}

async function readStatus(place: Place, name: string): Promise<string | null> {
  const answer = await runInPod(place, [
    'mariadb',
    '--no-defaults',
    `--socket=${join(place.directory, 'socket')}`,
    '--user=root',
    '--batch',
    '--skip-column-names',
    `--execute=SHOW STATUS LIKE '${name}'`,
  ]);
  return answer?.trim().split('\t')[1] ?? null;
}

function renderConfig({ directory, pod, fabric }: Place): string {
  const members = fabric.pods.map(({ address }) => address).join(',');
  return [
    '[client-server]',
    `socket=${join(directory, 'socket')}`,
    '[mysqld]',
    `datadir=${join(directory, 'data')}`,
    `pid-file=${join(directory, 'pid')}`,
    'bind-address=0.0.0.0',
    'binlog_format=ROW',
    'innodb_buffer_pool_size=32M',
    'innodb_autoinc_lock_mode=2',
    'wsrep_on=ON',
    'wsrep_provider=/usr/lib/galera/libgalera_smm.so',
    'wsrep_cluster_name=lab',
    `wsrep_cluster_address=gcomm://${members}`,
    `wsrep_node_address=${pod.address}`,
    `wsrep_node_name=${pod.name}`,
    'wsrep_sst_method=rsync',
    '',
  ].join('\n');
}
