import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../../support/programs.ts';
import { fetchPinnedJars } from '../../harness/jars.ts';
import type { RunningProcess } from '../../harness/processes.ts';
import { type Place, runInPod, type System, startInPod } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';

const VERSION = '4.4.0';
/** An arbitrary UUID that all nodes share. */
const CLUSTER_ID = 'cXVvcnVtLXByb2JlLWxhYg';
const HEAP = ['-Xms48m', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];

export interface TlsFiles {
  /** Distinguishes the ensembles of one test run. */
  readonly label: string;
  readonly certificate: string;
  /** The key, followed by the certificate. */
  readonly keyStore: string;
  /** The value for the probe's `--server-client-config`. */
  readonly clientConfig: string;
}

/** Creates one self-signed certificate that all servers and probes present and trust. */
export async function createTlsFiles(label: string): Promise<TlsFiles> {
  const directory = join(getWorkspace().directory, `${label}-tls`);
  await mkdir(directory);
  const key = join(directory, 'kafka.key');
  const certificate = join(directory, 'kafka.crt');
  const keyStore = join(directory, 'kafka.pem');
  const clientConfig = join(directory, 'server.yaml');
  await run('openssl', [
    ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'],
    ...['-keyout', key, '-out', certificate],
    ...['-subj', '/CN=kafka', '-addext', 'subjectAltName=DNS:kafka'],
  ]);
  await writeFile(keyStore, Buffer.concat([await readFile(key), await readFile(certificate)]));
  await writeFile(
    clientConfig,
    'tls_config: {ca_file: kafka.crt, cert_file: kafka.crt, key_file: kafka.key, server_name: kafka}\n',
  );
  await run('chmod', ['-R', 'a+rX', directory]);
  return { label, certificate, keyStore, clientConfig };
}

/**
 * Three controllers, which can also be brokers. With `tls`, the controllers require mutual TLS. With
 * `dynamicVoters`, the quorum is dynamic and only that many controllers vote. `metadataVersion`
 * replaces the release's own `metadata.version`.
 */
export async function fetchKafka(
  roles: 'controller' | 'broker,controller',
  tls: TlsFiles | null = null,
  dynamicVoters: number | null = null,
  metadataVersion: string | null = null,
): Promise<System> {
  const classPath = (await fetchPinnedJars('kafka', VERSION)).join(':');
  const kind = roles === 'controller' ? 'kafka-controllers' : 'kafka-combined';
  const label = metadataVersion === null ? kind : `kafka-${metadataVersion}`;
  return {
    profile: 'kafka-kraft',
    needsProfile: 'Other programs use the usual ports of Kafka too.',
    needsSize: 'Brokers use the same port as the controllers.',
    label: tls?.label ?? (dynamicVoters === null ? label : `kafka-dynamic-${dynamicVoters}`),
    size: 3,
    async prepare(place) {
      const config = renderConfig(place, roles, tls, dynamicVoters !== null);
      await writeFile(join(place.directory, 'server.properties'), config);
      const format = ['kafka.tools.StorageTool', 'format', '--cluster-id', CLUSTER_ID];
      await run('java', [
        '-Xmx128m',
        '-cp',
        classPath,
        ...format,
        ...(dynamicVoters === null ? [] : listInitialControllers(place, dynamicVoters)),
        ...(metadataVersion === null ? [] : ['--release-version', metadataVersion]),
        '--config',
        join(place.directory, 'server.properties'),
      ]);
    },
    start: (place) => startKafka(place, classPath),
    isServing: async (place) => (await accepts(place)) && isWithLeader(await readLastState(place)),
  };
}

/** Returns the arguments that format a controller of a dynamic quorum, in which the first pods vote. */
function listInitialControllers({ pod, fabric }: Place, count: number): string[] {
  if (pod.index >= count) return ['--no-initial-controllers'];
  const voters = fabric.pods.slice(0, count).map(({ index, address }) => {
    const directoryId = Buffer.alloc(16, index + 1).toString('base64url');
    return `${index + 1}@${address}:9093:${directoryId}`;
  });
  return ['--initial-controllers', voters.join(',')];
}

/** Reads the last Raft state from the log, because the published jars have no tool to query it. */
async function readLastState({ directory }: Place): Promise<string> {
  const log = await readFile(join(directory, 'kafka.log'), 'utf8').catch(() => '');
  return /.*Completed transition to (\w+)/s.exec(log)?.[1] ?? 'none';
}

function isWithLeader(state: string): boolean {
  return state === 'Leader' || state === 'FollowerState';
}

/** A killed server's log still ends with its last state. */
async function accepts(place: Place): Promise<boolean> {
  return (await runInPod(place, ['bash', '-c', `</dev/tcp/${place.pod.address}/9093`])) !== null;
}

function startKafka({ directory, pod }: Place, classPath: string): RunningProcess {
  return startInPod({ directory, pod }, 'kafka.log', [
    'java',
    ...HEAP,
    '-cp',
    classPath,
    'kafka.Kafka',
    join(directory, 'server.properties'),
  ]);
}

function renderConfig(
  { directory, pod, fabric }: Place,
  roles: string,
  tls: TlsFiles | null,
  isDynamic: boolean,
): string {
  const combined = roles !== 'controller';
  const voters = fabric.pods.map(({ index, address }) => `${index + 1}@${address}:9093`).join(',');
  const seeds = fabric.pods.map(({ address }) => `${address}:9093`).join(',');
  const lines = [
    `process.roles=${roles}`,
    `node.id=${pod.index + 1}`,
    isDynamic
      ? `controller.quorum.bootstrap.servers=${seeds}`
      : `controller.quorum.voters=${voters}`,
    'controller.listener.names=CONTROLLER',
    `listeners=${combined ? 'PLAINTEXT://:9092,' : ''}CONTROLLER://:9093`,
    `advertised.listeners=${combined ? `PLAINTEXT://${pod.address}:9092,` : ''}CONTROLLER://${pod.address}:9093`,
    `listener.security.protocol.map=CONTROLLER:${tls === null ? 'PLAINTEXT' : 'SSL'},PLAINTEXT:PLAINTEXT`,
    ...(tls === null ? [] : listTlsSettings(tls)),
    // A fetch must finish within the request timeout of 2 s, even on a throttled link.
    'controller.quorum.fetch.max.bytes=65536',
    `log.dirs=${join(directory, 'data')}`,
    'offsets.topic.replication.factor=3',
    // The default of 128 MiB would be most of the heap.
    'log.cleaner.dedupe.buffer.size=4194304',
  ];
  return `${lines.join('\n')}\n`;
}

function listTlsSettings({ certificate, keyStore }: TlsFiles): string[] {
  return [
    'ssl.client.auth=required',
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${keyStore}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${certificate}`,
    // The shared certificate does not name the pods' addresses.
    'ssl.endpoint.identification.algorithm=',
  ];
}
