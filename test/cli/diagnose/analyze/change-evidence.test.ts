// Release 0.10.0 saved these outages minutes after the sidecar's installation, and advised its rollback.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isChange } from '../../../../src/cli/diagnose/analyze/change-ranking.ts';
import type { EnsembleDiagnosis } from '../../../../src/cli/diagnose/analyze/schema.ts';
import type { ChangeHistory } from '../../../../src/cli/diagnose/collect/change-history.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';
import { listPlanCommands } from './plan-commands.ts';
import { diagnoseSaved, loadSaved } from './saved-diagnosis.ts';

const SETTING = 'containers[zookeeper].env[JVMFLAGS].value: changed (values are not shown)';
const COMMAND = 'containers[zookeeper].command: changed (values are not shown)';
const SIDECAR = [
  'containers[quorum-probe]: added (image=quorum-probe:1, livenessProbe.periodSeconds=10)',
  'containers[zookeeper].readinessProbe.periodSeconds: 3 -> 1',
  'volumes[quorum-probe-no-token]: added',
  'labels.quorum-probe: added',
];
const formatLimit = (change: string) => `containers[zookeeper].resources.limits.memory: ${change}`;

function setFields(fields: readonly string[]) {
  return (history: ChangeHistory): ChangeHistory => ({
    ...history,
    pods: history.pods.map((pod) => ({ ...pod, uniqueFields: [] })),
    comparisons: history.comparisons.map((one) => ({ ...one, fields })),
  });
}

function createLog(code: string | null): CollectedPod['log'] {
  if (code === null) return { state: 'out', match: null };
  const signature = PROFILES_WITH_LOGS.get('zookeeper')?.logs?.signatures.find(
    (one) => one.code === code,
  );
  return { state: 'out', match: { signature: signature ?? assert.fail(code), lines: ['error'] } };
}

/** A command of any cause counts, because a later cause can become the first one. */
function hasRollback({ causes }: EnsembleDiagnosis): boolean {
  const isPrinted = listPlanCommands(causes).join().includes('rollout undo');
  assert.equal(JSON.stringify(causes).includes('rollout undo'), isPrinted);
  return isPrinted;
}

test('deleted snapshots lead the causes, and the revision is only a note', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'snapshots-deleted');
  assert.equal(diagnosis.causes[0]?.code, 'snapshot-missing');
  assert.equal(diagnosis.causes.find(isChange)?.severity, 'info');
  assert.equal(hasRollback(diagnosis), false);
});

test('two resized pods are compared with the one that still starts', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'resized-limit');
  const [first, second] = diagnosis.causes;
  assert.deepEqual(
    [first?.code, second?.code, second?.members, second?.evidence[0]],
    ['oom-killed', 'pod-spec-differs', ['zk-0', 'zk-1'], formatLimit('added (100Mi)')],
  );
  assert.equal(hasRollback(diagnosis), false);
});

for (const [field, isRolledBack] of [
  [formatLimit('1Gi -> 100Mi'), true],
  [formatLimit('added (100Mi)'), true],
  [formatLimit('64Mi -> 100Mi'), false],
  [SETTING, false],
] as const)
  test(`OOM kills after a working period ${isRolledBack ? 'revert' : 'keep'} ${field}`, async (t) => {
    const diagnosis = await diagnoseSaved(t, 'resized-limit', undefined, setFields([field]));
    assert.equal(hasRollback(diagnosis), isRolledBack);
  });

interface Outage {
  readonly fields: readonly string[];
  /** The error that the crashed servers have logged. */
  readonly code: string | null;
  readonly crashed?: readonly string[];
  readonly hasJoined?: boolean;
}

/** All three pods have the revision. A server that has not crashed runs, and is in no quorum. */
async function diagnoseOutage(t: TestContext, outage: Outage) {
  const { fields, code, crashed = ['zk-0', 'zk-1', 'zk-2'], hasJoined = false } = outage;
  const [down = assert.fail(), , running = assert.fail()] = (
    await loadSaved(t, 'snapshots-deleted')
  ).pods;
  const containers = running.details.containers.map(({ runs: _, ...one }) => ({
    ...one,
    lastExit: null,
  }));
  const waiting = { ...running, details: { ...running.details, containers } };
  return diagnoseSaved(
    t,
    'snapshots-deleted',
    ({ facts, sidecarState }) => ({
      ...(crashed.includes(facts.name)
        ? { ...down, log: createLog(code) }
        : { ...waiting, log: createLog(null) }),
      facts,
      report: null,
      sidecarFindings: [],
      sidecarState: hasJoined ? sidecarState : undefined,
    }),
    setFields(fields),
  );
}

const BROKEN: Outage = { fields: [SETTING], code: 'jvm-option-refused' };

for (const [situation, outage, isRolledBack] of [
  ['every server refuses its options', BROKEN, true],
  ['every server exits without a known error', { fields: [COMMAND], code: null }, true],
  ['the servers have joined with it', { ...BROKEN, hasJoined: true }, false],
  ['one server runs with it', { fields: [SETTING], code: null, crashed: ['zk-0', 'zk-1'] }, false],
  ['it only adds the sidecar', { ...BROKEN, fields: SIDECAR }, false],
  ['the files are damaged', { ...BROKEN, code: 'snapshot-missing' }, false],
  ['the servers wait for DNS', { ...BROKEN, code: 'own-name-unresolved' }, false],
  ['it may have raised the heap too little', { ...BROKEN, code: 'heap-exhausted' }, false],
  ['the repaired servers are still loading', { ...BROKEN, crashed: [] }, false],
] satisfies [string, Outage, boolean][])
  test(`the revision of all pods is ${isRolledBack ? '' : 'not '}rolled back if ${situation}`, async (t) => {
    const diagnosis = await diagnoseOutage(t, outage);
    assert.equal(hasRollback(diagnosis), isRolledBack);
    assert.ok(diagnosis.causes.some(isChange), 'the change is mentioned');
  });

for (const [fields, code, isRolledBack] of [
  [[SETTING], 'heap-exhausted', true],
  [[COMMAND], 'snapshot-missing', true],
  [[SETTING], 'snapshot-missing', false],
  [SIDECAR, 'snapshot-missing', false],
  [SIDECAR, 'heap-exhausted', false],
] as const)
  test(`the first updated pod with ${code} ${isRolledBack ? 'reverts' : 'keeps'} ${fields[0]}`, async (t) => {
    const crash = (pod: CollectedPod): CollectedPod => {
      const lastExit = { reason: 'Error', code: 1 };
      const containers = pod.details.containers.map((one) => ({ ...one, lastExit }));
      return { ...pod, details: { ...pod.details, containers }, log: createLog(code) };
    };
    const diagnosis = await diagnoseSaved(
      t,
      'host-aliases',
      (pod) => (pod.facts.name === 'zk-2' ? crash(pod) : pod),
      setFields(fields),
    );
    assert.equal(hasRollback(diagnosis), isRolledBack);
    if (!isRolledBack) assert.equal(diagnosis.causes[0]?.code, code);
  });
