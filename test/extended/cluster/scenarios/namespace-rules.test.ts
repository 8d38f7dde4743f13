// Installs the sidecar by policy under rules that accept the server's pod, but may reject it with the sidecar.
import assert from 'node:assert/strict';
import {
  formatPolicyCommand,
  formatPolicyName,
  formatPolicyRemoval,
} from '../../../../src/common/problems/policy-command.ts';
import { clusterCase } from '../harness/case.ts';
import { diagnose, waitForHealthyDiagnosis, ZOOKEEPER } from '../harness/diagnosing.ts';
import { IMAGES } from '../harness/images.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper, expectFirstScreen } from '../harness/plain-zookeeper.ts';
import { openShell, type Shell } from '../harness/shell.ts';

/** Three servers and their sidecars must fit on a node with two cores. */
const REQUESTS = { cpu: '300m', memory: '384Mi' };
const LIMITS = { cpu: '1', memory: '384Mi' };

interface Setting {
  readonly title: string;
  readonly limitRange?: object;
  readonly podSpec?: object;
}

const SETTINGS: readonly Setting[] = [
  { title: 'a minimum', limitRange: { min: { cpu: '100m' } } },
  {
    title: 'a ratio',
    limitRange: { default: { cpu: '500m' }, maxLimitRequestRatio: { cpu: '4' } },
  },
  { title: 'pod-level requests', podSpec: { resources: { requests: REQUESTS } } },
  { title: 'pod-level limits', podSpec: { resources: { limits: { cpu: '2', memory: '1Gi' } } } },
];

clusterCase('whole', "the policy costs no member under a namespace's rules", async () => {
  const namespace = await makeNamespace('rules', 'privileged');
  const shell = await openShell(namespace);
  try {
    await installUnderQuota(shell, namespace);
    const outcomes = ['a quota: 3 Guaranteed pods'];
    for (const setting of SETTINGS)
      outcomes.push(`${setting.title}: ${await replacePodUnder(setting, shell, namespace)}`);
    await repairRejectedPod(shell, namespace);
    return outcomes.join('; ');
  } finally {
    await shell.run(
      `${formatPolicyRemoval(formatPolicyName(namespace, 'zookeeper'))} --ignore-not-found`,
    );
  }
});

async function installUnderQuota(shell: Shell, namespace: string): Promise<void> {
  await deployZooKeeper(namespace, {
    container: { resources: { requests: REQUESTS, limits: REQUESTS } },
  });
  await waitForHealthyDiagnosis(namespace);
  await createQuota(shell, '900m');
  assert.equal(await applyPolicyAndRestart(shell, namespace), 'refused');
  await shell.run('kubectl delete quota rules');

  await createQuota(shell, '100');
  assert.equal(await applyPolicyAndRestart(shell, namespace), 'replaced');
  assert.deepEqual(
    await listPodFields(shell, '{.status.qosClass} {.spec.containers[*].name}'),
    Array(3).fill('Guaranteed zookeeper quorum-probe'),
  );
  await shell.run('kubectl delete quota rules');
}

/** Admission enforces a quota only after its controller has counted the pods. */
async function createQuota(shell: Shell, cpuLimit: string): Promise<void> {
  await shell.run(`kubectl create quota rules --hard=limits.cpu=${cpuLimit},pods=10`);
  await shell.run("kubectl wait quota/rules --for=jsonpath='{.status.used.pods}'=3");
}

/** These rules judge each pod separately, so one replacement shows as much as three. */
async function replacePodUnder(
  { limitRange, podSpec = {} }: Setting,
  shell: Shell,
  namespace: string,
): Promise<string> {
  await deployZooKeeper(namespace, {
    container: { resources: { requests: REQUESTS, limits: LIMITS } },
    podSpec,
  });
  if (limitRange !== undefined) await createLimitRange(namespace, limitRange);
  const outcome = await applyPolicyAndRestart(shell, namespace, '--only zookeeper-0');
  await shell.run('kubectl delete limitrange rules --ignore-not-found');
  return outcome;
}

async function createLimitRange(namespace: string, limit: object): Promise<void> {
  const spec = { limits: [{ type: 'Container', ...limit }] };
  await apply(
    namespace,
    JSON.stringify({ apiVersion: 'v1', kind: 'LimitRange', metadata: { name: 'rules' }, spec }),
  );
}

/** A rule can arrive after the installation, and no dry run precedes the deletion of a pod by hand. */
async function repairRejectedPod(shell: Shell, namespace: string): Promise<void> {
  await createLimitRange(namespace, { min: { cpu: '250m' } });
  await deployZooKeeper(namespace, {
    container: { resources: { requests: REQUESTS, limits: LIMITS } },
  });
  await shell.run('kubectl delete pod zookeeper-0');
  await expectFirstScreen(namespace, 'pod-creation-failed', /Delete the policy, and stop no other/);
  const { out } = await diagnose(namespace);
  const [removal = ''] = /kubectl .*/.exec(out) ?? [];
  assert.match(removal, /^kubectl delete mutatingadmissionpolicy/);
  await shell.run(removal);
  await waitForHealthyDiagnosis(namespace);
}

async function applyPolicyAndRestart(
  shell: Shell,
  namespace: string,
  flags = '',
): Promise<'replaced' | 'refused'> {
  const listIdentities = () =>
    listPodFields(shell, '{.metadata.uid} {.metadata.deletionTimestamp}');
  const before = await listIdentities();
  const install = formatPolicyCommand(
    `--ask server,peers,envoy --image ${IMAGES.probe}`,
    namespace,
    'zookeeper',
  );
  const { code, output } = await shell.attempt(
    `${install}\nquorum-probe rollout ${ZOOKEEPER} --restart --yes --timeout 3m ${flags}`,
  );
  console.log(output);
  if (code === 0) {
    assert.match(output, /zookeeper-0 has the sidecar.*complete: 3 of 3 voters in quorum/s);
    assert.doesNotMatch(output, /the pod in the plan/);
    return 'replaced';
  }
  assert.deepEqual(await listIdentities(), before);
  assert.match(
    output,
    /pod-rejected: .*--sidecar-resources.*kubectl delete mutatingadmissionpolicy/,
  );
  return 'refused';
}

async function listPodFields(shell: Shell, fields: string): Promise<string[]> {
  const output = await shell.run(
    `kubectl get pods -o jsonpath='{range .items[*]}${fields}{"\\n"}{end}'`,
  );
  return output.trim().split('\n');
}
