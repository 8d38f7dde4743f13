import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../support/programs.ts';
import { start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';

/** `go.mod` pins the version of this module, and `go.sum` pins its contents. */
const MODULE = 'github.com/nats-io/nats-server/v2';

/** Builds NATS and defines three servers with JetStream, whose meta group needs a majority. */
export async function buildNats(): Promise<System> {
  const program = join(getWorkspace().directory, 'nats-server');
  const flags = ['-o', program, '-trimpath', '-buildvcs=false'];
  await run('go', ['build', '-C', import.meta.dirname, ...flags, MODULE]);
  return {
    profile: 'nats',
    label: 'nats',
    size: 3,
    observers: [],
    pollIntervalMs: 500,
    prepare: (place) => writeFile(join(place.directory, 'nats.conf'), renderConfig(place)),
    start: ({ directory, pod }) =>
      start({
        namespace: pod.namespace,
        uid: UIDS.application,
        workingDirectory: directory,
        logFile: join(directory, 'nats.log'),
        command: [program, '--config', join(directory, 'nats.conf')],
      }),
    form: async () => {},
    isServing: async (place) =>
      (await runInPod(place, ['curl', '--silent', '--fail', 'http://127.0.0.1:8222/healthz'])) !==
      null,
  };
}

function renderConfig({ directory, pod, fabric }: Place): string {
  const routes = fabric.pods.map(({ address }) => `"nats://${address}:6222"`).join(', ');
  return [
    `server_name: "${pod.name}"`,
    'port: 4222',
    'http: "127.0.0.1:8222"',
    `jetstream { store_dir: "${join(directory, 'jetstream')}" }`,
    `cluster { name: "lab", port: 6222, routes: [${routes}] }`,
    '',
  ].join('\n');
}
