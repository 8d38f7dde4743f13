import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EnsembleDiagnosis } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { fetchReport, getPod, isReady, waitUntilHealthy } from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { apply } from '../harness/overlay.ts';
import { runPlugin } from '../harness/plugin.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import {
  completeRollout,
  type Fixture,
  listPodNames,
  pluginEnvironment,
  renderZooKeeper,
  runRollout,
  TARGET,
  withLedger,
} from '../harness/rollout-fixture.ts';

const PODS = listPodNames(3);
const TIMEOUT_MS = 300_000;
/** This period is twice the gate's `minReadySeconds`, so the controller would act within it. */
const OBSERVATION_MS = 40_000;

async function startEnsemble(
  fixture: Fixture,
  voters: number,
  inject: readonly string[],
): Promise<void> {
  await apply(fixture.namespace, await renderZooKeeper({ voters, inject }));
  await fixture.ledger.waitForMembers(voters);
  await waitUntilHealthy({ ...fixture, pods: listPodNames(voters) }, TIMEOUT_MS);
  await fixture.ledger.reset();
}

/** Returns a value that changes if one of the first three pods is deleted or replaced. */
async function identifyPods(namespace: string): Promise<unknown> {
  const pods = await Promise.all(PODS.map((pod) => getPod(namespace, pod)));
  return pods.map(({ metadata }) => [metadata.uid, metadata.deletionTimestamp]);
}

function waitForPods(
  namespace: string,
  condition: string,
  ...pods: readonly string[]
): Promise<string> {
  return runKubectl(namespace, [
    'wait',
    `--for=${condition}`,
    `--timeout=${TIMEOUT_MS}ms`,
    'pod',
    ...pods,
  ]);
}

async function waitForCause(namespace: string, wanted: string): Promise<void> {
  const { summary, remedy } = await eventually({
    what: `diagnose reports ${wanted}`,
    withinMs: TIMEOUT_MS,
    async check() {
      const { lines } = await runPlugin(pluginEnvironment, [TARGET, '-n', namespace, '--json']);
      const { causes }: EnsembleDiagnosis = JSON.parse(lines.join('\n'));
      return (
        causes.find(({ code }) => code === wanted) ??
        assert.fail(causes.map(({ code }) => code).join())
      );
    },
  });
  console.log(`    ${summary}\n    ${remedy}`);
}

const VARIANTS = {
  gated: { inject: ['--on-delete', '--gate'] },
  'without a probe': {},
};

for (const [variant, probe] of Object.entries(VARIANTS)) {
  const render = (voters: number, replicas = voters) =>
    renderZooKeeper({ ...probe, voters, spec: { replicas, updateStrategy: { type: 'OnDelete' } } });
  clusterCase('whole', `the guide resizes 3→4→5→4→3, ${variant}`, () =>
    withLedger(`resize-${variant.replaceAll(' ', '-')}`, 5, async (fixture) => {
      const { namespace, ledger } = fixture;
      await apply(namespace, await render(3));
      await ledger.waitForMembers(3);
      await ledger.reset();
      for (const voters of [4, 5]) {
        await apply(namespace, await render(voters));
        await completeRollout(namespace);
      }
      for (const voters of [4, 3]) {
        const departing = `zookeeper-${voters}`;
        const { leader } = await ledger.waitForMembers(voters + 1);
        if (leader === departing)
          await completeRollout(namespace, '--restart', `--only=${departing}`);
        await apply(namespace, await render(voters, voters + 1));
        await completeRollout(namespace, `--departing=${departing}`);
        await apply(namespace, await render(voters));
        await completeRollout(namespace);
      }
      return `never two leaders, ${(await ledger.verify(3)).summary}`;
    }),
  );
}

