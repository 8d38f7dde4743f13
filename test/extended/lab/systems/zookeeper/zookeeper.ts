import { chown, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Fabric, Pod } from '../../harness/fabric.ts';
import { type RunningProcess, start, UIDS } from '../../harness/processes.ts';
import { isServing } from '../../harness/sample.ts';
import type { Place, System } from '../../harness/system.ts';

export const PORTS = { client: 2181, quorum: 2888, election: 3888 } as const;

/**
 * The values of ZooKeeper's sample configuration. Their product is the timeout for a silent peer.
 */
export const TICK_TIME_MS = 2000;
export const SYNC_LIMIT_TICKS = 5;

/** A ZooKeeper release as jars for the class path. */
export interface Release {
  readonly version: string;
  readonly classPath: readonly string[];
}

/** Debian's package, which names its dependencies in the jar's manifest. */
export const DEBIAN: Release = {
  version: '3.8 (Debian)',
  classPath: [
    '/usr/share/java/zookeeper.jar',
    '/usr/share/java/slf4j-simple.jar',
    '/usr/share/java/netty-codec.jar',
  ],
};

export interface ServerOptions {
  readonly release: Release;
  /** Indexes of the pods that have no vote. */
  readonly observers: readonly number[];
  /** Further lines of zoo.cfg, such as `quorumListenOnAllIPs=true`. */
  readonly configuration: readonly string[];
  /** Further options of the JVM, such as `-Djava.net.preferIPv4Stack=true`. */
  readonly jvm: readonly string[];
  /** The name or address of each member in `server.N`. */
  readonly getHost: (pod: Pod) => string;
  /** Replaces the generated `server.N` lines. */
  readonly serverLines?: readonly string[];
  /** Wraps the server's command, for example to preload a library. */
  readonly within: (command: readonly string[]) => readonly string[];
}

export const DEFAULT_SERVER_OPTIONS: ServerOptions = {
  release: DEBIAN,
  observers: [],
  configuration: [],
  jvm: [],
  getHost: (pod) => pod.address,
  within: (command) => command,
};

export interface ZooKeeperLayout {
  readonly label: string;
  /** The default is three members. */
  readonly size?: number;
  readonly server?: Partial<ServerOptions>;
  /** Replaces server options for one pod. The lab calls it again before each start. */
  readonly serverOfPod?: (pod: Pod, fabric: Fabric) => Partial<ServerOptions>;
}

export function defineZooKeeper({ label, size = 3, server, serverOfPod }: ZooKeeperLayout): System {
  const common = { ...DEFAULT_SERVER_OPTIONS, ...server };
  const getOptions = ({ pod, fabric }: Place) => ({ ...common, ...serverOfPod?.(pod, fabric) });
  return {
    profile: 'zookeeper',
    label,
    size,
    observers: common.observers,
    prepare: (place) => prepareServer(place.directory, place.pod, place.fabric, getOptions(place)),
    start: (place) => startServer(place.directory, place.pod, getOptions(place)),
    srvrPort: PORTS.client,
    isServing: async (_, mode) => mode !== undefined && isServing(mode),
  };
}

/** Writes one server's files; its data directory outlives restarts, as a volume does. */
export async function prepareServer(
  directory: string,
  pod: Pod,
  fabric: Pick<Fabric, 'pods'>,
  options: ServerOptions,
): Promise<void> {
  await mkdir(join(directory, 'data'), { recursive: true });
  await writeFile(join(directory, 'data', 'myid'), `${getServerId(pod)}\n`);
  await writeFile(join(directory, 'zoo.cfg'), renderConfig(directory, pod, fabric, options));
  for (const path of [directory, join(directory, 'data'), join(directory, 'data', 'myid')]) {
    await chown(path, UIDS.application, UIDS.application);
  }
}

/** Starts one server with the files that `prepareServer` wrote. */
export function startServer(directory: string, pod: Pod, options: ServerOptions): RunningProcess {
  const heap = ['-Xms32m', '-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
  const settings = ['-Dzookeeper.forceSync=no', '-Dorg.slf4j.simpleLogger.showDateTime=true'];
  return start({
    namespace: pod.namespace,
    uid: UIDS.application,
    workingDirectory: directory,
    logFile: join(directory, 'zookeeper.log'),
    within: options.within,
    command: [
      'java',
      ...heap,
      ...settings,
      ...options.jvm,
      ...['-cp', options.release.classPath.join(':')],
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      join(directory, 'zoo.cfg'),
    ],
  });
}

function getServerId(pod: Pod): number {
  return pod.index + 1;
}

function renderConfig(
  directory: string,
  pod: Pod,
  fabric: Pick<Fabric, 'pods'>,
  options: ServerOptions,
): string {
  const lines = [
    `tickTime=${TICK_TIME_MS}`,
    'initLimit=10',
    `syncLimit=${SYNC_LIMIT_TICKS}`,
    `dataDir=${join(directory, 'data')}`,
    `clientPort=${PORTS.client}`,
    'maxClientCnxns=0',
    'admin.enableServer=false',
    ...options.configuration,
  ];
  if (options.observers.includes(pod.index)) lines.push('peerType=observer');
  if (options.serverLines !== undefined) {
    lines.push(...options.serverLines);
  } else if (fabric.pods.length > 1) {
    // A single server runs standalone and needs no server list.
    for (const member of fabric.pods) {
      const suffix = options.observers.includes(member.index) ? ':observer' : '';
      const ports = `${PORTS.quorum}:${PORTS.election}`;
      lines.push(`server.${getServerId(member)}=${options.getHost(member)}:${ports}${suffix}`);
    }
  }
  return `${lines.join('\n')}\n`;
}
