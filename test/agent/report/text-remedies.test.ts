// The texts are those of release 0.9.0, whose sidecars, saved folders and printed profiles have no steps.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSignatureSteps } from '../../../src/agent/report/text-remedies.ts';
import { reportedFindingsSchema } from '../../../src/cli/diagnose/collect/sidecar-findings.ts';
import { readProblemSteps } from '../../../src/cli/diagnose/problems/problem-steps.ts';
import { logSignatureSchema } from '../../../src/common/model/log-schema.ts';
import type { RepairState } from '../../../src/common/problems/repair-state.ts';
import { selectSteps } from '../../../src/common/problems/select-steps.ts';
import { hasAction, joinSentences, type Steps } from '../../../src/common/problems/steps.ts';
import { PROFILES_WITH_LOGS } from '../../../src/systems/logs.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { LOST, PRESENT } from '../../common/problems/remedy-catalogue.ts';

function selectForSignature(fields: object, state: RepairState) {
  const texts = { code: 'custom', pattern: 'x', title: 'x', cause: 'x', remedy: 'Unused.' };
  return selectSteps(readSignatureSteps(logSignatureSchema.parse({ ...texts, ...fields })), state);
}

test('the key rebuild of a custom profile gives the steps for each state', () => {
  const rebuild = {
    before: 'Rule out a typo.',
    quorumCheck: 'the status must name a leader',
    steps: 'wipe it with the leader running.',
    stepsWithoutQuorum: 'wipe it and force a vote.',
    recovery: 'Restore the backup.',
  };
  const advise = (state: RepairState) => joinSentences(selectForSignature({ rebuild }, state));
  assert.match(advise(PRESENT), /^Rule out a typo\..* Repair only db-0: wipe it with the leader/);
  assert.match(advise(LOST), /db-2 is intact.* Repair only db-0: wipe it and force a vote/);
  assert.doesNotMatch(advise(LOST), /with the leader|Restore the backup/);
  assert.match(advise({ ...LOST, intact: [] }), /empty none of them.* Restore the backup\.$/);
});

test('a built-in rebuild also has the key rebuild, which protects the copies without the typed steps', () => {
  const signatures = [...PROFILES_WITH_LOGS.values()]
    .flatMap(({ logs }) => logs?.signatures ?? [])
    .filter(({ steps = [] }) => hasAction(steps, 'protect-copies'));
  assert.ok(signatures.length > 10);
  const discards = (steps: Steps) => hasAction(steps, 'discard-data');
  // If a second member fails, only etcd's typed steps end early. Its text leaves that check to the reader.
  const oneFailed = { ...PRESENT, affected: ['db-0'], withoutData: ['db-0'] };
  for (const { code, rebuild, steps = [] } of signatures) {
    for (const state of [oneFailed, LOST, { ...LOST, intact: [] }]) {
      const fromText = selectForSignature({ rebuild }, state);
      assert.equal(discards(fromText), discards(selectSteps(steps, state)), code);
    }
  }
});

test('a printed profile that changes the template gets OnDelete and the names of the pods', () => {
  const remedy =
    'Raise the heap size. After a change to the template, delete the failing pods one at a time, lowest ordinal first, and wait until each has rejoined.';
  const steps = selectForSignature({ remedy }, { ...LOST, withoutData: [] });
  assert.deepEqual(
    steps.flatMap(({ commands }) => commands ?? []),
    ['PAUSE', 'kubectl delete pod db-0', 'kubectl delete pod db-1', 'RESUME'],
  );
});

test('any other text stays one step with its own words', () => {
  const remedy = 'Run kubectl logs POD, and read $& twice.';
  assert.deepEqual(selectForSignature({ remedy }, LOST), [{ action: 'advise', text: remedy }]);
});

test("an earlier sidecar's repair of diverged data is not advised without a quorum", () => {
  const remedy = 'Back up the data of all members. Then move version-2 in db-0.';
  const steps = readProblemSteps({ code: 'data-diverged', cause: '', remedy }, zookeeper.advice);
  assert.equal(joinSentences(selectSteps(steps, PRESENT)), remedy);
  assert.match(joinSentences(selectSteps(steps, LOST)), /^Back up .* move none of it yet\. Bring/);
});

test('diagnose takes no command from a sidecar, and uses the text of a later release with unknown steps', () => {
  const finding = { code: 'a', summary: 'A.', remedy: 'The text.' };
  const [known, later] = reportedFindingsSchema.parse([
    {
      ...finding,
      steps: [{ text: 'A\u001b[2J step.', action: 'configure', commands: ['reboot'] }],
    },
    { ...finding, steps: [{ text: 'A step.', action: 'invented' }] },
  ]);
  assert.ok(known && later);
  assert.doesNotMatch(JSON.stringify(known.steps), /reboot|u001b/);
  assert.equal(known.steps?.[0]?.action, 'configure');
  assert.equal(joinSentences(readProblemSteps(later, zookeeper.advice)), 'The text.');
});