clusterCase('whole', 'the gate stops 3→5 in one apply, and reverting recovers', () =>
  withLedger('resize-jump', 5, async (fixture) => {
    const { namespace, ledger } = fixture;
    const ensemble = { ...fixture, pods: PODS };
    await startEnsemble(fixture, 3, ['--gate', '--rolling-update']);
    const original = await identifyPods(namespace);
    await apply(
      namespace,
      await renderZooKeeper({ voters: 5, inject: ['--gate', '--rolling-update'] }),
    );
    await eventually({
      what: 'the added pod reports the split-brain risk',
      withinMs: TIMEOUT_MS,
      check: async () =>
        (await fetchReport(ensemble, 'zookeeper-3')).findings.find(
          ({ code }) => code === 'split-brain-risk',
        ) ?? null,
    });
    await waitForCause(namespace, 'split-brain-risk');
    await sleep(OBSERVATION_MS);
    assert.equal(isReady(await getPod(namespace, 'zookeeper-3')), false);
    await assert.rejects(getPod(namespace, 'zookeeper-4'));
    for (const pod of PODS) assert.ok(isReady(await getPod(namespace, pod)), pod);

    await apply(namespace, await renderZooKeeper({ voters: 5, inject: ['--gate', '--on-delete'] }));
    const { code, output } = await runRollout(namespace, [TARGET, '--yes', '--timeout=1m']);
    assert.equal(code, 1);
    assert.match(output, /refusing.*split.brain/i);

    await apply(namespace, await renderZooKeeper({ inject: ['--gate', '--rolling-update'] }));
    await waitForPods(namespace, 'delete', 'zookeeper-3');
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    assert.deepEqual(await identifyPods(namespace), original);
    return `no old pod was replaced, ${(await ledger.verify(3)).summary}`;
  }),
);

clusterCase('whole', "diagnose explains a gated 3→4 that hangs in the controller's order", () =>
  withLedger('resize-hang', 4, async (fixture) => {
    const { namespace, ledger } = fixture;
    await startEnsemble(fixture, 3, ['--gate', '--rolling-update']);
    // The update hangs if the controller replaces the leader first. The highest ID wins a tied election.
    for (
      let { leader } = await ledger.waitForMembers(3);
      leader !== 'zookeeper-2';
      { leader } = await ledger.waitForMembers(3)
    ) {
      await deletePods(namespace, leader);
    }
    await apply(
      namespace,
      await renderZooKeeper({ voters: 4, inject: ['--gate', '--rolling-update'] }),
    );
    await ledger.waitForMembers(4);
    await ledger.waitForMembers(2);
    await sleep(OBSERVATION_MS);
    const { followers } = await ledger.waitForMembers(2);
    await waitForCause(namespace, 'voter-lists-differ');
    await deletePods(namespace, ...followers);
    await runKubectl(namespace, ['rollout', 'status', TARGET, `--timeout=${TIMEOUT_MS}ms`]);
    return `deleting the follower with the old list completed the update, ${(await ledger.verify(4)).summary}`;
  }),
);

clusterCase('whole', 'the gate stays closed after kubectl scale from 5 to 3', () =>
  withLedger('resize-scale', 5, async (fixture) => {
    const { namespace, ledger } = fixture;
    const faults = await startFaultInjector();
    await startEnsemble(fixture, 5, ['--gate', '--rolling-update']);
    await runKubectl(namespace, ['scale', TARGET, '--replicas=3']);
    await waitForPods(namespace, 'delete', 'zookeeper-3');
    await ledger.waitForMembers(3);
    // The probes recognize the scale-down after 30 s in a quorum.
    await sleep(OBSERVATION_MS);
    const original = await identifyPods(namespace);
    await faults.isolate(namespace, 'zookeeper-0', 'exceptDns');
    await waitForPods(namespace, 'condition=Ready=false', ...PODS);
    await runKubectl(namespace, ['rollout', 'restart', TARGET]);
    await sleep(OBSERVATION_MS);
    for (const pod of PODS) assert.equal(isReady(await getPod(namespace, pod)), false, pod);
    assert.deepEqual(await identifyPods(namespace), original);
    await waitForCause(namespace, 'scaled-below-voters');
    return 'no pod was ready without a quorum, and the next update deleted none';
  }),
);
