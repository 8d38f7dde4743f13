import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertWithin } from '../../../support/timing.ts';
import { watchAgreement } from '../harness/agreement.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import { isServing } from '../harness/sample.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { selectReleases } from '../systems/zookeeper/releases.ts';
import { defineZooKeeper, type ZooKeeperLayout } from '../systems/zookeeper/zookeeper.ts';
import { DETECTION_MS } from './shared/core-scenarios.ts';

type Variant = ZooKeeperLayout & { readonly title: string };

const VARIANTS: readonly Variant[] = [
  { label: 'one', size: 1, title: 'one member' },
  { label: 'five', size: 5, title: 'five members' },
  { label: 'watch', size: 4, title: 'three voters, one observer', server: { observers: [3] } },
  {
    label: 'options',
    size: 3,
    title: 'quorumListenOnAllIPs, preferIPv4Stack, tcpKeepAlive',
    server: {
      configuration: ['quorumListenOnAllIPs=true'],
      jvm: ['-Djava.net.preferIPv4Stack=true', '-Dzookeeper.tcpKeepAlive=true'],
    },
  },
];

const skip = await checkRequirements(NEEDS.ensemble);
const releases = skip === false ? await selectReleases() : [];

for (const release of releases) {
  describe(`other ensembles of ZooKeeper ${release.version}`, { skip }, () => {
    for (const { title, server, ...variant } of VARIANTS) {
      it(`agrees with every server of ${title}`, async () => {
        const ensemble = await createEnsemble(
          defineZooKeeper({ ...variant, server: { ...server, release } }),
        );
        try {
          await startAndLoseLeader(ensemble, `${title}, ZooKeeper ${release.version}`);
        } finally {
          await ensemble.stop();
        }
      });
    }

    it('becomes ready member by member if the servers start in order', async () => {
      const ensemble = await createEnsemble(
        defineZooKeeper({ label: 'order', server: { release } }),
      );
      try {
        await startInOrder(ensemble);
      } finally {
        await ensemble.stop();
      }
    });
  });
}

async function startAndLoseLeader(ensemble: Ensemble, name: string): Promise<void> {
  const agreement = watchAgreement(ensemble);
  const { watch, members } = ensemble;
  const started = Date.now();
  const serving = watch.until('all serve', 60_000, (states) =>
    states.every(({ mode }) => mode !== null && isServing(mode)),
  );
  await startTogether(ensemble);
  await serving;
  const servingAgain = (Date.now() - started) / 1000;
  await waitUntilSettled(ensemble);
  const readyAgain = (Date.now() - started) / 1000;
  record({ ...createEmptyOutcome('plain', `start: ${name}`), servingAgain, readyAgain });
  assert.deepEqual(await agreement.takeDisagreements(), []);

  const head = members.find(({ pod }) =>
    ['leader', 'standalone'].includes(watch.states[pod.index]?.mode ?? ''),
  );
  assert.ok(head !== undefined);
  agreement.markDisruption();
  const lost = watch.when(head.pod.index, DETECTION_MS, ({ readyz }) => readyz === 503);
  await head.server.stop('SIGKILL');
  assertWithin(await lost, DETECTION_MS, 'the killed member becomes unready');
  await head.server.start();
  await waitUntilSettled(ensemble);
  assert.deepEqual(await agreement.takeDisagreements(), []);
}

/** The first member has no quorum, the second completes one, and the third joins it. */
async function startInOrder(ensemble: Ensemble): Promise<void> {
  const agreement = watchAgreement(ensemble);
  const { watch, members } = ensemble;
  await Promise.all(members.map(({ agent }) => agent.start()));
  const [first, ...others] = members;
  assert.ok(first !== undefined);
  await first.server.start();
  await watch.until('the first member is looking for a leader', 30_000, (states) => {
    const state = states[first.pod.index];
    return state?.report?.role === 'looking' && state.mode === 'not-serving';
  });
  assert.equal(watch.states[first.pod.index]?.readyz, 503);
  for (const { server, pod } of others) {
    await server.start();
    await watch.until(`${pod.name} is ready`, 60_000, (states) =>
      states.slice(0, pod.index + 1).every(({ readyz }) => readyz === 200),
    );
  }
  assert.deepEqual(await agreement.takeDisagreements(), []);
}
