// Release 0.8.0 saved these incidents, and its advice did not end them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnsembleDiagnosis } from '../../../../src/cli/diagnose/analyze/schema.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { formatDiagnosis } from '../../../../src/cli/diagnose/format.ts';
import { analyzeCollectedData } from '../../../../src/cli/diagnose/inspect.ts';
import { listPlanCommands } from './plan-commands.ts';
import { diagnoseSaved, loadSaved, NO_OVERRIDES } from './saved-diagnosis.ts';

const FORMAT = { colour: false, width: 100 };

function listCommands({ causes }: EnsembleDiagnosis): string[] {
  return listPlanCommands(causes).map((line) => line.replace(/^kubectl | -n .*/g, ''));
}

for (const [name, code, proof, commands] of [
  [
    'heap-two-leaders',
    'heap-exhausted',
    'OutOfMemoryError',
    ['delete pod zk-0', 'delete pod zk-1', 'delete pod zk-2'],
  ],
  [
    'heap-exit-code-zero',
    'heap-exhausted',
    'OutOfMemoryError',
    // The log of zk-0 shows that it follows zk-1 again.
    ['delete pod zk-2'],
  ],
  ['heap-template-restored', 'heap-exhausted', 'OutOfMemoryError', ['delete pod zk-1']],
  [
    'sentinel-node-selector',
    'pod-unschedulable',
    'node affinity/selector',
    ['rollout undo statefulset/db', 'delete pod db-0'],
  ],
  [
    'sentinel-selector-corrected',
    'pod-unschedulable',
    'node affinity/selector',
    ['delete pod db-0'],
  ],
] as const) {
  test(`the first screen of ${name} has ${code}, its proof and the next step`, async (t) => {
    const diagnosis = await diagnoseSaved(t, name);
    const screen = formatDiagnosis(diagnosis, FORMAT).split('\n').slice(0, 24).join('\n');
    assert.equal(diagnosis.causes[0]?.code, code);
    assert.deepEqual(listCommands(diagnosis), commands);
    for (const text of [proof, ...commands]) assert.ok(screen.includes(text), screen);
  });
}

test('the first screen of two-corrupt-logs starts the comparison, which precedes the restart', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'two-corrupt-logs');
  const screen = formatDiagnosis(diagnosis, FORMAT).split('\n').slice(0, 24).join('\n');
  const { code, steps } = diagnosis.causes[0] ?? assert.fail();
  assert.equal(code, 'corrupt-transaction-log');
  const comparison = steps.find(({ action }) => action === 'compare')?.commands ?? assert.fail();
  assert.deepEqual(listPlanCommands(diagnosis.causes).slice(0, -1), comparison);
  assert.equal(listCommands(diagnosis).at(-1), 'delete pod zk-0');
  for (const text of ['CRC check failed', ...comparison.slice(0, 1)])
    assert.ok(screen.includes(text), screen);
});

test('an outdated pod is kept while its server may vote', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'heap-exit-code-zero', (pod) =>
    pod.facts.name === 'zk-0' && pod.server
      ? { ...pod, server: { ...pod.server, status: { ...pod.server.status, state: 'serving' } } }
      : pod,
  );
  assert.deepEqual(listCommands(diagnosis), ['delete pod zk-2']);
});

test('an outdated pod is kept if it has no volume and its data may be the only copy', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'heap-template-restored', (pod) => ({
    ...pod,
    details: pod.details && { ...pod.details, volumes: undefined },
  }));
  assert.deepEqual(listCommands(diagnosis), []);
  assert.match(diagnosis.causes[0]?.remedy ?? '', /Do not delete zk-1 before you have a backup/);
});

test('an outdated pod is kept if its voter fails beside a data server that has no primary', async (t) => {
  const failed = {
    kind: 'failed',
    why: 'not-running',
    reason: 'the container is not running',
  } as const;
  const crash = {
    isRunning: false,
    isReady: false,
    reason: 'CrashLoopBackOff',
    lastExit: { reason: 'Error', code: 1 },
  };
  const diagnosis = await diagnoseSaved(
    t,
    'sentinel-selector-corrected',
    (pod): CollectedPod => ({
      ...pod,
      reads: [failed, failed],
      details: pod.details && {
        ...pod.details,
        containers: pod.details.containers.map((one) =>
          one.role === 'server' ? { ...one, ...crash } : one,
        ),
      },
    }),
    (history) => ({
      ...history,
      pods: history.pods.map((pod) => ({ ...pod, revision: 'db-6fd6dcb5fc' })),
    }),
  );
  assert.deepEqual(listCommands(diagnosis), ['delete pod db-0']);
});

test('no pod is replaced with a template that has the same fault', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'two-corrupt-logs', undefined, (history) => ({
    ...history,
    pods: history.pods.map((pod) => (pod.name === 'zk-0' ? { ...pod, revision: 'zk-old' } : pod)),
    comparisons: [
      { from: 'zk-old', to: history.set?.updateRevision ?? '', fields: ['command: changed'] },
    ],
  }));
  assert.doesNotMatch(diagnosis.causes[0]?.remedy ?? '', /earlier template/);
});

