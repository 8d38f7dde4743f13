import { test } from 'node:test';
import { type Credentials, writeCredentials } from '../harness/credentials.ts';
import { checkRequirements, NEEDS, type Requirement } from '../harness/requirements.ts';
import { type System, startSystem } from '../harness/system.ts';
import { fetchSecuredConsul } from '../systems/consul/consul.ts';
import { buildSecuredEtcd } from '../systems/etcd/etcd.ts';
import { buildNats } from '../systems/nats/nats.ts';
import { defineCluster, defineSentinels } from '../systems/redis/redis.ts';
import { fetchValkey } from '../systems/valkey/valkey.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import { findFollower, testKilledMember } from './shared/system-scenarios.ts';

interface SecuredCase {
  readonly name: string;
  readonly needs: readonly Requirement[];
  /** Null if the probes use a token, or if the status endpoint has no login. */
  readonly username: string | null;
  /** Whether the system's status includes its voters. */
  readonly listsVoters: boolean;
  readonly define: (credentials: Credentials) => Promise<System>;
}

const CASES: readonly SecuredCase[] = [
  {
    name: 'etcd',
    needs: NEEDS.newestEtcd,
    username: 'probe',
    listsVoters: true,
    define: buildSecuredEtcd,
  },
  {
    name: 'valkey-cluster',
    needs: NEEDS.valkey,
    username: 'default',
    listsVoters: true,
    define: async (credentials) =>
      defineCluster(await fetchValkey(), 'valkey-secured', 0, credentials),
  },
  {
    name: 'valkey-sentinel',
    needs: NEEDS.valkey,
    username: 'default',
    listsVoters: false,
    define: async (credentials) =>
      defineSentinels(await fetchValkey(), 'sentinel-secured', credentials),
  },
  {
    name: 'nats',
    needs: NEEDS.nats,
    username: null,
    listsVoters: false,
    define: (credentials) => buildNats({ credentials }),
  },
  {
    name: 'vault',
    needs: NEEDS.conda,
    username: null,
    listsVoters: true,
    define: (credentials) => fetchVault({ credentials }),
  },
  {
    name: 'consul',
    needs: NEEDS.conda,
    username: null,
    listsVoters: true,
    define: fetchSecuredConsul,
  },
];

for (const { name, needs, username, listsVoters, define } of CASES) {
  const skip = await checkRequirements(needs);

  test(`the probes read the status of ${name} with TLS and a login`, { skip }, async (t) => {
    const credentials = await writeCredentials(t, name, username);
    const ensemble = await startSystem(await define(credentials), [
      '--ask=server',
      `--server-client-config=${credentials.clientConfig}`,
    ]);
    t.after(() => ensemble.stop());
    const waitForStatus = () =>
      ensemble.watch.until('every probe has read the status of its server', 30_000, (states) =>
        states.every(
          ({ report }) =>
            report?.verdict === 'healthy' &&
            report.asked?.server?.state === 'serving' &&
            (report.quorum.source === 'server') === listsVoters,
        ),
      );
    await waitForStatus();
    await testKilledMember(ensemble, findFollower(ensemble), {
      notReadyWithinMs: 3000,
      timeoutMs: 3000,
    });
    await waitForStatus();
  });
}
