import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchCondaProgram } from '../../harness/conda.ts';
import { start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System, waitUntil } from '../../harness/system.ts';

const VERSION = '1.7.3';
const SIZE = 3;

/** Three Consul servers with the default timeouts. They never elect a leader if `bootstrapExpect` is above three. */
export async function fetchConsul(bootstrapExpect = SIZE): Promise<System> {
  const program = await fetchCondaProgram('consul', VERSION);
  return {
    profile: 'consul',
    label: 'consul',
    size: SIZE,
    observers: [],
    pollIntervalMs: 500,
    prepare: (place) =>
      writeFile(join(place.directory, 'consul.json'), renderConfig(place, bootstrapExpect)),
    start: ({ directory, pod }) =>
      start({
        namespace: pod.namespace,
        uid: UIDS.application,
        workingDirectory: directory,
        logFile: join(directory, 'consul.log'),
        command: [program, 'agent', '-config-file=consul.json'],
      }),
    form: async () => {},
    isServing: async (place) => (await countVoters(place)) === SIZE,
  };
}

/** Waits until the Raft configuration has the given number of voters. Autopilot removes and promotes servers with a delay. */
export function waitForVoters(place: Place, count: number): Promise<void> {
  return waitUntil(`Consul has ${count} voters`, async () => (await countVoters(place)) === count);
}

async function countVoters(place: Place): Promise<number> {
  const response = await runInPod(place, [
    'curl',
    '--silent',
    'http://127.0.0.1:8500/v1/operator/raft/configuration',
  ]);
  return response?.match(/"Voter":true/g)?.length ?? 0;
}

function renderConfig({ pod, fabric }: Place, bootstrapExpect: number): string {
  return JSON.stringify({
    server: true,
    node_name: pod.name,
    data_dir: 'data',
    bootstrap_expect: bootstrapExpect,
    advertise_addr: pod.address,
    client_addr: '0.0.0.0',
    retry_join: fabric.pods.filter((peer) => peer !== pod).map(({ address }) => address),
    retry_interval: '3s',
    disable_update_check: true,
    disable_anonymous_signature: true,
  });
}
