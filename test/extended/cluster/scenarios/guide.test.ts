// Adds, checks and removes the sidecar with the installation guide's commands, while a client writes.

import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { registerCleanup } from '../harness/cleanup.ts';
import { fetchReport, queryProbe } from '../harness/ensemble.ts';
import { listEvictedPods } from '../harness/evictions.ts';
import { IMAGES } from '../harness/images.ts';
import {
  expectNoSidecar,
  fillPlaceholders,
  type GuideReader,
  listPodFields,
  openGuide,
  RELEASE,
} from '../harness/install-guide.ts';
import { kubectl } from '../harness/kubernetes.ts';
import { type Heading, readCodeBlocks } from '../harness/manual.ts';
import { writeParentChart } from '../harness/parent-chart.ts';
import {
  type Fixture,
  listPodNames,
  renderZooKeeper,
  withLedger,
} from '../harness/rollout-fixture.ts';

const MEMBERS = 3;

/** Runs the guide's check, and reads a metric and `/readyz` from every sidecar. */
async function expectMonitoredEnsemble(
  user: GuideReader,
  { api, namespace }: Fixture,
): Promise<void> {
  const ensemble = { api, namespace, pods: listPodNames(MEMBERS) };
  await eventually({
    what: 'every sidecar reports the quorum',
    withinMs: 120_000,
    async check() {
      for (const pod of ensemble.pods) {
        assert.equal((await queryProbe(ensemble, pod, '/readyz')).status, 200, pod);
        assert.match(
          (await queryProbe(ensemble, pod, '/metrics')).body,
          /^quorum_probe_in_quorum 1$/m,
        );
      }
      assert.match(await user.follow('Check the installation'), /3 of 3 voters in quorum/);
      return true;
    },
  });
}

function readField(user: GuideReader, object: string, path: string): Promise<string> {
  return user.run(`kubectl get ${object} -o jsonpath='{${path}}'`);
}

/** Follows a section, and checks that `rollout` replaced every pod and left none for Kubernetes to replace. */
async function followWithRollout(user: GuideReader, heading: Heading): Promise<void> {
  const output = await user.follow(heading);
  console.log(output);
  assert.deepEqual(new Set(listEvictedPods(output)), new Set(listPodNames(MEMBERS)));
  const revision = await readField(user, 'sts/zookeeper', '.status.updateRevision');
  const revisions = await listPodFields(user, '.metadata.labels.controller-revision-hash');
  assert.deepEqual(new Set(revisions.split(' ')), new Set([revision]));
}

/** Reads the parts of the parent chart's release that no step of the guide may leave changed. */
function readPreservedFields(user: GuideReader): Promise<string[]> {
  return Promise.all([
    readField(user, 'pod/parent-0', '.metadata.uid'),
    readField(user, 'sts/parent', '.spec'),
    readField(user, 'services', '.items[*].spec'),
    readField(user, 'sts/zookeeper', '.metadata.uid'),
    readField(user, 'sts/zookeeper', '.spec.updateStrategy'),
    readField(user, 'sts/zookeeper', '.spec.template.spec.containers[*].readinessProbe'),
  ]);
}

/** Follows a section about the policy, and checks that it replaced every pod and changed no StatefulSet's spec. */
async function followPolicySection(
  user: GuideReader,
  heading: Heading,
  members: number,
  outcome: string,
): Promise<void> {
  // The generation also reveals a change that was reverted.
  const readGenerations = () => readField(user, 'statefulsets', '.items[*].metadata.generation');
  const generations = await readGenerations();
  const output = await user.follow(heading);
  console.log(output);
  assert.deepEqual(
    listEvictedPods(output).sort((a, b) => a.localeCompare(b)),
    listPodNames(members),
  );
  for (const pod of listPodNames(members)) assert.ok(output.includes(`${pod} ${outcome}`), pod);
  assert.equal(await readGenerations(), generations);
}

/** A policy has no namespace, so it would outlive a failed test. Returns kubectl's arguments for it. */
function registerPolicyCleanup(namespace: string): string[] {
  const policy = [
    'mutatingadmissionpolicybinding,mutatingadmissionpolicy',
    `quorum-probe-${namespace}-zookeeper`,
    '--ignore-not-found',
  ];
  registerCleanup(() => kubectl(['delete', ...policy]));
  return policy;
}

