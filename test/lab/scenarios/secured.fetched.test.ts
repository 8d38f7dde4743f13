import { test } from 'node:test';
import { type Credentials, writeCredentials } from '../harness/credentials.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { type System, startSystem } from '../harness/system.ts';
import { buildSecuredEtcd } from '../systems/etcd/etcd.ts';
import { defineCluster } from '../systems/redis/redis.ts';
import { fetchValkey } from '../systems/valkey/valkey.ts';
import { testKilledMember } from './shared/system-scenarios.ts';

const CASES = [
  { name: 'etcd', needs: NEEDS.newestEtcd, username: 'probe', define: buildSecuredEtcd },
  {
    name: 'valkey',
    needs: NEEDS.valkey,
    username: 'default',
    define: async (credentials: Credentials): Promise<System> =>
      defineCluster(await fetchValkey(), 'valkey-secured', 0, credentials),
  },
];

for (const { name, needs, username, define } of CASES) {
  const skip = await checkRequirements(needs);

  test(`the probes read the status of ${name} with TLS and a login`, { skip }, async (t) => {
    const credentials = await writeCredentials(t, name, username);
    const ensemble = await startSystem(await define(credentials), [
      '--ask=server',
      `--server-client-config=${credentials.clientConfig}`,
    ]);
    t.after(() => ensemble.stop());
    const waitForStatus = () =>
      ensemble.watch.until('every probe has read the voters from its server', 30_000, (states) =>
        states.every(
          ({ report }) => report?.verdict === 'healthy' && report.quorum.source === 'server',
        ),
      );
    await waitForStatus();
    await testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 });
    await waitForStatus();
  });
}
