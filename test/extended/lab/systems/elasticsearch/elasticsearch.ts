import { copyFile, mkdir, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Ensemble } from '../../harness/ensemble.ts';
import { fetchPinnedJars } from '../../harness/jars.ts';
import type { RunningProcess } from '../../harness/processes.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';
import { JDK_17 } from '../openjdk/openjdk.ts';

const VERSION = '8.19.21';
const PROGRAM = 'LabNode.java';
const HEAP = ['-Xms64m', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
const CURL = ['curl', '--silent', '--fail', '--max-time', '1.5'];

/** Three master-eligible data nodes with the default timeouts. */
export async function fetchElasticsearch(): Promise<System> {
  const jars = await fetchPinnedJars('elasticsearch', VERSION);
  const isTransport = (jar: string): boolean => /^(netty|transport)-/.test(basename(jar));
  return {
    profile: 'elasticsearch',
    label: 'elasticsearch',
    size: 3,
    async prepare(place) {
      const transport = join(place.directory, 'modules', 'transport-netty4');
      await mkdir(transport, { recursive: true });
      for (const jar of jars.filter(isTransport)) {
        await symlink(jar, join(transport, basename(jar)));
      }
      await mkdir(join(place.directory, 'config'));
      await writeConfig(place);
      const program = fileURLToPath(new URL(PROGRAM, import.meta.url));
      await copyFile(program, join(place.directory, PROGRAM));
    },
    start: (place) =>
      startNode(
        place,
        jars.filter((jar) => !isTransport(jar)),
      ),
    // The elected master handles this request, so it times out on a node that cannot reach one.
    isServing: async (place) => {
      const health = await get(place, '_cluster/health?master_timeout=1s&timeout=1s');
      return health?.includes(`"number_of_nodes":${place.fabric.pods.length},`) === true;
    },
  };
}

/** Returns the index of the elected master, according to the first member. */
export async function findElectedMaster({ members }: Ensemble): Promise<number> {
  const [first] = members;
  const address = first === undefined ? null : await get(first, '_cat/master?h=ip');
  const index = members.findIndex(({ pod }) => pod.address === address?.trim());
  if (index < 0) throw new Error(`no member is the elected master ${address}`);
  return index;
}

function get(place: Place, path: string): Promise<string | null> {
  return runInPod(place, [...CURL, `http://${place.pod.address}:9200/${path}`]);
}

function startNode({ directory, pod }: Place, modules: readonly string[]): RunningProcess {
  return startInPod({ directory, pod }, 'elasticsearch.log', [
    JDK_17.java,
    ...HEAP,
    // The JVM unpacks native libraries here and does not remove them if it is killed.
    `-Djava.io.tmpdir=${directory}`,
    '--module-path',
    modules.join(':'),
    '--add-modules',
    'ALL-MODULE-PATH,jdk.net',
    '--add-opens=org.elasticsearch.server/org.elasticsearch.bootstrap=ALL-UNNAMED',
    PROGRAM,
    directory,
  ]);
}

/** Writes elasticsearch.yml. Without initial masters, the node never bootstraps a cluster. */
export function writeConfig(
  { directory, pod, fabric }: Place,
  initialMasters = fabric.pods,
): Promise<void> {
  const lines = [
    'cluster.name: lab',
    'cluster.routing.allocation.disk.threshold_enabled: false',
    `node.name: ${pod.name}`,
    `network.host: ${pod.address}`,
    `discovery.seed_hosts: [${fabric.pods.map(({ address }) => `"${address}"`).join(', ')}]`,
    `cluster.initial_master_nodes: [${initialMasters.map(({ name }) => name).join(', ')}]`,
  ];
  return writeFile(join(directory, 'config', 'elasticsearch.yml'), `${lines.join('\n')}\n`);
}
