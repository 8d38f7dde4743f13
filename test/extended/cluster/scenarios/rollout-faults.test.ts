/**
 * Rolls out changes that could cost the quorum or the data. Each case checks the pods' UIDs and the
 * ledger before it checks the command's output, so that a failure names the harm and not a message.
 */
import assert from 'node:assert/strict';
import type { EnsembleDiagnosis } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { getPod, isReady, type Pod } from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { apply } from '../harness/overlay.ts';
import { runPlugin } from '../harness/plugin.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import {
  type CommandResult,
  type Fixture,
  listPodNames,
  pluginEnvironment,
  renderZooKeeper,
  runRollout,
  TARGET,
  withLedger,
} from '../harness/rollout-fixture.ts';

const PODS = listPodNames(3);
const START_TIMEOUT_MS = 120_000;
const ROLLOUT_ANNOTATION = 'quorum-probe/rollout';

// These patterns end a run as soon as it evicts a pod too many, so that a failing case ends early.
const ANY_EVICTION = /Evicted/;
const SECOND_EVICTION = /Evicted .*, 2 of/;

type ConfigEdit = (text: string) => string;

/** The pods by name, at one point in time. */
type PodSnapshot = ReadonlyMap<string, Pod>;

/** A server with this setting and no keystore keeps running, but it cannot connect to any peer. */
function requireQuorumTls(text: string): string {
  return `${text}sslQuorum=true\n`;
}

function removeServerList(text: string): string {
  return text.replace(/^server\..*\n/gm, '');
}

async function applyRevision(
  namespace: string,
  editConfig: ConfigEdit = (text) => text,
): Promise<void> {
  await apply(
    namespace,
    await renderZooKeeper({ spec: { updateStrategy: { type: 'OnDelete' } }, editConfig }),
  );
}

/** Edits `zoo.cfg` without renaming its ConfigMap, and returns a function that reverts the edit. */
async function editConfigMap(namespace: string, edit: ConfigEdit): Promise<() => Promise<unknown>> {
  const volume = '{.spec.template.spec.volumes[?(@.name=="configuration")].configMap.name}';
  const name = await runKubectl(namespace, ['get', TARGET, `--output=jsonpath=${volume}`]);
  const original = await runKubectl(namespace, [
    'get',
    'configmap',
    name,
    '--output=jsonpath={.data.zoo\\.cfg}',
  ]);
  const write = (text: string) =>
    runKubectl(namespace, [
      'patch',
      'configmap',
      name,
      '--patch',
      JSON.stringify({ data: { 'zoo.cfg': text } }),
    ]);
  assert.notEqual(edit(original), original);
  await write(edit(original));
  return () => write(original);
}

async function readPods(namespace: string): Promise<PodSnapshot> {
  const { items }: { items: readonly Pod[] } = JSON.parse(
    await runKubectl(namespace, ['get', 'pods', '--output=json']),
  );
  return new Map(items.map((pod) => [pod.metadata.name, pod]));
}

/**
 * Lists the members whose pods were deleted since a snapshot, in the order in which their
 * replacements were created. Members that have no replacement yet come last.
 */
async function listReplacedPods(namespace: string, before: PodSnapshot): Promise<string[]> {
  const current = await readPods(namespace);
  const replaced: Pod['metadata'][] = [];
  const awaited: string[] = [];
  for (const name of PODS) {
    const metadata = current.get(name)?.metadata;
    if (metadata === undefined || metadata.deletionTimestamp !== undefined) awaited.push(name);
    else if (metadata.uid !== before.get(name)?.metadata.uid) replaced.push(metadata);
  }
  replaced.sort((a, b) => a.creationTimestamp.localeCompare(b.creationTimestamp));
  return [...replaced.map(({ name }) => name), ...awaited];
}

async function assertReplacedPods(
  namespace: string,
  before: PodSnapshot,
  expected: readonly string[],
): Promise<void> {
  const replaced = await listReplacedPods(namespace, before);
  assert.deepEqual(
    replaced,
    expected,
    `expected the replacement of [${expected}], but found [${replaced}]`,
  );
}

/** Asserts that exactly one member's pod was deleted since a snapshot, and returns its name. */
async function requireOneReplacedPod(namespace: string, before: PodSnapshot): Promise<string> {
  const replaced = await listReplacedPods(namespace, before);
  const [pod] = replaced;
  assert.ok(
    pod !== undefined && replaced.length === 1,
    `expected the replacement of one pod, but found [${replaced}]`,
  );
  return pod;
}

/** The pods have no readiness probe, so they are ready as soon as their containers run. */
function waitForRunningPods(namespace: string): Promise<PodSnapshot> {
  return eventually({
    what: 'the containers of all members run',
    withinMs: START_TIMEOUT_MS,
    async check() {
      const pods = await Promise.all(PODS.map((name) => getPod(namespace, name)));
      return pods.every(isReady) ? new Map(pods.map((pod) => [pod.metadata.name, pod])) : null;
    },
  });
}

