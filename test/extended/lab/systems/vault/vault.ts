import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fetchCondaProgram } from '../../harness/conda.ts';
import { type Credentials, SERVER_NAME } from '../../harness/credentials.ts';
import { start, UIDS } from '../../harness/processes.ts';
import { type Place, runInPod, type System, waitUntil } from '../../harness/system.ts';
import { fetchConsulStorage } from '../consul/consul.ts';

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
  /** Sends an API request with the root token. Returns the response, or null if the request fails. */
  call(place: Place, path: string, body?: object): Promise<string | null>;
}

interface VaultOptions {
  /**
   * Enables TLS and `retry_join`, as in the TLS example of HashiCorp's chart. The probes get a token
   * that may read only the Raft configuration.
   */
  readonly credentials?: Credentials;
  /** The default is integrated (Raft) storage. The chart's HA mode uses Consul by default. */
  readonly storage?: 'raft' | 'consul';
}

/** Three Vault servers with a key-value engine at `kv`. A restarted server is unsealed automatically. */
export async function fetchVault(options: VaultOptions = {}): Promise<Vault> {
  const { credentials, storage = 'raft' } = options;
  const startStorage = storage === 'consul' ? await fetchConsulStorage() : null;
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
      ...(credentials ? ['--cacert', credentials.ca] : []),
      ...data,
    ];
    return runInPod(
      place,
      [...curl, `${getScheme(options)}://127.0.0.1:8200/v1/${path}`],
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
    storage === 'consul'
      ? (await call(place, 'sys/health?standbyok=true')) !== null
      : (await call(place, 'sys/storage/raft/configuration'))?.match(/"voter":true/g)?.length ===
        place.fabric.pods.length;

  async function createProbeToken(place: Place): Promise<string> {
    const policy = 'path "sys/storage/raft/configuration" { capabilities = ["read"] }';
    await retry(place, 'sys/policies/acl/probe', { policy });
    const response = await call(place, 'auth/token/create', { policies: ['probe'] });
    return JSON.parse(response ?? '').auth.client_token;
  }

  return {
    profile: 'vault',
    needsSize: 'Vault lists its members only for a token.',
    label: 'vault',
    size: 3,
    getToken,
    unseal,
    call,
    isServing,
    async prepare(place) {
      await mkdir(join(place.directory, 'data'));
      await writeFile(join(place.directory, 'vault.hcl'), renderConfig(place, options));
      if (place.pod.index === 0) await startStorage?.(place);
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
        if (storage === 'raft' && credentials === undefined) {
          await retry(place, 'sys/storage/raft/join', {
            leader_api_addr: `http://${first.pod.address}:8200`,
          });
        }
        await unseal(place);
      }
      await waitUntil('all servers vote', () => isServing(first));
      await credentials?.setToken(await createProbeToken(first));
    },
  };
}

function getScheme({ credentials }: VaultOptions): string {
  return credentials ? 'https' : 'http';
}

function renderConfig(place: Place, options: VaultOptions): string {
  const { address } = place.pod;
  const { credentials } = options;
  const tls = credentials
    ? `tls_cert_file = "${credentials.cert}"\n  tls_key_file = "${credentials.key}"`
    : 'tls_disable = 1';
  return `disable_mlock = true
api_addr = "${getScheme(options)}://${address}:8200"
cluster_addr = "https://${address}:8201"
listener "tcp" {
  ${tls}
  address = "[::]:8200"
  cluster_address = "[::]:8201"
}
${renderStorage(place, options)}
`;
}

function renderStorage({ pod, fabric }: Place, { credentials, storage }: VaultOptions): string {
  if (storage === 'consul') {
    return `storage "consul" {
  path = "vault"
  address = "${fabric.nodeAddress}:8500"
}`;
  }
  const joins = credentials
    ? fabric.pods.map(
        ({ address }) => `  retry_join {
    leader_api_addr = "https://${address}:8200"
    leader_ca_cert_file = "${credentials.ca}"
    leader_tls_servername = "${SERVER_NAME}"
  }
`,
      )
    : [];
  return `storage "raft" {
  path = "data"
  node_id = "${pod.name}"
${joins.join('')}}`;
}