test('leaders without a majority lead the causes only if no server has logged an error', async (t) => {
  const { causes } = await diagnoseSaved(t, 'heap-two-leaders', (pod) => ({ ...pod, log: null }));
  assert.equal(causes[0]?.code, 'duplicate-leader');
});

test('a later cause keeps its remedy in words only if it has direct evidence and changes no data', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'sentinel-node-selector');
  const marked = diagnosis.causes.filter(({ independent }) => independent).map(({ code }) => code);
  assert.ok(marked.includes('primary-lost') && !marked.includes('revision-changed'), marked.join());
  assert.match(formatDiagnosis(diagnosis, FORMAT), /If this cause remains: Compare\s+the primary/);

  const { causes } = await diagnoseSaved(t, 'two-corrupt-logs', (pod) => {
    const lastExit = { reason: 'OOMKilled', code: 137 };
    return pod.facts.name === 'zk-0' && pod.details
      ? {
          ...pod,
          log: null,
          details: {
            ...pod.details,
            containers: pod.details.containers.map((one) => ({ ...one, lastExit })),
          },
        }
      : pod;
  });
  assert.deepEqual(
    causes.slice(0, 2).map(({ code, independent }) => [code, independent]),
    [
      ['oom-killed', undefined],
      ['corrupt-transaction-log', undefined],
    ],
  );
});

test("a cause that risks data does not get a rollback's commands", async (t) => {
  const [first, change] = (await diagnoseSaved(t, 'sentinel-node-selector')).causes;
  assert.ok(first && change?.commands);
  assert.deepEqual(listPlanCommands([first, change]), change.commands);
  assert.doesNotMatch(
    listPlanCommands([{ ...first, code: 'data-diverged' }, change]).join(),
    /rollout undo/,
  );
});

test("one killed server does not make a recent revision the origin of every member's fault", async (t) => {
  const listCommandsAfterKilling = async (...killed: string[]) => {
    const diagnosis = await diagnoseSaved(
      t,
      'revision-after-outage',
      (pod) => {
        const details = pod.details ?? assert.fail();
        if (!killed.includes(pod.facts.name))
          return { ...pod, sidecarState: { lastHealthyFrom: '2026-12-29T04:30:00.000Z' } };
        const lastExit = { reason: 'Error', code: 137 };
        const containers = details.containers.map((one) => ({ ...one, lastExit }));
        return { ...pod, details: { ...details, containers } };
      },
      (history) => ({
        ...history,
        pods: history.pods.map((pod) => ({
          ...pod,
          revision: history.set?.updateRevision ?? null,
          uniqueFields: [],
        })),
      }),
    );
    assert.equal(diagnosis.causes[0]?.code, 'listener-address-mismatch');
    return listCommands(diagnosis);
  };
  assert.doesNotMatch((await listCommandsAfterKilling('zk-0')).join(), /rollout undo/);
  // If no server is known to have worked with the revision, it remains the only lead.
  assert.match((await listCommandsAfterKilling('zk-0', 'zk-1', 'zk-2')).join(), /rollout undo/);
});

test('a repaired template is not rolled back while its first pod only waits for the others', async (t) => {
  const saved = await loadSaved(t, 'quota-after-upgrade');
  // With this option, `observers` overrides the servers' own list.
  const givenSize = { kind: 'known', members: 3, by: '--ensemble-size' } as const;
  const listCommandsIf = ({ ready, observers = [] }: { ready: boolean; observers?: string[] }) => {
    const size = observers.length > 0 ? givenSize : saved.size;
    const pods = saved.pods.map((pod) => ({
      ...pod,
      facts: pod.facts.name === 'zk-0' ? { ...pod.facts, ready } : pod.facts,
      details: pod.details && { ...pod.details, events: [], unreadyMs: 119_000 },
    }));
    return listCommands(
      analyzeCollectedData({ ...saved, pods, size }, { ...NO_OVERRIDES, observers }).diagnosis,
    );
  };
  assert.deepEqual(listCommandsIf({ ready: true }), []);
  // A server that runs and has never crashed shows no fault in its revision.
  assert.deepEqual(listCommandsIf({ ready: true, observers: ['zk-1', 'zk-2'] }), []);
  assert.deepEqual(listCommandsIf({ ready: false }), []);
});

test('a server that has restarted and rejoined during the diagnosis is not deleted', async (t) => {
  const listCommandsIfLogSays = async (state: 'joined' | 'out') =>
    listCommands(
      await diagnoseSaved(t, 'heap-template-restored', (pod) => {
        if (pod.facts.name !== 'zk-1' || !pod.details) return pod;
        const crash = {
          isRunning: false,
          reason: 'CrashLoopBackOff',
          lastExit: { reason: 'Completed', code: 0 },
        };
        const containers = pod.details.containers.map((one) =>
          one.role === 'server' ? { ...one, ...crash } : one,
        );
        return { ...pod, details: { ...pod.details, containers }, log: { state, match: null } };
      }),
    );
  assert.deepEqual(await listCommandsIfLogSays('out'), ['delete pod zk-1']);
  assert.deepEqual(await listCommandsIfLogSays('joined'), []);
});
