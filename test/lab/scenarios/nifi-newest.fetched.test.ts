import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, startSystem } from '../harness/system.ts';
import { fetchNewestNifi } from '../systems/nifi/nifi.ts';
import { waitUntilServing } from './shared/server-state.ts';

const skip = await checkRequirements(NEEDS.newestNifi);

// NiFi's management server has neither TLS nor a login, whatever the web port uses.
test('the probes read the cluster status of NiFi 2', { skip }, async (t) => {
  const ensemble = await startSystem(await fetchNewestNifi(), ['--ask=server']);
  t.after(() => ensemble.stop());
  await waitUntilServing(ensemble);

  await t.test('a new node that cannot join a cluster is not ready', async () => {
    // The first node is the coordinator, so the second one cannot join without it.
    const [, member] = ensemble.members;
    assert.ok(member);
    await Promise.all(ensemble.members.map(({ server }) => server.stop('SIGKILL')));
    await rm(join(member.directory, 'state'), { recursive: true });
    await member.server.start();
    await ensemble.watch.until(
      'the probe reports that the node is not connected',
      60_000,
      ([, state]) =>
        state?.readyz === 503 &&
        state.report?.asked.server?.reason === 'the node is not connected to its cluster',
    );
    const url = 'http://127.0.0.1:52020/health/cluster';
    t.diagnostic(`NiFi responded with ${await runInPod(member, ['curl', '--silent', url])}`);
  });
});
