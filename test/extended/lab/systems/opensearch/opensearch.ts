import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Ensemble } from '../../harness/ensemble.ts';
import { fetchPinnedJars } from '../../harness/jars.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';
import { JDK_17 } from '../openjdk/openjdk.ts';

const VERSION = '2.19.6';
const PROGRAM = 'LabNode.java';
const HEAP = ['-Xms64m', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
const CURL = ['curl', '--silent', '--fail', '--max-time', '1.5'];

/**
 * Three cluster-manager-eligible data nodes with the default timeouts. With `dataNodes`, the first
 * node is a dedicated cluster manager, and that many nodes without a vote follow it.
 */
export async function fetchOpenSearch({ dataNodes = 0 } = {}): Promise<System> {
  const observers = Array.from({ length: dataNodes }, (_, index) => index + 1);
  const size = dataNodes === 0 ? 3 : dataNodes + 1;
  const classPath = (await fetchPinnedJars('opensearch', VERSION)).join(':');
  return {
    profile: 'opensearch',
    label: 'opensearch',
    size,
    observers,
    async prepare(place) {
      await mkdir(join(place.directory, 'config'));
      await writeFile(
        join(place.directory, 'config', 'opensearch.yml'),
        renderConfig(place, observers),
      );
      const program = fileURLToPath(new URL(PROGRAM, import.meta.url));
      await copyFile(program, join(place.directory, PROGRAM));
    },
    start: ({ directory, pod }) =>
      startInPod({ directory, pod }, 'opensearch.log', [
        JDK_17.java,
        ...HEAP,
        // The JVM unpacks native libraries here and does not remove them if it is killed.
        `-Djava.io.tmpdir=${directory}`,
        '-cp',
        classPath,
        PROGRAM,
        directory,
      ]),
    // The cluster manager handles this request, so it times out on a node that cannot reach one.
    isServing: async (place) => {
      const health = await get(place, '_cluster/health?cluster_manager_timeout=1s&timeout=1s');
      return health?.includes(`"number_of_nodes":${size},`) === true;
    },
  };
}

/** Returns the index of the cluster manager, according to the first member. */
export async function findClusterManager({ members }: Ensemble): Promise<number> {
  const [first] = members;
  const address = first === undefined ? null : await get(first, '_cat/cluster_manager?h=ip');
  const index = members.findIndex(({ pod }) => pod.address === address?.trim());
  if (index < 0) throw new Error(`no member is the elected cluster manager ${address}`);
  return index;
}

function get(place: Place, path: string): Promise<string | null> {
  return runInPod(place, [...CURL, `http://${place.pod.address}:9200/${path}`]);
}

function renderConfig({ pod, fabric }: Place, observers: readonly number[]): string {
  const managers = fabric.pods.filter(({ index }) => !observers.includes(index));
  const role = observers.includes(pod.index) ? 'data' : 'cluster_manager';
  const lines = [
    'cluster.name: lab',
    'cluster.routing.allocation.disk.threshold_enabled: false',
    `node.name: ${pod.name}`,
    `network.host: ${pod.address}`,
    `discovery.seed_hosts: [${fabric.pods.map(({ address }) => `"${address}"`).join(', ')}]`,
    `cluster.initial_cluster_manager_nodes: [${managers.map(({ name }) => name).join(', ')}]`,
    ...(observers.length === 0 ? [] : [`node.roles: [${role}]`]),
  ];
  return `${lines.join('\n')}\n`;
}
