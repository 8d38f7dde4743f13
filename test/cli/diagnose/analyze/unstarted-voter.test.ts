// Someone registered db-3 as a fourth voter of etcd, and abandoned the expansion. Later, db-2 lost its volume.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { analyzeCollectedData } from '../../../../src/cli/diagnose/inspect.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';
import { listPlanCommands } from './plan-commands.ts';
import { diagnoseSaved, loadSaved, NO_OVERRIDES } from './saved-diagnosis.ts';

const SCALE = 'kubectl scale statefulset/db --replicas=4 -n u-etcd';

test('with a quorum, the voter is removed only if etcd lists it as unstarted', async (t) => {
  const { causes } = await diagnoseSaved(t, 'etcd-unstarted-voter');
  assert.equal(causes[0]?.code, 'voter-never-started');
  assert.match(
    listPlanCommands(causes).join('\n'),
    /^kubectl exec db-\d -n u-etcd -c etcd -- etcdctl member remove "\$\(.* unstarted, .*db-3.*\)"$/,
  );
});

test('a voter that the configuration lists was scaled away, and gets its pod back', async (t) => {
  const voter = { hosts: ['db-3.db-headless'], voter: true, self: false };
  const { causes } = await diagnoseSaved(t, 'etcd-unstarted-voter', (pod) => ({
    ...pod,
    configuredMembers: [...(pod.configuredMembers ?? []), voter],
  }));
  assert.deepEqual([causes[0]?.code, listPlanCommands(causes)], ['scaled-below-voters', [SCALE]]);
});

test('without a quorum, the voter joins after a backup, before the member that waits for it', async (t) => {
  const { causes } = await diagnoseSaved(t, 'etcd-unstarted-voter-outage');
  const [first, second] = causes;
  assert.deepEqual([first?.code, second?.code], ['voter-never-started', 'member-data-lost']);
  assert.deepEqual(
    first?.steps.map(({ action }) => action),
    ['back-up', 'return-members', 'change-template', 'restart'],
  );
  assert.deepEqual(listPlanCommands(causes), [SCALE]);
});

test("if the voter's new pod exits, its setting comes before the member that waits for it", async (t) => {
  const saved = await loadSaved(t, 'etcd-unstarted-voter-outage');
  const code = 'initial-cluster-mismatch';
  const signature =
    PROFILES_WITH_LOGS.get('etcd')?.logs?.signatures.find((one) => one.code === code) ??
    assert.fail();
  const crashed = saved.pods[2] ?? assert.fail();
  const added: CollectedPod = {
    ...crashed,
    facts: { ...crashed.facts, name: 'db-3', addresses: ['10.244.0.68'] },
    details: { ...crashed.details, volumes: [{ source: 'data-db-3', path: '/data' }] },
    log: { state: 'out', match: { signature, lines: ['error'] } },
  };
  const size = { kind: 'known', members: 4, by: 'replicas' } as const;
  const { causes } = analyzeCollectedData(
    { ...saved, size, pods: [...saved.pods, added] },
    NO_OVERRIDES,
  ).diagnosis;
  assert.deepEqual([causes[0]?.code, causes[1]?.code], [code, 'member-data-lost']);
});

for (const [voter, others, isFound] of [
  ['db-3.db-headless', 'db-headless.data', true],
  ['db-3.db-headless.elsewhere', 'db-headless.data', false],
  ['db-3.db-headless.elsewhere', 'db-headless', false],
] as const) {
  test(`beside members in ${others}, ${voter} is ${isFound ? 'a' : 'no'} missing pod`, async (t) => {
    const rename = (name: string): string =>
      name.startsWith('db-3.') ? voter : name.replace('db-headless', others);
    const { causes } = await diagnoseSaved(t, 'etcd-unstarted-voter-outage', (pod) => {
      const { report } = pod;
      if (report === null) return pod;
      const entries = report.peers.entries.map((peer) => ({ ...peer, name: rename(peer.name) }));
      return { ...pod, report: { ...report, peers: { ...report.peers, entries } } };
    });
    assert.equal(causes[0]?.code === 'voter-never-started', isFound);
  });
}
