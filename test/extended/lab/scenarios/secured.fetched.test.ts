import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Credentials, writeCredentials } from '../harness/credentials.ts';
import { startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS, type Requirement } from '../harness/requirements.ts';
import type { Place, System } from '../harness/system.ts';
import type { PodState } from '../harness/watch.ts';
import { fetchSecuredConsul } from '../systems/consul/consul.ts';
import { buildSecuredEtcd } from '../systems/etcd/etcd.ts';
import { buildNats, findMetaFollower } from '../systems/nats/nats.ts';
import { defineCluster, defineSentinels } from '../systems/redis/redis.ts';
import { fetchValkey } from '../systems/valkey/valkey.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import { findFollower, testKilledMember } from './shared/system-scenarios.ts';

/** Consul remembers for 30 s that it did not know a token while it was starting. */
const STATUS_TIMEOUT_MS = 90_000;

interface SecuredCase {
  readonly name: string;
  readonly needs: readonly Requirement[];
  /** Null if the probes use a token, or if the status endpoint has no login. */
  readonly username: string | null;
  /** Whether the system's status includes its voters. */
  readonly listsVoters: boolean;
  readonly define: (credentials: Credentials) => Promise<System>;
  /** Finds a member whose loss causes no election, if the probes cannot tell which one leads. */
  readonly askForFollower?: (places: readonly Place[], credentials: Credentials) => Promise<number>;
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
    askForFollower: findMetaFollower,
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

for (const { name, needs, username, listsVoters, define, askForFollower } of CASES) {
  const skip = await checkRequirements(needs);

  test(`the probes read the status of ${name} with TLS and a login`, { skip }, async (t) => {
    const credentials = await writeCredentials(t, name, username);
    const ensemble = await startEnsemble(await define(credentials), [
      '--ask=server',
      `--server-client-config=${credentials.clientConfig}`,
    ]);
    t.after(() => ensemble.stop());
    const hasStatus = ({ report }: PodState) =>
      report?.verdict === 'healthy' &&
      report.asked?.server?.state === 'serving' &&
      (report.quorum.source === 'server') === listsVoters;
    const waitForStatus = () =>
      ensemble.watch.until(
        'every probe has read the status of its server',
        STATUS_TIMEOUT_MS,
        (states) => states.every(hasStatus),
      );
    await waitForStatus();
    const follower =
      (await askForFollower?.(ensemble.members, credentials)) ?? findFollower(ensemble);
    await testKilledMember(ensemble, follower, { notReadyWithinMs: 3000, timeoutMs: 3000 });
    await waitForStatus();

    // In a new pod, the probe sends its credentials while the server is still starting.
    const { server, agent } = getMember(ensemble, follower);
    await Promise.all([server.stop('SIGKILL'), agent.stop()]);
    const recovered = ensemble.watch.when(follower, STATUS_TIMEOUT_MS, hasStatus);
    await agent.start();
    assert.notEqual(
      await ensemble.watch.when(follower, STATUS_TIMEOUT_MS, ({ report }) => report !== null),
      null,
    );
    await server.start();
    assert.notEqual(await recovered, null, 'the new probe reads the status of its server');
  });
}
