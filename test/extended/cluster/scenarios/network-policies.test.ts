// A Redis with its own NetworkPolicy shares a namespace with a ZooKeeper that has none. The node enforces
// no policies, so iptables rules that keep established connections stand in for a network plugin.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import {
  CONNECT_COMMANDS,
  parseConnectionResult,
} from '../../../../src/cli/diagnose/collect/connection-test.ts';
import { createKubectl, DEFAULT_KUBECTL_LIMITS } from '../../../../src/cli/kubectl/kubectl.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { registerCleanup } from '../harness/cleanup.ts';
import { diagnose, HEALTHY, START_MS, waitForFirstLine, ZOOKEEPER } from '../harness/diagnosing.ts';
import { getPod } from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { defineGuideOptions, type GuideReader, openGuide } from '../harness/install-guide.ts';
import { kubectl, runKubectl } from '../harness/kubernetes.ts';
import { readCodeBlocks } from '../harness/manual.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper } from '../harness/plain-zookeeper.ts';
import { runRollout } from '../harness/rollout-fixture.ts';

const REDIS = readFileSync(join(import.meta.dirname, 'sentinel.yaml'), 'utf8');

function formatPolicy(name: string, spec: string): string {
  return `---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: ${name}}\nspec: {${spec}}\n`;
}

const REDIS_PODS = 'podSelector: {matchLabels: {app: redis}}';
const REDIS_POLICY = formatPolicy(
  'redis',
  `${REDIS_PODS}, ingress: [{ports: [{port: 6379}, {port: 26379}]}]`,
);
/** Release 0.7.0 printed this policy without an owner. */
const LEFTOVER_POLICY = formatPolicy(
  'redis-quorum-probe-peers',
  `${REDIS_PODS}, ingress: [{from: [{${REDIS_PODS}}], ports: [{port: 4888}]}]`,
);
/** Users can still have this policy, which the chart created up to release 0.10.0. */
const CHART_POLICY = formatPolicy(
  'quorum-probe',
  'podSelector: {matchLabels: {quorum-probe: observed}}, policyTypes: [Ingress], ingress: [{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}, {podSelector: {matchLabels: {quorum-probe: observed}}}], ports: [{port: 4888, protocol: TCP}]}]',
);

let namespace: string;
let user: GuideReader;

async function applyAdmissionPolicy(name: string): Promise<void> {
  const [command = ''] = readCodeBlocks('Install with a policy', 'sh').join().split('\n');
  const options = defineGuideOptions().replace('zookeeper', name);
  await user.run(`${options}\n${command.replace(/ &&$/, '')}`);
}

function listPolicies(): Promise<string> {
  return user.run("kubectl get networkpolicies -o jsonpath='{.items[*].metadata.name}'");
}

async function deleteOwner(name: string): Promise<void> {
  await user.run(`kubectl delete networkpolicy ${name}`);
  await eventually({
    what: 'no NetworkPolicy is left',
    withinMs: 60_000,
    check: async () => ((await listPolicies()) === '' ? true : null),
  });
}

async function applyOnlyChartPolicy(): Promise<void> {
  await user.run('kubectl delete networkpolicies --all');
  await apply(namespace, CHART_POLICY);
}

/** Runs the test connection for images without a shell, which the servers' images here would not need. */
async function connectFromSidecar(name: string, port: number): Promise<string | undefined> {
  const { status } = await getPod(namespace, `${name}-1`);
  const client = createKubectl({ program: 'kubectl', flags: ['-n', namespace], concurrency: 1 });
  const command = [...CONNECT_COMMANDS.node, status.podIP ?? '', String(port)];
  const result = await client.run(
    ['exec', `${name}-0`, '-c', 'quorum-probe', '--', ...command],
    DEFAULT_KUBECTL_LIMITS,
  );
  return parseConnectionResult(result)?.state;
}

