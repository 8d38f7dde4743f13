import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchCondaProgram } from '../../harness/conda.ts';
import { start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System, waitUntil } from '../../harness/system.ts';

const VERSION = '2.0.1';
const ADMIN_TIMEOUT_SECONDS = 60;

/** Stops Vault's built-in plugins from looking for a cloud platform or a desktop keyring. */
const OFFLINE_ENVIRONMENT = {
  CHECKPOINT_DISABLE: '1',
  AWS_EC2_METADATA_DISABLED: 'true',
  SNOWFLAKE_DISABLE_PLATFORM_DETECTION: 'true',
  DBUS_SESSION_BUS_ADDRESS: 'disabled:',
};

export interface Vault extends System {
  /** The root token of this lab cluster, once `form` has initialized it. */
  getToken(): string;
  unseal(place: Place): Promise<void>;
}

/** Three Vault servers with integrated storage and a key-value engine at `kv`. A restarted server is unsealed automatically. */
export async function fetchVault(): Promise<Vault> {
  const program = await fetchCondaProgram('vault', VERSION);
  let secrets: { readonly keys: readonly string[]; readonly root_token: string } | null = null;
  const getToken = () => secrets?.root_token ?? '';

  function call(place: Place, path: string, body?: object): Promise<string | null> {
    const data = body === undefined ? [] : ['--data', JSON.stringify(body)];
    const curl = [
      'curl',
      '--silent',
      '--fail',
      '--header',
      `X-Vault-Token: ${getToken()}`,
      ...data,
    ];
    return runInPod(
      place,
      [...curl, `http://127.0.0.1:8200/v1/${path}`],
      body && ADMIN_TIMEOUT_SECONDS,
    );
  }

  const retry = (place: Place, path: string, body?: object) =>
    waitUntil(
      `${path} succeeds on ${place.pod.name}`,
      async () => (await call(place, path, body)) !== null,
    );
  const unseal = (place: Place) => retry(place, 'sys/unseal', { key: secrets?.keys[0] });
  const isServing = async (place: Place) =>
    (await call(place, 'sys/storage/raft/configuration'))?.match(/"voter":true/g)?.length ===
    place.fabric.pods.length;

  return {
    profile: 'vault',
    label: 'vault',
    size: 3,
    observers: [],
    pollIntervalMs: 500,
    getToken,
    unseal,
    isServing,
    async prepare(place) {
      await mkdir(join(place.directory, 'data'));
      await writeFile(join(place.directory, 'vault.hcl'), renderConfig(place));
    },
    start(place) {
      const { directory, pod } = place;
      if (secrets !== null) unseal(place).catch(console.error);
      return start({
        namespace: pod.namespace,
        uid: UIDS.application,
        workingDirectory: directory,
        logFile: join(directory, 'vault.log'),
        command: [program, 'server', '-config=vault.hcl'],
        environment: { ...OFFLINE_ENVIRONMENT, HOME: directory },
      });
    },
    async form([first, ...others]) {
      assert.ok(first);
      await retry(first, 'sys/init');
      secrets = JSON.parse(
        (await call(first, 'sys/init', { secret_shares: 1, secret_threshold: 1 })) ?? '',
      );
      await unseal(first);
      await retry(first, 'sys/mounts/kv', { type: 'kv' });
      for (const place of others) {
        await retry(place, 'sys/storage/raft/join', {
          leader_api_addr: `http://${first.pod.address}:8200`,
        });
        await unseal(place);
      }
      await waitUntil('all servers vote', () => isServing(first));
    },
  };
}

function renderConfig({ pod }: Place): string {
  return `disable_mlock = true
api_addr = "http://${pod.address}:8200"
cluster_addr = "https://${pod.address}:8201"
listener "tcp" {
  tls_disable = 1
  address = "[::]:8200"
  cluster_address = "[::]:8201"
}
storage "raft" {
  path = "data"
  node_id = "${pod.name}"
}
`;
}
