import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { chooseNextStep } from '../../../src/cli/rollout/plan.ts';
import { selectPods } from '../../../src/cli/rollout/selection.ts';
import {
  createFakeDependencies,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  runDiagnose,
} from '../diagnose/fake-cluster.ts';
import { ADDRESSES } from '../scan/captures.ts';
import { readManifestCase, runInject } from './fixtures.ts';

const SPLIT = readManifestCase('several-sets-restart-together');
const NAMES = ['vote-a', 'vote-b', 'vote-c'];
const TOGETHER = /do not apply this output, because that restarts .* at the same time/;

/** Returns the commands that replace pods or follow a rollout. */
function listSteps(text: string, ...args: string[]): string[] {
  return runInject(text, ...args).messages.flatMap(({ command }) =>
    command?.includes(' rollout ') ? [command] : [],
  );
}

const STEPS = NAMES.map(
  (name) =>
    `quorum-probe diagnose vote-a-0 vote-b-0 vote-c-0 --ensemble-size 3 && quorum-probe rollout statefulset/${name} --ensemble-size 3 --accept-risk unseen-voters`,
);

test('warns that the StatefulSets of one ensemble restart together, and prints only the safe order', () => {
  const injected = runInject(SPLIT, '--gate').text;
  for (const [text = '', ...args] of [
    [SPLIT],
    [SPLIT, '--gate'],
    [SPLIT, '--remove'],
    [injected, '--remove'],
  ]) {
    assert.match(runInject(text, ...args).report.join('\n'), TOGETHER);
    assert.deepEqual(listSteps(text, ...args), STEPS);
    assert.doesNotMatch(runInject(text, ...args, '--on-delete').report.join('\n'), TOGETHER);
    assert.deepEqual(listSteps(text, ...args, '--on-delete'), STEPS);
  }
});

test('one gated StatefulSet of the ensemble may use a rolling update', () => {
  const args = ['--statefulset=vote-b'];
  assert.deepEqual(listSteps(SPLIT, ...args), [STEPS[1]]);
  assert.deepEqual(listSteps(SPLIT, ...args, '--gate'), [
    'kubectl rollout status statefulset/vote-b',
  ]);
  assert.match(runInject(SPLIT, ...args, '--gate').report.join('\n'), /Finish this rollout before/);
});

test('a StatefulSet without the rest of its ensemble gets a rollout for unseen voters', () => {
  const last = runInject(SPLIT).text.split('---\n').at(-1) ?? '';
  assert.deepEqual(listSteps(last, '--remove', '--on-delete'), [
    'quorum-probe rollout statefulset/vote-c --ensemble-size 3 --accept-risk unseen-voters',
  ]);
});

test('without a member list, a common Service identifies the ensemble', () => {
  const unlisted = SPLIT.replace(/ +- {name: ZOO_SERVERS.*\n/g, '').replace(
    /(name: (vote-.)\nspec:\n {2}serviceName:) vote/g,
    '$1 $2',
  );
  assert.deepEqual(listSteps(unlisted), STEPS);
  const separate = unlisted.replace('selector: {app: vote}', 'selector: {set: vote-a}');
  assert.deepEqual(
    listSteps(separate, '--on-delete'),
    NAMES.map((name) => `quorum-probe rollout statefulset/${name}`),
  );
});

test('a StatefulSet of observers does not split the ensemble', () => {
  const args = ['--statefulset=vote-a', '--observers=vote-b-0,vote-c-0', '--on-delete'];
  assert.deepEqual(listSteps(SPLIT, ...args), ['quorum-probe rollout statefulset/vote-a']);
});

/** Serves the captures of three ZooKeeper servers as three StatefulSets of one pod each. */
function loadSplitCluster(scenario: string, first: string, second: string): FakeCluster {
  const captured = loadCapturedCluster(scenario, first, second);
  return {
    objects: {
      statefulset: NAMES.map((name) => ({
        kind: 'StatefulSet',
        metadata: { name, namespace: 'zk', generation: 1 },
        spec: { replicas: 1, updateStrategy: { type: 'OnDelete' } },
        status: { observedGeneration: 1, updateRevision: 'new', availableReplicas: 1 },
      })),
      pods: NAMES.map((name, at) =>
        pod(`${name}-0`, ADDRESSES[at] ?? '', {
          metadata: {
            name: `${name}-0`,
            namespace: 'zk',
            ownerReferences: [{ kind: 'StatefulSet', name, controller: true }],
          },
        }),
      ),
      services: [],
      events: [],
      poddisruptionbudgets: [],
    },
    pods: Object.fromEntries(
      Object.values(captured.pods).map((recorded, at) => [`${NAMES[at]}-0`, recorded]),
    ),
  };
}

test('the printed steps replace each pod of a healthy ensemble, and stop at a broken one', async () => {
  const healthy = loadSplitCluster('none-basic', 'healthy', 'healthy');
  const broken = loadSplitCluster('none-cut-follower', 'cut-8', 'cut-late');
  for (const step of listSteps(SPLIT, '--on-delete')) {
    const [diagnose = [], rollout = []] = step.split(' && ').map((one) => one.split(' ').slice(2));
    const { code, out } = await runDiagnose(healthy, diagnose);
    assert.equal(code, 0, out);
    assert.equal((await runDiagnose(broken, diagnose)).code, 1);
    const settings = await readRolloutArguments(rollout);
    const dependencies = createFakeDependencies(healthy, [], []);
    const state = await createRolloutClusterClient(settings, dependencies).readState();
    const next = chooseNextStep(state, selectPods(state, settings));
    assert.equal(next.kind, 'evict', JSON.stringify(next));
  }
});

test('each printed rollout and diagnose command has --pod-login only if inject got it', () => {
  for (const text of [SPLIT, readManifestCase('redis-cluster-with-password-file')]) {
    for (const args of [['--on-delete'], ['--policy']]) {
      const commands = listSteps(text, ...args, '--pod-login').flatMap((step) =>
        step.split(' && '),
      );
      assert.notEqual(commands.length, 0);
      for (const command of commands) assert.match(command, / --pod-login\b/);
      assert.doesNotMatch(listSteps(text, ...args).join(), /--pod-login/);
    }
  }
});
