import { mkdir, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../../../support/programs.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { fetchPinnedJars } from '../../harness/jars.ts';
import type { RunningProcess } from '../../harness/processes.ts';
import { getPodDnsName } from '../../harness/resolver.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';
import { fetchJdk, JDK_17, type Jdk } from '../openjdk/openjdk.ts';

const VERSION = '1.28.1';
const MANAGEMENT_VERSION = '2.6.0';
const HEAP = ['-Xms48m', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
export const PORTS = { web: 8080, protocol: 11443, zookeeper: 2181 } as const;
const PROVIDERS = 'org.apache.nifi.controller.state.providers';

/**
 * Three nodes of the real NiFi framework, with the default timeouts and embedded ZooKeeper. The web
 * application is not on Maven Central, so `nifi/Node.java` opens the web port instead.
 */
export async function fetchNifi(): Promise<System> {
  const jars = await fetchPinnedJars('nifi', VERSION);
  return await buildNifi(JDK_17, jars, ['Node']);
}

/** The same nodes with the real management server of NiFi 2, which needs Java 21. */
export async function fetchManagedNifi(): Promise<System> {
  const jars = [
    ...(await fetchPinnedJars('nifi', VERSION)),
    ...(await fetchPinnedJars('nifi/management', MANAGEMENT_VERSION)),
  ];
  return await buildNifi(await fetchJdk(), jars, [
    'management/ManagedNode',
    'management/NiFiServer',
    'Node',
  ]);
}

/** The first of `sources` is the main class. */
async function buildNifi(
  { java, javac }: Jdk,
  jars: readonly string[],
  sources: readonly [string, ...string[]],
): Promise<System> {
  const compiled = join(getWorkspace().directory, 'nifi-node');
  const paths = sources.map((name) => fileURLToPath(new URL(`./${name}.java`, import.meta.url)));
  await run(javac, ['-proc:none', '-cp', jars.join(':'), '-d', compiled, ...paths]);
  const program = ['-cp', [compiled, ...jars].join(':'), basename(sources[0])];
  return {
    profile: 'nifi',
    needsProfile: 'The sidecar would watch the embedded ZooKeeper.',
    needsSize: 'The health check of NiFi lists no members.',
    label: 'nifi',
    size: 3,
    pollIntervalMs: 1000,
    prepare,
    start: (place) => startNiFi(place, java, program),
    isServing: async (place) =>
      (await readWebStatus(place))[0] === `CONNECTED ${place.fabric.pods.length}`,
  };
}

interface Nodes {
  /** The node that receives the heartbeats. */
  readonly coordinator: number;
  readonly other: number;
  readonly third: number;
}

/** Queries the nodes for their roles. */
export async function findNodeRoles({ members }: Ensemble): Promise<Nodes> {
  for (const member of members) {
    const [, address] = await readWebStatus(member);
    const coordinator = members.findIndex(({ pod }) => pod.address === address);
    if (coordinator < 0) continue;
    return { coordinator, other: (coordinator + 1) % 3, third: (coordinator + 2) % 3 };
  }
  throw new Error('no node knows a coordinator');
}

/**
 * Returns one node's view of the cluster: the node count per state, and the coordinator's address.
 */
async function readWebStatus(place: Place): Promise<string[]> {
  const url = `http://${place.pod.address}:${PORTS.web}/`;
  return (await runInPod(place, ['curl', '--silent', url]))?.split('\n') ?? [];
}

function startNiFi(
  { directory, pod }: Place,
  java: string,
  program: readonly string[],
): RunningProcess {
  return startInPod({ directory, pod }, 'nifi.log', [
    java,
    ...HEAP,
    '-Dorg.slf4j.simpleLogger.showDateTime=true',
    ...program,
    join(directory, 'nifi.properties'),
  ]);
}

async function prepare({ directory, pod, fabric }: Place): Promise<void> {
  const zookeepers = fabric.pods.map(({ address }) => `${address}:${PORTS.zookeeper}`).join(',');
  await mkdir(join(directory, 'zookeeper'));
  await writeFile(join(directory, 'zookeeper', 'myid'), `${pod.index + 1}\n`);
  await writeFile(
    join(directory, 'zookeeper.properties'),
    joinLines(
      'tickTime=2000',
      'initLimit=10',
      'syncLimit=5',
      `dataDir=${join(directory, 'zookeeper')}`,
      `clientPort=${PORTS.zookeeper}`,
      ...fabric.pods.map(({ index, address }) => `server.${index + 1}=${address}:2888:3888`),
    ),
  );
  await writeFile(join(directory, 'state-management.xml'), renderStateConfig(zookeepers));
  // Without a hosts file, NiFi would wait seconds for each name lookup.
  await writeFile(
    join(getWorkspace().createEtcDirectory(pod.namespace), 'hosts'),
    joinLines(
      '# Kubernetes-managed hosts file.',
      `${pod.address} ${hostname()}`,
      `${pod.address} ${getPodDnsName(pod)} ${pod.name}`,
      ...fabric.pods.map(({ address, name }) => `${address} ${name}`),
    ),
  );
  // NiFi requires the framework bundle, although its classes are already on the class path.
  const bundle = join(directory, 'work', 'framework', 'nifi-framework-nar', 'META-INF');
  await mkdir(bundle, { recursive: true });
  await writeFile(
    join(bundle, 'MANIFEST.MF'),
    joinLines(
      'Manifest-Version: 1.0',
      'Nar-Group: org.apache.nifi',
      'Nar-Id: nifi-framework-nar',
      `Nar-Version: ${VERSION}`,
    ),
  );
  await writeFile(
    join(directory, 'nifi.properties'),
    joinLines(
      'flow.configuration.file=./flow.xml.gz',
      'flow.configuration.json.file=./flow.json.gz',
      'nar.library.directory=.',
      'nar.working.directory=work',
      'database.directory=database',
      'flowcontroller.graceful.shutdown.period=10 sec',
      'flowfile.repository.directory=flowfiles',
      'content.repository.directory.default=content',
      'state.management.configuration.file=state-management.xml',
      'state.management.provider.local=local',
      'state.management.provider.cluster=cluster',
      'state.management.embedded.zookeeper.start=true',
      'state.management.embedded.zookeeper.properties=zookeeper.properties',
      ...[
        'sensitive.props.key=quorum-probe-lab',
        'sensitive.props.algorithm=NIFI_PBKDF2_AES_GCM_256',
      ],
      `web.http.host=${pod.address}`,
      `web.http.port=${PORTS.web}`,
      'cluster.is.node=true',
      `cluster.node.address=${pod.address}`,
      `cluster.node.protocol.port=${PORTS.protocol}`,
      // By default, the first start waits five minutes for more nodes.
      `cluster.flow.election.max.candidates=${fabric.pods.length}`,
      `zookeeper.connect.string=${zookeepers}`,
      'zookeeper.root.node=/nifi',
    ).replaceAll(/^(?=.)/gm, 'nifi.'),
  );
}

function renderStateConfig(zookeepers: string): string {
  return joinLines(
    '<stateManagement>',
    `<local-provider><id>local</id><class>${PROVIDERS}.local.WriteAheadLocalStateProvider</class>`,
    '<property name="Directory">state</property></local-provider>',
    `<cluster-provider><id>cluster</id><class>${PROVIDERS}.zookeeper.ZooKeeperStateProvider</class>`,
    `<property name="Connect String">${zookeepers}</property>`,
    '<property name="Root Node">/nifi</property>',
    '<property name="Access Control">Open</property></cluster-provider>',
    '</stateManagement>',
  );
}

function joinLines(...all: readonly string[]): string {
  return `${all.join('\n')}\n`;
}
