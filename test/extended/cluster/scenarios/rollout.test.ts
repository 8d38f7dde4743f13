import assert from 'node:assert/strict';
import { clusterCase } from '../harness/case.ts';
import { waitUntilHealthy } from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { apply } from '../harness/overlay.ts';
import {
  assertSafeRollout,
  completeRollout,
  type Fixture,
  listPodNames,
  renderZooKeeper,
  runRollout,
  TARGET,
  withLedger,
} from '../harness/rollout-fixture.ts';

const PODS = listPodNames(3);
const PARALLEL = { podManagementPolicy: 'Parallel', updateStrategy: { type: 'OnDelete' } };

async function assertRolloutWaits(namespace: string, reason: RegExp): Promise<void> {
  const { code, evicted, output } = await runRollout(namespace, [TARGET, '--yes', '--timeout=20s']);
  assert.deepEqual({ code, evicted }, { code: 1, evicted: [] });
  assert.match(output, reason);
}

/** Starts a restart, kills the command after its first eviction, and waits until that pod is back. */
async function restartFirstPod({ namespace }: Fixture): Promise<string> {
  const {
    evicted: [pod],
  } = await runRollout(namespace, [TARGET, '--restart', '--yes'], { killAt: /Evicted/ });
  assert.ok(pod !== undefined);
  assert.deepEqual(await completeRollout(namespace, `--only=${pod}`), []);
  return pod;
}

clusterCase('whole', 'rollout installs the probe without the gate', () =>
  withLedger('rollout-install', 3, async (fixture) => {
    const { namespace } = fixture;
    await apply(namespace, await renderZooKeeper());
    const summary = await assertSafeRollout(fixture, async () => {
      await apply(
        namespace,
        await renderZooKeeper({ inject: ['--on-delete', '--ask=server,peers,envoy'] }),
      );
      return await completeRollout(namespace);
    });
    await waitUntilHealthy({ ...fixture, pods: PODS }, 120_000);
    return summary;
  }),
);

clusterCase('whole', 'rollout restarts a Parallel set that has no probe', () =>
  withLedger('rollout-parallel', 3, async (fixture) => {
    await apply(fixture.namespace, await renderZooKeeper({ spec: PARALLEL }));
    return await assertSafeRollout(fixture, () => completeRollout(fixture.namespace, '--restart'));
  }),
);

clusterCase('whole', 'rollout continues after it is killed halfway', () =>
  withLedger('rollout-killed', 3, async (fixture) => {
    const { namespace } = fixture;
    await apply(namespace, await renderZooKeeper({ spec: PARALLEL }));
    return await assertSafeRollout(fixture, async () => {
      const first = await runRollout(namespace, [TARGET, '--restart'], {
        input: 'y\n',
        killAt: /Evicted/,
      });
      assert.equal(first.evicted.length, 1);
      return [...first.evicted, ...(await completeRollout(namespace, '--restart'))];
    });
  }),
);

clusterCase('whole', 'rollout waits for a partitioned member', () =>
  withLedger('rollout-partition', 3, async (fixture) => {
    const { namespace } = fixture;
    await apply(namespace, await renderZooKeeper({ spec: PARALLEL }));
    const faults = await startFaultInjector();
    return await assertSafeRollout(fixture, async () => {
      const pod = await restartFirstPod(fixture);
      const heal = await faults.isolate(namespace, pod);
      await assertRolloutWaits(namespace, new RegExp(`timed out.*${pod}`));
      await heal();
      return [pod, ...(await completeRollout(namespace))];
    });
  }),
);

clusterCase('whole', 'rollout shows the event if a replaced pod cannot be created', () =>
  withLedger('rollout-quota', 3, async (fixture) => {
    const { namespace } = fixture;
    await apply(namespace, await renderZooKeeper({ spec: PARALLEL }));
    return await assertSafeRollout(fixture, async () => {
      await runKubectl(namespace, ['create', 'quota', 'no-pods', '--hard=pods=0']);
      await runKubectl(namespace, [
        'wait',
        '--for=jsonpath={.status.hard.pods}=0',
        'quota/no-pods',
      ]);
      const event = /cannot be created \(FailedCreate: .*exceeded quota: no-pods/;
      const { evicted, output } = await runRollout(namespace, [
        TARGET,
        '--restart',
        '--yes',
        '--timeout=20s',
        '--accept-risk=pod-rejected',
      ]);
      assert.equal(evicted.length, 1);
      assert.match(output, new RegExp(`Waiting: .*${event.source}`));
      assert.match(output, new RegExp(`timed out .*${event.source}`));
      await runKubectl(namespace, ['delete', 'quota', 'no-pods']);
      return [...evicted, ...(await completeRollout(namespace))];
    });
  }),
);

clusterCase('whole', 'rollout waits for a syncing member', () =>
  withLedger('rollout-syncing', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    await apply(namespace, await renderZooKeeper({ spec: PARALLEL, initLimit: 300 }));
    const faults = await startFaultInjector();
    return await assertSafeRollout(fixture, async () => {
      const pod = await restartFirstPod(fixture);
      await faults.signal(namespace, pod, 'zookeeper', 'STOP');
      await ledger.waitForMembers(2);
      await ledger.storeData();
      const restore = await faults.limitBandwidth(namespace, pod, '400kbit');
      await faults.kill(namespace, pod, 'zookeeper');
      const syncing = new RegExp(`${pod} is syncing`);
      const { evicted } = await runRollout(namespace, [TARGET, '--yes', '--timeout=2m'], {
        killAt: syncing,
      });
      await assertRolloutWaits(namespace, syncing);
      await restore();
      return [pod, ...evicted, ...(await completeRollout(namespace))];
    });
  }),
);

clusterCase('whole', 'rollout obeys a PodDisruptionBudget and replaces a failed member first', () =>
  withLedger('rollout-budget', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    await apply(namespace, await renderZooKeeper({ spec: PARALLEL }));
    const faults = await startFaultInjector();
    const setBudget = (maxUnavailable: number) =>
      runKubectl(namespace, [
        'patch',
        'pdb',
        'zookeeper',
        '-p',
        JSON.stringify({ spec: { maxUnavailable } }),
      ]);
    return await assertSafeRollout(fixture, async () => {
      await setBudget(0);
      await runKubectl(namespace, ['rollout', 'restart', TARGET]);
      await assertRolloutWaits(namespace, /disruption budget/);
      await setBudget(1);
      const {
        followers: [, victim = ''],
      } = await ledger.waitForMembers(3);
      await faults.isolate(namespace, victim);
      const evicted = await completeRollout(namespace);
      assert.equal(evicted[0], victim);
      return evicted;
    });
  }),
);
