import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchPinnedJars } from '../../harness/jars.ts';
import type { RunningProcess } from '../../harness/processes.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';
import { JDK_17 } from '../openjdk/openjdk.ts';

export const VERSION = '5.0.6';
const HEAP = ['-Xms128m', '-Xmx320m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
/** The subset of the Java module options in `conf/jvm17-server.options` that the lab needs. */
const EXPORTED = [
  'java.base/jdk.internal.misc',
  'java.management.rmi/com.sun.jmx.remote.internal.rmi',
  'java.rmi/sun.rmi.registry',
  'java.rmi/sun.rmi.server',
  'java.base/java.lang.ref',
];
const OPENED = [
  'java.base/java.lang.module',
  'java.base/jdk.internal.ref',
  'java.base/jdk.internal.math',
  'java.base/sun.nio.ch',
  'java.base/java.io',
  'java.base/java.nio',
  'java.base/java.lang',
  'java.base/java.util',
  'java.base/java.util.concurrent',
  'java.base/java.util.concurrent.atomic',
  'java.base/java.lang.reflect',
];
export const MODULES = [
  ...EXPORTED.map((name) => `--add-exports=${name}=ALL-UNNAMED`),
  ...OPENED.map((name) => `--add-opens=${name}=ALL-UNNAMED`),
];

interface Cassandra extends System {
  readonly startWith: (place: Place, jvmOptions: readonly string[]) => RunningProcess;
  /** Runs `nodetool` next to a node, and throws if it fails. */
  readonly runNodetool: (place: Place, command: string) => Promise<string>;
}

/** Three nodes, each a seed. `extraConfig` holds more lines for cassandra.yaml. */
export async function fetchCassandra(extraConfig: readonly string[] = []): Promise<Cassandra> {
  const classPath = (await fetchPinnedJars('cassandra', VERSION)).join(':');
  return {
    profile: 'cassandra',
    needsSize: 'A node that has just started knows only its seeds.',
    label: 'cassandra',
    size: 3,
    async prepare(place) {
      await writeConfig(place, 'lab', extraConfig);
      await writeFile(join(place.directory, 'logback.xml'), LOGGING);
    },
    start: (place) => startCassandra(place, classPath, []),
    startWith: (place, jvmOptions) => startCassandra(place, classPath, jvmOptions),
    async runNodetool(place, command) {
      const tool = [
        '-Duser.home=/tmp',
        '-cp',
        classPath,
        'org.apache.cassandra.tools.NodeTool',
        '-h',
        '127.0.0.1',
      ];
      const output = await runInPod(
        place,
        [JDK_17.java, '-Xmx64m', ...MODULES, ...tool, ...command.split(' ')],
        90,
      );
      return output ?? assert.fail(`nodetool ${command} failed`);
    },
    isServing: async (place) => (await isResponding(place)) && (await seesOthers(place)),
  };
}

/** Sends OPTIONS in the native protocol and expects SUPPORTED. */
async function isResponding(place: Place): Promise<boolean> {
  const request = '\\x04\\x00\\x00\\x00\\x05\\x00\\x00\\x00\\x00';
  const script = `exec 3<>/dev/tcp/${place.pod.address}/9042; printf '${request}' >&3; head -c 5 <&3 | od -An -tx1`;
  return (await runInPod(place, ['bash', '-c', script]))?.trim() === '84 00 00 00 06';
}

/** Whether the failure detector's latest log lines show any other node as up. */
async function seesOthers({ directory }: Place): Promise<boolean> {
  const log = await readFile(join(directory, 'cassandra.log'), 'utf8').catch(() => '');
  const life = log.slice(log.lastIndexOf('Cassandra version: '));
  const last = new Map<string, string>();
  for (const [, node = '', state = ''] of life.matchAll(/InetAddress \/(\S+) is now (UP|DOWN)/g)) {
    last.set(node, state);
  }
  return [...last.values()].includes('UP');
}

function startCassandra(
  { directory, pod }: Place,
  classPath: string,
  jvmOptions: readonly string[],
): RunningProcess {
  return startInPod({ directory, pod }, 'cassandra.log', [
    JDK_17.java,
    ...HEAP,
    ...MODULES,
    ...jvmOptions,
    `-Dcassandra.config=file://${join(directory, 'cassandra.yaml')}`,
    `-Dcassandra.storagedir=${join(directory, 'data')}`,
    '-Dcassandra.jmx.local.port=7199',
    // Without this flag, Cassandra closes its standard output after start-up.
    '-Dcassandra-foreground=yes',
    `-Dlogback.configurationFile=${join(directory, 'logback.xml')}`,
    '-cp',
    classPath,
    'org.apache.cassandra.service.CassandraDaemon',
  ]);
}

/** Spreads the nodes evenly over the ring of 64-bit tokens. With fixed tokens, the nodes can start simultaneously. */
function computeToken(index: number, nodes: number): bigint {
  return (BigInt(2 * index + 1 - nodes) * 2n ** 63n) / BigInt(nodes);
}

export function writeConfig(
  { directory, pod, fabric }: Place,
  clusterName = 'lab',
  extraConfig: readonly string[] = [],
): Promise<void> {
  const seeds = fabric.pods.map(({ address }) => address).join(',');
  const lines = [
    `cluster_name: ${clusterName}`,
    'partitioner: org.apache.cassandra.dht.Murmur3Partitioner',
    'endpoint_snitch: SimpleSnitch',
    'num_tokens: 1',
    `initial_token: ${computeToken(pod.index, fabric.pods.length)}`,
    'auto_bootstrap: false',
    'commitlog_sync: periodic',
    'commitlog_sync_period: 10000ms',
    `listen_address: ${pod.address}`,
    'rpc_address: 0.0.0.0',
    `broadcast_rpc_address: ${pod.address}`,
    'seed_provider:',
    '  - class_name: org.apache.cassandra.locator.SimpleSeedProvider',
    `    parameters: [{ seeds: "${seeds}" }]`,
    ...extraConfig,
  ];
  return writeFile(join(directory, 'cassandra.yaml'), `${lines.join('\n')}\n`);
}

export const LOGGING = `<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d %-5level %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
`;