/** Starts a healthy ensemble and a new measurement, and returns the original pods. */
async function startEnsemble({ namespace, ledger }: Fixture): Promise<PodSnapshot> {
  await applyRevision(namespace);
  await ledger.waitForMembers(3);
  await ledger.reset();
  await ledger.waitForWrites();
  return await waitForRunningPods(namespace);
}

function attemptRollout(
  namespace: string,
  killAt: RegExp,
  ...flags: readonly string[]
): Promise<CommandResult> {
  return runRollout(namespace, [TARGET, '--yes', ...flags], { killAt });
}

async function hasRolloutAnnotation(namespace: string): Promise<boolean> {
  const { metadata }: { metadata: { annotations?: Readonly<Record<string, string>> } } = JSON.parse(
    await runKubectl(namespace, ['get', TARGET, '--output=json']),
  );
  return metadata.annotations?.[ROLLOUT_ANNOTATION] !== undefined;
}

/** Runs a rollout that must succeed and must leave no annotation on the StatefulSet. */
async function finishRollout(namespace: string, ...flags: readonly string[]): Promise<void> {
  const { code, output } = await runRollout(namespace, [TARGET, '--yes', '--timeout=2m', ...flags]);
  assert.equal(code, 0, output);
  assert.equal(
    await hasRolloutAnnotation(namespace),
    false,
    `${ROLLOUT_ANNOTATION} was not removed`,
  );
}

function assertRefusal({ code, output }: CommandResult, refusal: string): void {
  assert.match(output, new RegExp(`refusing to replace pods: ${refusal}: `));
  assert.equal(code, 1);
}

/** Asserts that the other two members still commit writes and have had no election. */
async function assertQuorumKept({ ledger }: Fixture): Promise<void> {
  await ledger.waitForMembers(2);
  const { elections } = await ledger.waitForWrites();
  assert.equal(elections, 0);
}

clusterCase(
  'whole',
  'rollout keeps a revision that cannot join on one pod during a partition',
  () =>
    withLedger('rollout-cascade', 3, async (fixture) => {
      const { namespace, ledger } = fixture;
      const [original, faults] = await Promise.all([startEnsemble(fixture), startFaultInjector()]);
      await applyRevision(namespace, requireQuorumTls);

      async function partitionOtherFollower() {
        const broken = await eventually({
          what: 'rollout evicts a pod',
          withinMs: START_TIMEOUT_MS,
          check: () => requireOneReplacedPod(namespace, original),
        });
        const {
          followers: [follower],
        } = await ledger.waitForMembers(2);
        assert.ok(follower !== undefined && follower !== broken);
        const heal = await faults.isolate(namespace, follower);
        await ledger.waitForOutage();
        return { broken, heal };
      }

      // The leader gives up 10 s after the partition begins, and rollout waits 30 s for an election
      // before it treats an ensemble as dead. Each run must last longer than that to prove anything.
      const [first, { broken, heal }] = await Promise.all([
        attemptRollout(namespace, SECOND_EVICTION, '--timeout=60s'),
        partitionOtherFollower(),
      ]);
      await assertReplacedPods(namespace, original, [broken]);
      const duringOutage = await readPods(namespace);
      const second = await attemptRollout(namespace, ANY_EVICTION, '--timeout=40s');
      await assertReplacedPods(namespace, duringOutage, []);
      for (const { code, output } of [first, second]) {
        assert.match(output, /timed out.*revision-not-joined/);
        assert.equal(code, 1);
      }
      assert.ok(await hasRolloutAnnotation(namespace), `${ROLLOUT_ANNOTATION} is missing`);

      await heal();
      await ledger.waitForMembers(2);
      await ledger.waitForWrites();
      await applyRevision(namespace);
      await finishRollout(namespace);
      await assertReplacedPods(namespace, duringOutage, [broken]);
      return `only ${broken} was replaced, ${(await ledger.verify(3)).summary}`;
    }),
);

clusterCase('whole', 'rollout keeps the quorum if a broken ConfigMap changes the client port', () =>
  withLedger('rollout-client-port', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    const original = await startEnsemble(fixture);
    const revert = await editConfigMap(namespace, (text) =>
      requireQuorumTls(text.replace('clientPort=2181', 'clientPort=2182')),
    );
    const { lines } = await runPlugin(pluginEnvironment, [TARGET, '-n', namespace, '--json']);
    const { summary, causes }: EnsembleDiagnosis = JSON.parse(lines.join('\n'));
    console.log(`    diagnose: ${summary}`);

    // The timeout covers the start of the new pod and the 30 s that rollout waits for an election.
    const { code } = await attemptRollout(namespace, SECOND_EVICTION, '--restart', '--timeout=50s');
    const broken = await requireOneReplacedPod(namespace, original);
    await assertQuorumKept(fixture);
    assert.equal(code, 1);
    assert.doesNotMatch(summary, /No quorum/i);
    assert.ok(!causes.some((cause) => cause.code === 'no-quorum'), 'diagnose reports no-quorum');

    await revert();
    const beforeRepair = await readPods(namespace);
    await finishRollout(namespace, '--restart');
    const replaced = await listReplacedPods(namespace, beforeRepair);
    assert.equal(replaced[0], broken);
    assert.deepEqual(new Set(replaced), new Set(PODS));
    const result = await ledger.verify(3);
    // The replacement of the leader causes one election. A loss of the quorum would cause another.
    assert.equal(result.elections, 1);
    return `the broken ConfigMap reached only ${broken}, ${result.summary}`;
  }),
);

