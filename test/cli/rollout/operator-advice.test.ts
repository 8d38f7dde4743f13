import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runDiagnose } from '../diagnose/fake-cluster.ts';
import { listPlainMembers } from './fake-admission.ts';
import { buildCluster, type RolloutScenario, runRollout } from './fake-rollout.ts';

function createOwnedSet(replicas: number): RolloutScenario {
  const ownerReferences = [{ kind: 'ZookeeperCluster', name: 'zk', controller: true }];
  const containers = [
    { name: 'zookeeper', image: 'zookeeper' },
    { name: 'quorum-probe', readinessProbe: { httpGet: { path: '/readyz' } } },
  ];
  const set = {
    kind: 'StatefulSet',
    metadata: { name: 'zookeeper', namespace: 'zk', ownerReferences },
    spec: { replicas, podManagementPolicy: 'Parallel' },
  };
  return {
    listMembers: () =>
      listPlainMembers()
        .slice(0, replicas)
        .map((member) => ({ ...member, spec: { containers } })),
    objects: { statefulset: [set] },
  };
}

test("the advice for an operator's StatefulSet names its resource instead of a change that it would undo", async () => {
  await assert.rejects(runRollout(createOwnedSet(3)), /set the strategy in ZookeeperCluster zk/);
  for (const replicas of [0, 3]) {
    const { out, error } = await runDiagnose(buildCluster(createOwnedSet(replicas)), [
      'statefulset/zookeeper',
      '--json',
    ]);
    assert.match(out + error, /in ZookeeperCluster zk/);
    assert.doesNotMatch(out + error, /kubectl (?:patch|scale)/);
  }
});
