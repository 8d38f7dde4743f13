// In this incident, zk-1 got an empty volume and elected the stale zk-0. Only the stopped zk-2 had the last writes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectPlan } from '../../../../src/cli/diagnose/analyze/plan.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

const MINUTE_MS = 60_000;
const DAY_MINUTES = 1_440;

/** Makes zk-2 a pod that worked for a day, and failed two minutes ago. */
function failRecently(pod: CollectedPod): CollectedPod {
  const times = { ageMs: DAY_MINUTES * MINUTE_MS, unreadyMs: 2 * MINUTE_MS };
  return pod.facts.name === 'zk-2' ? { ...pod, details: { ...pod.details, ...times } } : pod;
}

for (const [situation, claimMinutes, isBackedUp, edit] of [
  ['its pod was replaced after the new claim', [DAY_MINUTES, 1, DAY_MINUTES], true],
  ['it failed before the new claim', [DAY_MINUTES, 1, DAY_MINUTES], true, failRecently],
  ['it worked after the new claim', [DAY_MINUTES, 10, DAY_MINUTES], false, failRecently],
  ['a claim was replaced long ago', [9 * DAY_MINUTES, DAY_MINUTES, 9 * DAY_MINUTES], false],
  ['all claims are from a recent installation', [5.2, 5.1, 5], false],
  ['its own claim is the new one', [DAY_MINUTES, DAY_MINUTES, 1], false],
  ['the claims are unknown', [], false],
] satisfies [string, number[], boolean, typeof failRecently?][])
  test(`a stopped member is ${isBackedUp ? '' : 'not '}backed up first if ${situation}`, async (t) => {
    const claims = claimMinutes.map((minutes, index) => ({
      pod: `zk-${index}`,
      ageMs: minutes * MINUTE_MS,
    }));
    const { causes } = await diagnoseSaved(
      t,
      'empty-member-elects-stale-leader',
      edit,
      (history) => ({
        ...history,
        claims,
      }),
    );
    const { code, steps: [step] = [] } = selectPlan(causes) ?? assert.fail();
    assert.equal(code, 'data-dir-not-writable');
    assert.deepEqual(step?.action === 'back-up' && step.pods, isBackedUp && ['zk-2']);
  });
