// Restarts an ensemble under rules that a dry run must get right, and with a sidecar that no node can take.
import assert from 'node:assert/strict';
import { before } from 'node:test';
import {
  formatPolicyCommand,
  formatPolicyName,
  formatPolicyRemoval,
} from '../../../../src/common/problems/policy-command.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { diagnose, START_MS, waitForHealthyDiagnosis, ZOOKEEPER } from '../harness/diagnosing.ts';
import { listEvictedPods } from '../harness/evictions.ts';
import { IMAGES } from '../harness/images.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper, expectFirstScreen } from '../harness/plain-zookeeper.ts';
import { runRollout } from '../harness/rollout-fixture.ts';
import { openShell, type Shell } from '../harness/shell.ts';

const RESTART = [ZOOKEEPER, '--restart', '--yes', '--timeout=3m'];
const RULE_MESSAGE = 'the test rule rejects this pod';

let namespace = '';
let shell: Shell;

before(async () => {
  namespace = await makeNamespace('admission', 'privileged');
  shell = await openShell(namespace);
  await deployZooKeeper(namespace, {});
  await waitForHealthyDiagnosis(namespace);
});

clusterCase('whole', 'a restart finishes under a rule that reads the name of the pod', () =>
  withRule('object.metadata.name == object.spec.?hostname.orValue("")', async () => {
    const { code, output, evicted } = await runRollout(namespace, RESTART);
    assert.deepEqual([code, evicted.length], [0, 3], output);
    assert.match(output, /The API server accepts a dry run of a new pod, which gets no sidecar/);
    return 'three pods were replaced';
  }),
);

clusterCase(
  'whole',
  'no further member is evicted after a rule has begun to reject all pods',
  async () => {
    const lines: string[] = [];
    const listUids = async () =>
      (await shell.run("kubectl get pods -o jsonpath='{.items[*].metadata.uid}'"))
        .split(' ')
        .filter(Boolean);
    const oldUids = await listUids();
    let resume = (): unknown => null;
    const rollout = runRollout(namespace, RESTART, {
      onLine(line, child) {
        lines.push(line);
        if (!/Evicted .*1 of 3/.test(line)) return;
        // The rule must follow the first new pod, and a pause keeps the next dry run from overtaking it.
        child.kill('SIGSTOP');
        resume = () => child.kill('SIGCONT');
      },
    });
    const waitForLine = (pattern: RegExp) =>
      eventually({
        what: `rollout prints ${pattern}`,
        withinMs: START_MS,
        check: () => lines.find((line) => pattern.test(line)) ?? null,
      });
    const countEvictions = () => lines.filter((line) => line.includes('Evicted ')).length;
    await waitForLine(/Evicted .*1 of 3/);
    const [first] = lines.flatMap(listEvictedPods);
    try {
      await eventually({
        what: `${first} has been created again`,
        withinMs: START_MS,
        check: async () => ((await listUids()).some((uid) => !oldUids.includes(uid)) ? true : null),
      });
      await withRule('false', async () => {
        resume();
        await waitForLine(/Waiting: pod-rejected/);
        const answer = await runRollout(namespace, [ZOOKEEPER, `--may-stop=${first}`]);
        assert.match(answer.output, /may not stop: pod-rejected/);
        await waitForHealthyDiagnosis(namespace);
        assert.equal(countEvictions(), 1);
      });
    } finally {
      resume();
    }
    const { code, output, evicted } = await rollout;
    assert.deepEqual([code, evicted.length], [0, 3], output);
    return 'the rollout waited after one pod, and finished when the rule was deleted';
  },
);

clusterCase(
  'whole',
  'rollout and diagnose name a sidecar that does not fit on the node',
  async () => {
    const options = `--image ${IMAGES.probe} --sidecar-resources requests.memory=4Ti`;
    try {
      await shell.run(formatPolicyCommand(options, namespace, 'zookeeper'));
      const { output, evicted } = await runRollout(namespace, RESTART, {
        killAt: /Waiting: .*cannot be scheduled with the quorum-probe sidecar/,
      });
      assert.equal(evicted.length, 1);
      assert.match(
        output,
        /Warning: the requests of .* grow by memory=.* has only memory=\d+Mi free/,
      );
      assert.match(output, /No node has accepted .*\n +kubectl delete mutatingadmissionpolicy/s);
      await expectFirstScreen(namespace, 'pod-unschedulable', /sidecar from the admission policy/);
      const { causes } = JSON.parse((await diagnose(namespace, ['--json'])).out);
      const [removal, deletion] = causes[0].commands;
      await shell.run(removal);
      await eventually({
        what: 'the API server no longer adds the sidecar',
        withinMs: START_MS,
        check: async () =>
          /gets no sidecar/.exec((await runRollout(namespace, [...RESTART, '--dry-run'])).output),
      });
      await shell.run(deletion);
      await waitForHealthyDiagnosis(namespace);
      return 'the plan warned, one pod stayed Pending, and the printed commands restored it';
    } finally {
      await shell.run(
        `${formatPolicyRemoval(formatPolicyName(namespace, 'zookeeper'))} --ignore-not-found`,
      );
    }
  },
);

async function withRule<Result>(expression: string, use: () => Promise<Result>): Promise<Result> {
  try {
    await applyRule(expression);
    await waitForRule(true);
    return await use();
  } finally {
    await shell.run(
      `kubectl delete validatingadmissionpolicybinding,validatingadmissionpolicy ${namespace}`,
    );
    await waitForRule(false);
  }
}

async function applyRule(expression: string): Promise<void> {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: namespace } };
  const matchConstraints = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    resourceRules: [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
    ],
  };
  const items = [
    {
      ...common,
      kind: 'ValidatingAdmissionPolicy',
      spec: { matchConstraints, validations: [{ expression, message: RULE_MESSAGE }] },
    },
    {
      ...common,
      kind: 'ValidatingAdmissionPolicyBinding',
      spec: { policyName: namespace, validationActions: ['Deny'] },
    },
  ];
  await apply(namespace, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

/** The API server loads a changed policy with a delay. Each rule of this file rejects the pod `stray`. */
async function waitForRule(isEnforced: boolean): Promise<void> {
  await eventually({
    what: `the rule is ${isEnforced ? 'enforced' : 'gone'}`,
    withinMs: START_MS,
    async check() {
      const { output } = await shell.attempt('kubectl run stray --image=none --dry-run=server');
      return output.includes(RULE_MESSAGE) === isEnforced ? true : null;
    },
  });
}
