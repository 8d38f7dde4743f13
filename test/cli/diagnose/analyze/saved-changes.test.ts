import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isChange } from '../../../../src/cli/diagnose/analyze/change-ranking.ts';
import type { ChangeHistory } from '../../../../src/cli/diagnose/collect/change-history.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

/** Replaces the logged error of zk-2, which is the failing pod. */
function logError(code: string, line = 'an error') {
  const signature = PROFILES_WITH_LOGS.get('zookeeper')?.logs?.signatures.find(
    (one) => one.code === code,
  );
  assert.ok(signature);
  return (pod: CollectedPod): CollectedPod =>
    pod.facts.name === 'zk-2'
      ? { ...pod, log: { state: 'out', match: { signature, lines: [line] } } }
      : pod;
}

function editConfigMapOnly(history: ChangeHistory): ChangeHistory {
  return {
    ...history,
    set: null,
    pods: history.pods.map((pod) => ({ ...pod, revision: null, uniqueFields: [] })),
    configMaps: [{ name: 'config', ageMs: 40_000, owner: null, pods: ['zk-0', 'zk-1', 'zk-2'] }],
  };
}

test('a pod that is old enough to be blamed is compared with the others', async (t) => {
  const { summary, causes } = await diagnoseSaved(t, 'host-aliases');
  assert.equal(causes[0]?.code, 'revision-changed');
  assert.match(summary, /zk-2 fails on a new revision \(changed: hostAliases/);
});

function setPodAge(ageMs: number) {
  return (history: ChangeHistory): ChangeHistory => ({
    ...history,
    pods: history.pods.map((pod) => (pod.name === 'zk-2' ? { ...pod, ageMs } : pod)),
  });
}

function failReads(pod: CollectedPod): CollectedPod {
  const read = {
    kind: 'failed',
    why: 'unreadable',
    reason: 'the container had not started',
  } as const;
  return { ...pod, server: null, srvr: null, reads: [read, read] };
}

function addCrash(pod: CollectedPod): CollectedPod {
  const details = pod.details ?? assert.fail();
  const lastExit = { reason: 'Error', code: 14 };
  const containers = details.containers.map((one) => ({ ...one, lastExit }));
  return { ...pod, details: { ...details, containers } };
}

for (const [state, edit] of [
  ['runs', (pod: CollectedPod) => pod],
  ['could not be read', failReads],
  ['has crashed', addCrash],
] as const)
  test(`a name that DNS may have cached as missing leads to no rollback if the server ${state}`, async (t) => {
    async function advisesRollback(code: string, ageMs: number): Promise<boolean> {
      const { causes } = await diagnoseSaved(
        t,
        'host-aliases',
        (pod) => (pod.facts.name === 'zk-2' ? edit(logError(code)(pod)) : pod),
        setPodAge(ageMs),
      );
      assert.ok(causes.some(isChange));
      return JSON.stringify(causes).includes('rollout undo');
    }
    assert.equal(await advisesRollback('own-name-unresolved', 30_000), false);
    assert.equal(await advisesRollback('own-name-unresolved', 70_000), true);
    assert.equal(await advisesRollback('heap-exhausted', 30_000), true);
  });

test('the unresolved name of a new pod is no evidence of a broken resolver', async (t) => {
  async function diagnose(ageMs: number, lookup: 'unknown' | 'failed'): Promise<boolean[]> {
    const line = 'Exception while listening to address zk-2.zk-hs/<unresolved>:3888';
    const resolver = { lookup, hasClusterDns: true, ownSettings: null };
    const { causes } = await diagnoseSaved(
      t,
      'host-aliases',
      (pod) =>
        logError(
          'own-name-unresolved',
          line,
        )({ ...pod, details: { ...(pod.details ?? assert.fail()), resolver } }),
      setPodAge(ageMs),
    );
    return ['dns-unavailable', 'rollout undo'].map((text) => JSON.stringify(causes).includes(text));
  }
  assert.deepEqual(await diagnose(30_000, 'unknown'), [false, false]);
  assert.deepEqual(await diagnose(70_000, 'unknown'), [true, true]);
  assert.deepEqual(await diagnose(30_000, 'failed'), [true, true]);
});

test('a new ConfigMap is checked before a file is repaired', async (t) => {
  const edit = logError('myid-not-in-server-list');
  const { summary, causes } = await diagnoseSaved(t, 'host-aliases', edit, editConfigMapOnly);
  const [change, repair] = causes;
  assert.deepEqual([change?.code, repair?.code], ['configmap-changed', 'myid-not-in-server-list']);
  assert.match(repair?.remedy ?? '', /^Rule out configmap-changed before/);
  assert.ok(summary.endsWith(`${change?.headline}; ${repair?.headline}`), summary);
});

test('a change that rarely causes the fault is still checked before the repair', async (t) => {
  const { summary, causes } = await diagnoseSaved(t, 'host-aliases', logError('corrupt-snapshot'));
  assert.equal(causes[0]?.code, 'corrupt-snapshot');
  assert.match(causes[0]?.remedy ?? '', /^Rule out revision-changed before/);
  assert.match(summary, /changed: hostAliases/);
});

test('a pod that worked for hours with a change has it named, but not blamed', async (t) => {
  const { summary, causes } = await diagnoseSaved(
    t,
    'host-aliases',
    logError('corrupt-snapshot'),
    (history) => ({ ...history, pods: history.pods.map((pod) => ({ ...pod, ageMs: 36_000_000 })) }),
  );
  assert.doesNotMatch(causes[0]?.remedy ?? '', /Rule out/);
  assert.match(summary, /changed: hostAliases/);
});

test('a revision is not blamed if a majority fails without it', async (t) => {
  const { causes } = await diagnoseSaved(t, 'revision-after-outage');
  assert.deepEqual(causes.filter(isChange), []);
});

test('a revision of the majority is blamed only if it preceded the outage', async (t) => {
  const isBlamed = async (unreadyMs: number) => {
    const { causes } = await diagnoseSaved(
      t,
      'revision-after-outage',
      (pod) =>
        pod.facts.name === 'zk-2' && pod.details
          ? {
              ...pod,
              facts: { ...pod.facts, ready: false },
              details: { ...pod.details, unreadyMs },
            }
          : pod,
      (history) => ({
        ...history,
        pods: history.pods.map((pod) =>
          pod.name === 'zk-1' ? { ...pod, revision: history.set?.updateRevision ?? null } : pod,
        ),
      }),
    );
    return causes.some(isChange);
  };
  assert.deepEqual([await isBlamed(100_000), await isBlamed(400_000)], [true, false]);
});

test('a Service that hides an unready member is the cause, although the others have a quorum', async (t) => {
  const {
    causes: [first],
  } = await diagnoseSaved(t, 'unpublished');
  assert.deepEqual([first?.code, first?.members], ['service-hides-unready', ['zk-0']]);
});

test('a missing readiness gate is named instead of an old probe failure', async (t) => {
  const {
    causes: [first],
  } = await diagnoseSaved(t, 'readiness-gate');
  assert.match(first?.evidence.join() ?? '', /target-health\.example\.com/);
  assert.doesNotMatch(JSON.stringify(first), /ruok|connection refused/);
});
