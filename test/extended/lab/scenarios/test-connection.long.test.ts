// Real servers must keep a test connection open, and must still elect a leader while they are tested.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { createJaasFile, createKeyStore } from '../systems/zookeeper/quorum-security.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';

/** ZooKeeper closes its election port after three errors in its accepting thread. */
const MIN_TESTS = 5;
const ELECTIONS = 3;
const TIMEOUT_MS = 60_000;

const SERVERS = {
  plain: async () => ({}),
  tls: async () => ({
    configuration: [
      'sslQuorum=true',
      'ssl.quorum.hostnameVerification=false',
      ...(await createKeyStore('tested')),
    ],
  }),
  sasl: async () => ({
    configuration: ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map(
      (key) => `quorum.auth.${key}=true`,
    ),
    jvm: [await createJaasFile('tested')],
  }),
};

const skip = await checkRequirements(NEEDS.ensemble);

for (const [label, configure] of Object.entries(SERVERS)) {
  test(`test connections stay open and do not prevent an election: ${label}`, {
    skip,
  }, async (t) => {
    const ensemble = await createEnsemble(defineZooKeeper({ label, server: await configure() }));
    t.after(() => ensemble.stop());
    await startTogether(ensemble);
    const [untested, tested]: [number[], number[]] = [[], []];
    for (let count = 0; count < ELECTIONS; count += 1) {
      await waitUntilSettled(ensemble);
      untested.push(await measureElectionMs(ensemble));
      await waitUntilSettled(ensemble);
      const results: string[] = [];
      const client = startInFabric(
        ensemble.fabric,
        'extended/lab/harness/port-test-client.ts',
        [String(PORTS.election), ...groupByRole(ensemble).followers.map(({ pod }) => pod.address)],
        (line) => results.push(...line.split(' ')),
      );
      try {
        await eventually({
          what: 'the ports are tested',
          withinMs: TIMEOUT_MS,
          check: () => results[2 * MIN_TESTS - 1] ?? null,
        });
        await assertListenersSurvived(ensemble);
        assert.deepEqual(new Set(results), new Set(['open']));
        tested.push(await measureElectionMs(ensemble));
      } finally {
        await client.stop();
      }
    }
    const times = `${untested.join(', ')} ms without tests; ${tested.join(', ')} ms under constant tests`;
    record(createEmptyOutcome('plain', `elections (${label}): ${times}`));
  });
}

/** After this message, ZooKeeper closes its election port for a second, which a test connection could miss. */
async function assertListenersSurvived({ members }: Ensemble): Promise<void> {
  for (const { directory, pod } of members) {
    const log = await readFile(join(directory, 'zookeeper.log'), 'utf8');
    assert.ok(log.includes('my election bind port'), `${pod.name} does not log its listener`);
    assert.equal(/Exception while listening.*\n.*/.exec(log)?.[0], undefined, pod.name);
  }
}

async function measureElectionMs(ensemble: Ensemble): Promise<number> {
  const { leader, followers } = groupByRole(ensemble);
  const startMs = performance.now();
  await leader.server.stop('SIGKILL');
  await ensemble.watch.until('a new leader serves', TIMEOUT_MS, (states) =>
    followers.some(({ pod }) => states[pod.index]?.mode === 'leader'),
  );
  const durationMs = Math.round(performance.now() - startMs);
  // A quick election can end before the next poll of the killed server. Its last responses would then let the
  // ensemble count as settled, and the test would connect to a server that has not opened its port yet.
  await ensemble.watch.until('the killed leader is seen to be down', TIMEOUT_MS, (states) =>
    states.some(({ mode }, index) => index === leader.pod.index && mode === 'refused'),
  );
  await leader.server.start();
  return durationMs;
}
