// Release 0.8.0 saved the incident. The logs of zk-0 and zk-1 are corrupt, and zk-2 has all data.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { analyzeEnsemble } from '../../../../src/cli/diagnose/analyze/analyze.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { parseCollectedData } from '../../../../src/cli/diagnose/decode.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import { diagnoseSaved, loadSaved, NO_OVERRIDES } from './saved-diagnosis.ts';

const INCIDENT = 'two-corrupt-logs';

type Edit = (pod: CollectedPod, pods: readonly CollectedPod[]) => CollectedPod;

async function adviseAfter(t: TestContext, edits: Readonly<Record<string, Edit>>): Promise<string> {
  const { pods } = await loadSaved(t, INCIDENT);
  const { causes } = await diagnoseSaved(
    t,
    INCIDENT,
    (pod) => edits[pod.facts.name]?.(pod, pods) ?? pod,
  );
  return causes[0]?.remedy ?? '';
}

const copyStateOf =
  (index: number): Edit =>
  (pod, pods) => {
    const source = pods[index] ?? assert.fail();
    const details = source.details && { ...source.details, volumes: pod.details?.volumes };
    return { ...source, details, facts: { ...pod.facts, restarts: 4 }, sidecarState: undefined };
  };

const keepPending =
  (message: string): Edit =>
  (pod) => {
    const failed = { kind: 'failed', why: 'not-running', reason: 'the pod is Pending' } as const;
    const events = [{ reason: 'FailedScheduling', message }];
    return {
      ...pod,
      facts: { ...pod.facts, phase: 'Pending', node: null, addresses: [], ready: false },
      details: pod.details && { ...pod.details, containers: [], events },
      reads: [failed, failed],
      log: null,
      server: null,
      report: null,
      sidecarFindings: [],
    };
  };
const terminate: Edit = (pod) => ({
  ...pod,
  details: pod.details && { ...pod.details, isTerminating: true },
});
const clearLog: Edit = (pod) => ({ ...pod, log: null });
const UNBOUND = keepPending(
  '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.',
);
const CORDONED = keepPending('0/1 nodes are available: 1 node(s) were unschedulable.');

for (const [situation, edits, expected] of [
  ['two logs are corrupt', {}, /^The data of zk-2 is intact.*Move version-2 [^.]* of zk-0 /],
  [
    'an emptied member is still starting',
    { 'zk-0': clearLog },
    /empty no member yet.*Wait for zk-0 to start/,
  ],
  ['all logs are corrupt', { 'zk-2': copyStateOf(0) }, /^No member has intact data/],
  [
    'the third member is stopped',
    { 'zk-2': CORDONED },
    /^No running member.*First bring back zk-2/,
  ],
  [
    'an undamaged member is stopped',
    { 'zk-1': CORDONED },
    /empty no member yet.*Wait for zk-1 to start/,
  ],
  [
    'an emptied member has not rejoined',
    { 'zk-0': copyStateOf(2) },
    /^Back up the data of zk-2, and empty no member yet/,
  ],
  [
    'the running member may be empty',
    { 'zk-2': copyStateOf(2) },
    /seems intact.*only if that data is not empty/,
  ],
  [
    'two pods need new volumes',
    { 'zk-0': UNBOUND, 'zk-1': UNBOUND },
    /zk-2 is intact.*original volume.*one new volume to the claim of zk-0,/,
  ],
  [
    'all pods need new volumes',
    { 'zk-0': UNBOUND, 'zk-1': UNBOUND, 'zk-2': UNBOUND },
    /has held data before, first give each claim its original volume/,
  ],
] satisfies [string, Record<string, Edit>, RegExp][]) {
  test(`the advice protects the last copy if ${situation}`, async (t) => {
    assert.match(await adviseAfter(t, edits), expected);
  });
}

test('no member is emptied while a damaged pod terminates, because that pod may be empty already', async (t) => {
  const { causes } = await diagnoseSaved(t, INCIDENT, (pod) =>
    pod.facts.name === 'zk-0' ? terminate(pod, []) : pod,
  );
  const corrupt = causes.find(({ code }) => code === 'corrupt-transaction-log');
  assert.match(corrupt?.remedy ?? '', /empty no member yet/);
});

test('removed pods without volumes return one at a time', async (t) => {
  const { causes } = await diagnoseSaved(t, 'scaled-to-one-after-install', (pod) => ({
    ...pod,
    details: pod.details && { ...pod.details, volumes: undefined },
  }));
  assert.deepEqual(causes[0]?.commands, ['kubectl scale statefulset/zk --replicas=2 -n shop']);
});

test('without a quorum, only a system whose empty member can rejoin is told to bind a new volume', async (t) => {
  const saved = await loadSaved(t, INCIDENT);
  const pods = saved.pods.map((pod) => (pod.facts.name === 'zk-2' ? pod : UNBOUND(pod, [])));
  const parsed = parseCollectedData({ ...saved, pods }, NO_OVERRIDES);
  for (const { name, advice } of PROFILES.values()) {
    const settings = { ...parsed.settings, profile: { ...parsed.settings.profile, advice } };
    const remedy = analyzeEnsemble({ ...parsed, settings }).diagnosis.causes[0]?.remedy ?? '';
    const isTested = name === 'zookeeper';
    assert.equal(remedy.includes('bind one new volume'), isTested, name);
    assert.ok(isTested || remedy.includes(advice.recoveryGuide ?? 'own procedure'), remedy);
  }
});
