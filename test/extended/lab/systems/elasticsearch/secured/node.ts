import { copyFile, mkdir, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../../../../support/programs.ts';
import { type Credentials, PASSWORD } from '../../../harness/credentials.ts';
import { type Place, runInPod, type System, startInPod } from '../../../harness/system.ts';
import { getWorkspace } from '../../../harness/workspace.ts';
import { fetchJdk } from '../../openjdk/openjdk.ts';

/** The only user of the secured Elasticsearch and OpenSearch clusters. */
export const USERNAME = 'probe';
/** The server's log, in a member's directory. */
export const LOG_FILE = 'server.log';

const HEAP = ['-Xms128m', '-Xmx384m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];

interface SecuredCluster {
  readonly profile: string;
  readonly credentials: Credentials;
  /** The location of the system's `SecuredNode.java`. */
  readonly launcher: URL;
  readonly libraries: readonly string[];
  /** The query parameter that limits the wait for the elected master. */
  readonly masterTimeoutParameter: string;
  /** Writes a node's modules and settings. Its `config` folder already contains the TLS files. */
  readonly prepare: System['prepare'];
}

/** Defines three Elasticsearch or OpenSearch nodes that need TLS and a login. */
export async function defineSecuredCluster(cluster: SecuredCluster): Promise<System> {
  const { profile, credentials } = cluster;
  const { java, javac } = await fetchJdk();
  const label = `${profile}-secured`;
  const compiled = join(getWorkspace().directory, `${label}-node`);
  const classPath = [compiled, ...cluster.libraries].join(':');
  await run(javac, ['-cp', classPath, '-d', compiled, fileURLToPath(cluster.launcher)]);
  return {
    profile,
    label,
    size: 3,
    async prepare(place) {
      const config = join(place.directory, 'config');
      await mkdir(config);
      for (const file of [credentials.ca, credentials.cert, credentials.key]) {
        await copyFile(file, join(config, basename(file)));
      }
      await cluster.prepare(place);
    },
    start: ({ directory, pod }) =>
      startInPod({ directory, pod }, LOG_FILE, [
        java,
        ...HEAP,
        // The JVM unpacks native libraries here and does not remove them if it is killed.
        `-Djava.io.tmpdir=${directory}`,
        '-cp',
        classPath,
        'SecuredNode',
        directory,
      ]),
    // The elected master handles this request, so it times out on a node that cannot reach one.
    async isServing(place) {
      const path = `/_cluster/health?${cluster.masterTimeoutParameter}=1s&timeout=1s`;
      return /"number_of_nodes":3\b/.test((await sendRequest(place, credentials, path)) ?? '');
    },
  };
}

/** Sends a request with the probe's login. Returns the headers and the body of any response. */
export function sendRequest(
  place: Place,
  { ca }: Credentials,
  path: string,
): Promise<string | null> {
  const access = ['--cacert', ca, '--user', `${USERNAME}:${PASSWORD}`];
  const url = `https://127.0.0.1:9200${path}`;
  return runInPod(place, ['curl', '--silent', '--include', ...access, url], 5);
}

/** Returns the settings that both systems share. The charts also listen on every address. */
export function listNetworkSettings({ pod, fabric }: Place): Record<string, unknown> {
  return {
    'cluster.name': 'lab',
    'cluster.routing.allocation.disk.threshold_enabled': false,
    'node.name': pod.name,
    'network.host': '0.0.0.0',
    'network.publish_host': pod.address,
    'discovery.seed_hosts': fabric.pods.map(({ address }) => address),
  };
}

/** Installs jars as a module or plugin. The descriptor's `name` is the name of its folder. */
export async function installPlugin(
  parent: string,
  jars: readonly string[],
  descriptor: Readonly<Record<string, string> & { name: string }>,
): Promise<void> {
  const folder = join(parent, descriptor.name);
  await mkdir(folder, { recursive: true });
  for (const jar of jars) await symlink(jar, join(folder, basename(jar)));
  const properties = { description: descriptor.name, 'java.version': '21', ...descriptor };
  const lines = Object.entries(properties).map(([key, value]) => `${key}=${value}\n`);
  await writeFile(join(folder, 'plugin-descriptor.properties'), lines.join(''));
}