clusterCase('quick', "the guide's policy survives a Helm upgrade, a rollback and a resize", () =>
  withLedger('policy-guide', MEMBERS + 1, async (fixture) => {
    const { namespace, ledger } = fixture;
    const user = await openGuide(namespace);
    const policy = registerPolicyCleanup(namespace);
    const readNetworkPolicies = () => readField(user, 'networkpolicies', '.items[*].spec');
    await writeParentChart(user);
    await user.run(`helm install ${RELEASE} CHART --set zookeeper.configVersion=first`);
    await ledger.waitForMembers(MEMBERS);
    await ledger.reset();
    const networkPolicies = await readNetworkPolicies();

    await followPolicySection(user, 'Install with a policy', MEMBERS, 'has the sidecar');
    await expectMonitoredEnsemble(user, fixture);
    assert.match(await readNetworkPolicies(), /"port":4888/);

    for (const [command, version] of [
      [`helm upgrade ${RELEASE} CHART --set zookeeper.configVersion=second`, 'second'],
      [`helm rollback ${RELEASE}`, 'first'],
    ]) {
      await user.run(`${command}\nkubectl rollout status statefulset/zookeeper --timeout=8m`);
      await expectMonitoredEnsemble(user, fixture);
      assert.equal(
        await listPodFields(user, '.metadata.annotations.config-version'),
        Array(MEMBERS).fill(version).join(' '),
      );
    }

    const size = MEMBERS + 1;
    const resized = { ...fixture, pods: listPodNames(size) };
    await user.run(`helm upgrade ${RELEASE} CHART --reuse-values --set zookeeper.replicas=${size}`);
    await eventually({
      what: 'the added sidecar names the command that updates the policy',
      withinMs: 120_000,
      async check() {
        const { findings } = await fetchReport(resized, `zookeeper-${MEMBERS}`);
        assert.match(JSON.stringify(findings), /quorum-probe inject --policy/);
        return true;
      },
    });
    await user.run(
      `kubectl get statefulsets,services,configmaps,networkpolicies -o yaml | quorum-probe inject --policy --statefulset zookeeper --ask server,peers,envoy --image ${IMAGES.probe} | kubectl apply -f -`,
    );
    assert.match(
      await kubectl(['get', ...policy, '--output=jsonpath={..jsonPatch.expression}']),
      /"QUORUM_PROBE_REPLICAS", value: "4"/,
    );

    // This restart also gives the first three servers the new voter list, which saves a rollout.
    await followPolicySection(user, 'Remove the policy', size, 'has no sidecar');
    await expectNoSidecar(user);
    assert.equal(await kubectl(['get', ...policy]), '');
    assert.equal(await readNetworkPolicies(), networkPolicies);
    return (await ledger.verify(size)).summary;
  }),
);

clusterCase('whole', "the guide's commands for a subchart work as printed", () =>
  withLedger('subchart', MEMBERS, async (fixture) => {
    const { namespace, ledger } = fixture;
    const user = await openGuide(namespace);
    const readPolicies = () => readField(user, 'networkpolicies', '.items[*].spec');
    const readSpec = () => readField(user, 'sts/zookeeper', '.spec');
    await writeParentChart(user);
    user.write('values.yaml', 'zookeeper: {configVersion: first}\n');
    await user.run(`helm install ${RELEASE} CHART --values values.yaml`);
    await ledger.waitForMembers(MEMBERS);
    await ledger.reset();
    const preserved = await readPreservedFields(user);
    const [policies, spec] = [await readPolicies(), await readSpec()];
    assert.doesNotMatch(policies, /4888/);

    await followWithRollout(user, 'Install into a Helm release');
    await expectMonitoredEnsemble(user, fixture);
    assert.deepEqual(await readPreservedFields(user), preserved);
    // The node does not enforce NetworkPolicies, so the test can only read the rule.
    assert.match(await readPolicies(), /"port":4888/);

    user.write('values.yaml', 'zookeeper: {configVersion: second}\n');
    // The last step alone is the chart's usual rolling update.
    const upgrade = readCodeBlocks('Install into a Helm release', 'sh').at(-1) ?? '';
    await user.run(fillPlaceholders(upgrade));
    await user.run('kubectl rollout status statefulset/zookeeper --timeout=8m');
    await ledger.waitForMembers(MEMBERS);
    await expectMonitoredEnsemble(user, fixture);
    assert.equal(
      await listPodFields(user, '.metadata.annotations.config-version'),
      'second second second',
    );

    await followWithRollout(user, 'Remove from a Helm release');
    await expectNoSidecar(user);
    assert.deepEqual(await readPreservedFields(user), preserved);
    assert.equal(await readPolicies(), policies);
    assert.equal(await readSpec(), spec.replace('"first"', '"second"'));
    return (await ledger.verify(MEMBERS)).summary;
  }),
);

clusterCase('whole', "the guide's commands for plain files work as printed", () =>
  withLedger('files', MEMBERS, async (fixture) => {
    const { namespace, ledger } = fixture;
    const user = await openGuide(namespace);
    user.write('manifests.yaml', await renderZooKeeper());
    await user.run('kubectl apply -f manifests.yaml');
    await ledger.waitForMembers(MEMBERS);
    await ledger.reset();
    const spec = await readField(user, 'sts/zookeeper', '.spec');

    await followWithRollout(user, 'Install into plain files or kustomize');
    await expectMonitoredEnsemble(user, fixture);
    assert.equal(
      await readField(user, 'sts/zookeeper', '.spec.updateStrategy.type'),
      'RollingUpdate',
    );

    await followWithRollout(user, 'Remove from plain files or kustomize');
    await expectNoSidecar(user);
    assert.equal(await readField(user, 'sts/zookeeper', '.spec'), spec);
    return (await ledger.verify(MEMBERS)).summary;
  }),
);

clusterCase('whole', "the guide's commands add the gate to a policy's sidecar", () =>
  withLedger('policy-gate', MEMBERS, async (fixture) => {
    const { namespace, ledger } = fixture;
    const user = await openGuide(namespace);
    registerPolicyCleanup(namespace);
    await writeParentChart(user);
    await user.run(`helm install ${RELEASE} CHART`);
    await ledger.waitForMembers(MEMBERS);
    await ledger.reset();
    await followPolicySection(user, 'Install with a policy', MEMBERS, 'has the sidecar');

    const [switchToOnDelete = ''] = readCodeBlocks('Switching to OnDelete and back', 'sh');
    await user.run(switchToOnDelete.replace('NAME', 'zookeeper'));
    await followWithRollout(user, 'Add the gate to a policy');
    await expectMonitoredEnsemble(user, fixture);
    assert.equal(
      await listPodFields(
        user,
        '.spec.containers[?(@.name=="quorum-probe")].readinessProbe.httpGet.path',
      ),
      '/readyz /readyz /readyz',
    );

    await followWithRollout(user, 'Remove the policy');
    await expectNoSidecar(user);
    return (await ledger.verify(MEMBERS)).summary;
  }),
);