clusterCase('whole', 'rollout refuses a ConfigMap that changes the quorum and election ports', () =>
  withLedger('rollout-peer-ports', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    const original = await startEnsemble(fixture);
    await editConfigMap(namespace, (text) => text.replaceAll(':2888:3888', ':2889:3889'));
    const result = await attemptRollout(namespace, ANY_EVICTION, '--restart', '--timeout=50s');
    await assertReplacedPods(namespace, original, []);
    const { elections, summary } = await ledger.verify(3);
    assert.equal(elections, 0);
    assertRefusal(result, 'peer-ports-changed');
    assert.doesNotMatch(result.output, /Waiting/);
    return `no pod was replaced, ${summary}`;
  }),
);

clusterCase('whole', 'rollout does not let a member that ran standalone rejoin with its data', () =>
  withLedger('rollout-standalone', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    const original = await startEnsemble(fixture);
    await applyRevision(namespace, removeServerList);
    const beforeRevert = await attemptRollout(namespace, SECOND_EVICTION, '--timeout=40s');
    const standalone = await requireOneReplacedPod(namespace, original);
    // The two histories differ once both the standalone server and the quorum have accepted writes.
    await ledger.waitForWrites('standaloneWrites');
    await assertQuorumKept(fixture);

    const diverged = await readPods(namespace);
    await applyRevision(namespace);
    const afterRevert = await attemptRollout(namespace, ANY_EVICTION, '--timeout=40s');
    await assertReplacedPods(namespace, diverged, []);
    assertRefusal(beforeRevert, 'ran-standalone');
    assertRefusal(afterRevert, 'ran-standalone');

    await runKubectl(namespace, [
      'exec',
      standalone,
      '--',
      'mv',
      '/data/version-2',
      '/data/version-2.standalone',
    ]);
    await deletePods(namespace, standalone);
    await finishRollout(namespace);
    await assertReplacedPods(namespace, original, [standalone]);
    const { standaloneWrites, summary } = await ledger.verify(3, { allowStandalone: true });
    return `${standaloneWrites} standalone writes were set aside; in the quorum, ${summary}`;
  }),
);

clusterCase('whole', 'rollout refuses an image that cannot be pulled after one pod', () =>
  withLedger('rollout-image', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    const original = await startEnsemble(fixture);
    await runKubectl(namespace, ['set', 'image', TARGET, 'zookeeper=localhost/zookeeper:missing']);
    const result = await attemptRollout(namespace, SECOND_EVICTION, '--timeout=60s');
    const broken = await requireOneReplacedPod(namespace, original);
    await assertQuorumKept(fixture);
    assertRefusal(result, 'image-pull-failed');

    await applyRevision(namespace);
    await finishRollout(namespace);
    await assertReplacedPods(namespace, original, [broken]);
    return `only ${broken} was replaced, ${(await ledger.verify(3)).summary}`;
  }),
);

clusterCase('whole', 'rollout repairs an ensemble that never had a quorum', () =>
  withLedger('rollout-repair', 3, async ({ namespace, ledger }) => {
    await applyRevision(namespace, requireQuorumTls);
    const original = await waitForRunningPods(namespace);
    await applyRevision(namespace);
    await finishRollout(namespace);
    assert.deepEqual(new Set(await listReplacedPods(namespace, original)), new Set(PODS));
    await ledger.waitForWrites();
    return `all pods were replaced, ${(await ledger.verify(3)).summary}`;
  }),
);

clusterCase('whole', 'rollout keeps the last copies on emptyDir volumes during an outage', () =>
  withLedger('rollout-emptydir', 3, async ({ namespace, ledger }) => {
    const manifest = await renderZooKeeper({
      spec: {
        updateStrategy: { type: 'OnDelete' },
        volumeClaimTemplates: [],
        'template/spec/volumes/-': { name: 'data', emptyDir: {} },
      },
    });
    await apply(namespace, manifest);
    await ledger.waitForMembers(3);
    await ledger.reset();
    await ledger.waitForWrites();
    const original = await waitForRunningPods(namespace);
    const injector = await startFaultInjector();
    const repairs = [];
    for (const [at, from] of PODS.entries())
      for (const to of PODS.slice(at + 1))
        repairs.push(await injector.dropPackets(namespace, from, to));
    await ledger.waitForOutage();
    await runKubectl(namespace, ['set', 'env', TARGET, 'REVISION=2']);
    const result = await attemptRollout(namespace, ANY_EVICTION, '--timeout=2m');
    await assertReplacedPods(namespace, original, []);
    assertRefusal(result, 'data-copy-missing');

    for (const repair of repairs) await repair();
    await ledger.waitForMembers(3);
    await finishRollout(namespace);
    assert.deepEqual(new Set(await listReplacedPods(namespace, original)), new Set(PODS));
    return `no pod was replaced without a quorum, ${(await ledger.verify(3)).summary}`;
  }),
);