before(async () => {
  namespace = await makeNamespace('network', 'privileged');
  user = await openGuide(namespace);
  // The pods start with the sidecar, which saves two rollouts.
  await user.run('kubectl create quota no-pods --hard=pods=0');
  await apply(namespace, REDIS);
  await deployZooKeeper(namespace, {});
  for (const name of ['redis', 'zookeeper']) {
    registerCleanup(() =>
      kubectl([
        'delete',
        'mutatingadmissionpolicybinding,mutatingadmissionpolicy',
        `quorum-probe-${namespace}-${name}`,
        '--ignore-not-found',
      ]),
    );
    await applyAdmissionPolicy(name);
  }
  await user.run('kubectl delete quota no-pods');
  await eventually({
    what: 'all six pods have the sidecar',
    withinMs: START_MS,
    async check() {
      // An admission policy takes effect some time after it is created.
      await user.run("kubectl delete pods -l '!quorum-probe'");
      const pods = await runKubectl(namespace, ['get', 'pods', '-l', 'quorum-probe', '-o', 'name']);
      return pods.trim().split('\n').length === 6 ? true : null;
    },
  });
});

clusterCase(
  'whole',
  "the guide's NetworkPolicy isolates no open pod, and goes away with the chart's",
  async () => {
    await user.run('kubectl delete networkpolicies --all');
    await apply(namespace, REDIS_POLICY + LEFTOVER_POLICY);
    for (const name of ['redis', 'zookeeper']) await applyAdmissionPolicy(name);
    assert.equal(await listPolicies(), 'redis redis-quorum-probe-peers');
    await apply(namespace, REDIS_POLICY.replace('{port: 6379}', '{port: 6379}, {port: 9121}'));
    const spec = JSON.parse(
      await user.run("kubectl get networkpolicy redis-quorum-probe-peers -o jsonpath='{.spec}'"),
    );
    assert.deepEqual(spec.podSelector, { matchLabels: { app: 'redis' } });
    assert.match(JSON.stringify(spec.ingress), /metadata.name":"monitoring"/);
    await deleteOwner('redis');

    const shared = formatPolicy('shared', 'podSelector: {}');
    await apply(namespace, shared);
    user.write('manifests.yaml', REDIS + shared);
    const advice = await user.run(
      'quorum-probe inject manifests.yaml --on-delete --ask peers --prometheus-namespace monitoring >/dev/null',
    );
    await user.run(/kubectl get networkpolicies.*/.exec(advice)?.[0] ?? assert.fail(advice));
    assert.equal(await listPolicies(), 'redis-quorum-probe shared');
    await deleteOwner('shared');
    return 'Kubernetes deleted both kinds of separate policy with their owners';
  },
);

for (const [name, port, action, flags] of [
  ['zookeeper', 3888, 'DROP', []],
  ['redis', 26_379, 'REJECT', ['--failover']],
] as const) {
  clusterCase(
    'whole',
    `no pod of ${name} is evicted while only port 4888 accepts new connections`,
    async () => {
      const target = `statefulset/${name}`;
      await applyOnlyChartPolicy();
      await apply(namespace, LEFTOVER_POLICY);
      await waitForFirstLine(namespace, { line: HEALTHY, code: 0, target });
      assert.equal(await connectFromSidecar(name, port), 'open');
      const faults = await startFaultInjector();
      const heals = await Promise.all(
        [0, 1, 2].map((at) => faults.blockNewConnections(namespace, `${name}-${at}`, action)),
      );
      try {
        const { first, out, code } = await diagnose(namespace, [], target);
        console.log(out);
        assert.match(
          first,
          /^NOT HEALTHY.*NetworkPolic\w+ \S+quorum-probe.*a new connection failed/,
        );
        assert.equal(code, 1);
        for (const args of [['--restart', '--yes', ...flags], [`--may-stop=${name}-1`]]) {
          const result = await runRollout(namespace, [target, ...args]);
          assert.deepEqual([result.code, result.evicted], [1, []]);
          assert.match(result.output, /policy-blocks-peers/);
        }
        assert.equal(
          await connectFromSidecar(name, port),
          action === 'DROP' ? 'silent' : 'refused',
        );
      } finally {
        for (const heal of heals) await heal();
      }
      return 'diagnose named the policy, and rollout and --may-stop refused';
    },
  );
}

clusterCase('whole', 'a NetworkPolicy that nothing enforces stops no rollout', async () => {
  await applyOnlyChartPolicy();
  await waitForFirstLine(namespace, { line: HEALTHY, code: 0 });
  const { code, output, evicted } = await runRollout(namespace, [
    ZOOKEEPER,
    '--restart',
    '--yes',
    '--timeout=3m',
  ]);
  assert.deepEqual([code, evicted.length], [0, 3]);
  assert.match(output, /but a new connection worked/);
  return `evicted ${evicted.join(', ')}`;
});
