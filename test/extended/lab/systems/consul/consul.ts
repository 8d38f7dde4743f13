import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchCondaProgram } from '../../harness/conda.ts';
import type { Credentials } from '../../harness/credentials.ts';
import { start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System, startInPod, waitUntil } from '../../harness/system.ts';

const VERSION = '1.7.3';
const SIZE = 3;
const MANAGEMENT_TOKEN = '00000000-0000-4000-8000-000000000001';
const OFFLINE_SETTINGS = { disable_update_check: true, disable_anonymous_signature: true };

/** Three Consul servers with the default timeouts. They never elect a leader if `bootstrapExpect` is above three. */
export async function fetchConsul(bootstrapExpect = SIZE): Promise<System> {
  const program = await fetchCondaProgram('consul', VERSION);
  return {
    profile: 'consul',
    needsSize: 'Client agents use the same port as the servers.',
    label: 'consul',
    size: SIZE,
    prepare: (place) =>
      writeFile(join(place.directory, 'consul.json'), renderConfig(place, bootstrapExpect)),
    start: (place) =>
      startInPod(place, 'consul.log', [program, 'agent', '-config-file=consul.json']),
    isServing: async (place) => (await countVoters(place)) === SIZE,
  };
}

/**
 * Three servers as HashiCorp's chart configures them with `global.tls.enabled` and
 * `global.acls.manageSystemACLs`. The probes get a token that has only `operator:read`.
 */
export async function fetchSecuredConsul(credentials: Credentials): Promise<System> {
  const settings = {
    ports: { http: -1, https: 8501 },
    ca_file: credentials.ca,
    cert_file: credentials.cert,
    key_file: credentials.key,
    verify_incoming_rpc: true,
    verify_outgoing: true,
    verify_server_hostname: true,
    acl: {
      enabled: true,
      default_policy: 'deny',
      down_policy: 'extend-cache',
      tokens: { master: MANAGEMENT_TOKEN, agent: MANAGEMENT_TOKEN },
    },
  };
  const isServing = async (place: Place) => (await countVoters(place, credentials)) === SIZE;
  return {
    ...(await fetchConsul()),
    label: 'consul-secured',
    prepare: (place) =>
      writeFile(join(place.directory, 'consul.json'), renderConfig(place, SIZE, settings)),
    async form([first]) {
      assert.ok(first);
      await waitUntil('all servers vote', () => isServing(first));
      const policy = { Name: 'probe', Rules: 'operator = "read"' };
      // This release starts in its legacy ACL mode, and accepts policies only after it has left it.
      await waitUntil(
        'Consul accepts the policy',
        async () => (await callApi(first, 'acl/policy', credentials, policy)) !== null,
      );
      const token = await callApi(first, 'acl/token', credentials, {
        Policies: [{ Name: 'probe' }],
      });
      await credentials.setToken(JSON.parse(token ?? '').SecretID);
    },
    isServing,
  };
}

/**
 * Returns a function that starts one in-memory Consul server on the fabric's own address, as the
 * storage of another system. The server ends when the fabric is removed.
 */
export async function fetchConsulStorage(): Promise<(place: Place) => Promise<void>> {
  const program = await fetchCondaProgram('consul', VERSION);
  return async ({ directory, fabric }) => {
    const config = join(directory, 'consul.json');
    await writeFile(
      config,
      JSON.stringify({ ...OFFLINE_SETTINGS, client_addr: fabric.nodeAddress }),
    );
    start({
      namespace: fabric.namespace,
      uid: UIDS.application,
      workingDirectory: directory,
      logFile: join(directory, 'consul.log'),
      command: [program, 'agent', '-dev', `-config-file=${config}`],
    });
  };
}

/** Waits until the Raft configuration has the given number of voters. Autopilot removes and promotes servers with a delay. */
export function waitForVoters(place: Place, count: number): Promise<void> {
  return waitUntil(`Consul has ${count} voters`, async () => (await countVoters(place)) === count);
}

function callApi(
  place: Place,
  path: string,
  credentials?: Credentials,
  body?: object,
): Promise<string | null> {
  const target = credentials
    ? [
        '--cacert',
        credentials.ca,
        '--header',
        `X-Consul-Token: ${MANAGEMENT_TOKEN}`,
        `https://127.0.0.1:8501/v1/${path}`,
      ]
    : [`http://127.0.0.1:8500/v1/${path}`];
  const data = body === undefined ? [] : ['--request', 'PUT', '--data', JSON.stringify(body)];
  return runInPod(place, ['curl', '--silent', '--fail', ...data, ...target]);
}

async function countVoters(place: Place, credentials?: Credentials): Promise<number> {
  const response = await callApi(place, 'operator/raft/configuration', credentials);
  return response?.match(/"Voter":true/g)?.length ?? 0;
}

function renderConfig({ pod, fabric }: Place, bootstrapExpect: number, settings = {}): string {
  return JSON.stringify({
    server: true,
    node_name: pod.name,
    data_dir: 'data',
    bootstrap_expect: bootstrapExpect,
    advertise_addr: pod.address,
    client_addr: '0.0.0.0',
    retry_join: fabric.pods.filter((peer) => peer !== pod).map(({ address }) => address),
    retry_interval: '3s',
    ...OFFLINE_SETTINGS,
    ...settings,
  });
}
