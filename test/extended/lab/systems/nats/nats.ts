import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Credentials, PASSWORD } from '../../harness/credentials.ts';
import { runDownload } from '../../harness/isolation.ts';
import { start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System, waitUntil } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';

/** `go.mod` pins the version of this module, and `go.sum` pins its contents. */
const MODULE = 'github.com/nats-io/nats-server/v2';

const SMALL_VOLUME_BYTES = 4 * 1024 * 1024;

interface NatsOptions {
  /**
   * Enables a login for clients and routes, and TLS on the client, route and monitoring ports, as
   * the `tls.enabled` values of the official chart do.
   */
  readonly credentials?: Credentials;
  /** Puts each server's store on a small file system of its own, which `fillVolume` can fill. */
  readonly hasSmallVolume?: boolean;
}

/** Builds NATS and defines three servers with JetStream, whose meta group needs a majority. */
export async function buildNats({
  credentials,
  hasSmallVolume,
}: NatsOptions = {}): Promise<System> {
  const healthArguments = buildMonitoringArguments('/healthz', credentials);
  const program = join(getWorkspace().directory, 'nats-server');
  const flags = ['-o', program, '-trimpath', '-buildvcs=false'];
  await runDownload('go', ['build', '-C', import.meta.dirname, ...flags, MODULE]);
  return {
    profile: 'nats',
    needsSize: 'The health check of NATS lists no members.',
    label: 'nats',
    size: 3,
    async prepare(place) {
      await mkdir(getStoreDirectory(place.directory));
      await writeFile(join(place.directory, 'nats.conf'), renderConfig(place, credentials));
    },
    start: ({ directory, pod }) =>
      start({
        namespace: pod.namespace,
        uid: UIDS.application,
        workingDirectory: directory,
        logFile: join(directory, 'nats.log'),
        command: [program, '--config', join(directory, 'nats.conf')],
        within: (command) =>
          hasSmallVolume ? wrapWithVolume(getStoreDirectory(directory), command) : command,
      }),
    isServing: async (place) =>
      (await runInPod(place, ['curl', '--silent', '--fail', ...healthArguments])) !== null,
  };
}

/**
 * Fills the volume of a server without credentials that was started with `hasSmallVolume`, and creates
 * streams until the server fails to write and shuts JetStream down.
 */
export async function fillVolume(place: Place): Promise<void> {
  const pid = await readFile(join(place.directory, 'nats.pid'), 'utf8');
  const filler = join('/proc', pid.trim(), 'root', getStoreDirectory(place.directory), 'filler');
  await assert.rejects(writeFile(filler, Buffer.alloc(SMALL_VOLUME_BYTES + 1)), { code: 'ENOSPC' });
  let streams = 0;
  await waitUntil('JetStream shuts down', async () => {
    const name = `lab${streams++}`;
    const body = JSON.stringify({ name, num_replicas: 3, description: 'x'.repeat(2_000) });
    const request = `CONNECT {}\r\nPUB $JS.API.STREAM.CREATE.${name} reply ${body.length}\r\n${body}\r\nPING\r\n`;
    const script = 'exec 3<>/dev/tcp/127.0.0.1/4222; printf %s "$0" >&3; grep -m 1 PONG <&3';
    await runInPod(place, ['bash', '-c', script, request]);
    const health = await runInPod(place, ['curl', '--silent', 'http://127.0.0.1:8222/healthz']);
    return health?.includes('JetStream not enabled') ?? false;
  });
}

/** Returns the index of the meta leader. The probe does not know NATS roles. */
export async function findMetaLeader(
  places: readonly Place[],
  credentials?: Credentials,
): Promise<number> {
  const [first] = places;
  assert.ok(first);
  const request = buildMonitoringArguments('/jsz', credentials);
  const response = await runInPod(first, ['curl', '--silent', ...request]);
  const { leader } = JSON.parse(response ?? '').meta_cluster;
  const index = places.findIndex(({ pod }) => pod.name === leader);
  assert.ok(index >= 0, `unknown meta leader ${leader}`);
  return index;
}

export async function findMetaFollower(
  places: readonly Place[],
  credentials?: Credentials,
): Promise<number> {
  return ((await findMetaLeader(places, credentials)) + 1) % places.length;
}

function buildMonitoringArguments(path: string, credentials?: Credentials): string[] {
  return credentials
    ? ['--cacert', credentials.ca, `https://127.0.0.1:8222${path}`]
    : [`http://127.0.0.1:8222${path}`];
}

function getStoreDirectory(directory: string): string {
  return join(directory, 'jetstream');
}

/** The volume is mounted in a new mount namespace, so it disappears when the server exits. */
function wrapWithVolume(path: string, command: readonly string[]): string[] {
  const script = `mount -t tmpfs -o size=${SMALL_VOLUME_BYTES} tmpfs "$0" && exec "$@"`;
  return ['unshare', '--mount', 'sh', '-c', script, path, ...command];
}

function renderConfig({ directory, pod, fabric }: Place, credentials?: Credentials): string {
  const user = credentials ? `lab:${PASSWORD}@` : '';
  const routes = fabric.pods.map(({ address }) => `"nats://${user}${address}:6222"`).join(', ');
  const renderSecurity = (...tlsOptions: string[]) =>
    credentials
      ? [
          `authorization { user: "lab", password: "${PASSWORD}" }`,
          'tls {',
          `cert_file: "${credentials.cert}"`,
          `key_file: "${credentials.key}"`,
          `ca_file: "${credentials.ca}"`,
          ...tlsOptions,
          '}',
        ]
      : [];
  return [
    `server_name: "${pod.name}"`,
    'port: 4222',
    `pid_file: "${join(directory, 'nats.pid')}"`,
    credentials ? 'https_port: 8222' : 'http: "127.0.0.1:8222"',
    ...renderSecurity(),
    `jetstream { store_dir: "${getStoreDirectory(directory)}" }`,
    `cluster { name: "lab", port: 6222, routes: [${routes}]`,
    // The routes are pod addresses, which the lab's certificate does not name.
    ...renderSecurity('insecure: true'),
    '}',
    '',
  ].join('\n');
}
