import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  createTempFolder,
  diagnoseAsJson,
  loadCapturedCluster,
  runDiagnose,
  runDiagnoseWith,
} from '../fake-cluster.ts';
import { addSidecar, createFinding, OUT } from './fake-sidecar.ts';

for (const certainty of ['confirmed', 'suspected']) {
  test(`a ${certainty} risk that only a sidecar knows is shown and saved`, async (t) => {
    const folder = join(createTempFolder(t), 'saved');
    const cluster = addSidecar([createFinding('quorum-at-risk', { certainty })]);
    const live = await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
    assert.match(live.first, /^NOT HEALTHY .*would not survive an election; a rule is wrong/);
    assert.equal((await runDiagnoseWith(['--from', folder])).out, live.out);
  });
}

for (const resource of ['pods/portforward', 'pods/proxy']) {
  test(`the sidecar's cause is reported with only ${resource}, even if its code is unknown`, async () => {
    for (const code of ['mesh-refuses-peers', 'from-a-later-release', 'constructor']) {
      const cluster = addSidecar([createFinding('no-quorum'), createFinding(code)], OUT);
      const { codes, causes } = await diagnoseAsJson({
        ...cluster,
        permissions: ['pods', 'statefulsets', resource],
      });
      assert.deepEqual(codes, [code, 'no-quorum']);
      assert.equal(causes[0]?.remedy, 'Correct the rule.');
    }
  });
}

test('a failed path to a single peer is not healthy', async () => {
  const { health, codes } = await diagnoseAsJson(addSidecar([createFinding('mesh-path-failed')]));
  assert.deepEqual([health, codes], ['not-healthy', ['mesh-path-failed']]);
});

test('short-lived and unknown findings about a working member are only notes', async () => {
  const codes = ['peer-missing', 'member-syncing', 'from-a-later-release'];
  const { health, causes } = await diagnoseAsJson(
    addSidecar(codes.map((code) => createFinding(code))),
  );
  assert.equal(health, 'healthy');
  for (const code of codes)
    assert.equal(causes.find((cause) => cause.code === code)?.severity, 'info');
});

test("a sidecar's proof replaces the suspicion of loopback delivery, and no code is repeated", async () => {
  const outage = loadCapturedCluster('loopback-podip', '6s', '16s');
  assert.equal((await diagnoseAsJson(outage)).codes[0], 'mesh-loopback-delivery');
  const evidence = ["the proxy's admin interface, port 3888: outbound traffic is plain text"];
  const findings = [createFinding('mesh-refuses-peers', { evidence }), createFinding('no-quorum')];
  const { codes } = await diagnoseAsJson(addSidecar(findings, OUT, outage));
  assert.deepEqual(codes, ['mesh-refuses-peers', 'no-quorum']);
});

test('invalid findings are skipped, and the others are limited and escaped', async () => {
  const summary = `\u001b[2J${'x'.repeat(9_000)}`;
  const long = createFinding('quorum-at-risk', { summary, evidence: Array(99).fill('row') });
  const many = Array.from({ length: 99 }, (_, index) => createFinding(`code-${index}`));
  const { causes } = await diagnoseAsJson(
    addSidecar([null, createFinding('\u001b'), long, ...many]),
  );
  assert.match(causes[0]?.summary ?? '', /^zookeeper-1: \?\[2Jx{1,2000}…$/);
  assert.equal(causes[0]?.evidence.length, 17);
  assert.equal(causes.filter(({ code }) => code.startsWith('code-')).length, 29);
});

test("unreadable or oversized findings do not hide the sidecar's verdict", async () => {
  for (const findings of ['text', ['x'.repeat(300_000)]])
    assert.deepEqual((await diagnoseAsJson(addSidecar(findings, OUT))).codes, ['reported-broken']);
});
