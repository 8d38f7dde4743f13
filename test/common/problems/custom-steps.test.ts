// The steps of a custom profile need not have the form of a built-in rebuild.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsRebuild, readLogSteps } from '../../../src/cli/diagnose/problems/problem-steps.ts';
import type { RepairState } from '../../../src/common/problems/repair-state.ts';
import { selectSteps } from '../../../src/common/problems/select-steps.ts';
import {
  createStep,
  hasAction,
  type Step,
  type Steps,
} from '../../../src/common/problems/steps.ts';
import { PROFILES_WITH_LOGS } from '../../../src/systems/logs.ts';
import { LOST, PRESENT } from './remedy-catalogue.ts';

const ALL_DAMAGED: RepairState = { ...LOST, intact: [], candidates: [] };
const WIPE = createStep('discard-data', 'Wipe the data directory of {pod}.');

function createSignature(steps: Steps) {
  return { code: 'custom', pattern: 'x', title: 't', cause: 'c', remedy: 'r', steps };
}

function select(state: RepairState, ...steps: Step[]): Step[] {
  return selectSteps(readLogSteps(createSignature(steps)), state);
}

for (const [name, wipe] of [
  ['requires another copy', { ...WIPE, requires: ['other-copy'] }],
  ['has no condition', WIPE],
] satisfies [string, Step][]) {
  test(`a step that discards data and ${name} needs an intact member`, () => {
    assert.deepEqual(
      [PRESENT, LOST, ALL_DAMAGED].map((state) => select(state, wipe).map(({ action }) => action)),
      [['discard-data', 'check'], ['back-up', 'discard-data', 'check'], ['back-up']],
    );
    assert.ok(needsRebuild(createSignature([wipe])), 'its members must not count as intact');
  });
}

test('a step for the loss of all copies is left out beside an intact member', () => {
  const restore = createStep('edit-files', 'Restore a backup.', { requires: ['no-other-copy'] });
  assert.deepEqual(
    [PRESENT, LOST, ALL_DAMAGED].map((state) => hasAction(select(state, restore), 'edit-files')),
    [false, false, true],
  );
});

test('an unknown quorum is not assumed for a step that forces a membership', () => {
  const force = createStep('force', 'Remove {pod}.', { requires: ['quorum'] });
  const steps = select({ ...LOST, quorum: 'unknown' }, force);
  assert.deepEqual(
    [steps[0]?.action, steps[1]?.text],
    ['check-quorum', 'With a quorum: Remove db-0.'],
  );
  assert.ok(!hasAction(select(LOST, force), 'force'));
});

test('every requirement of a step must hold', () => {
  for (const requires of [
    ['quorum', 'no-quorum'],
    ['no-other-copy', 'other-copy'],
  ] as const)
    for (const state of [PRESENT, LOST, ALL_DAMAGED])
      assert.ok(!hasAction(select(state, { ...WIPE, requires }), 'discard-data'));
});

test('a remedy that discards nothing gets no backup, and its notes keep their commands', () => {
  const steps = select(
    ALL_DAMAGED,
    createStep('check', 'Read the license.', { commands: ['first'] }),
    createStep('note', 'Read its date too.', { commands: ['second'] }),
  );
  assert.deepEqual(
    steps.map(({ action, commands }) => [action, commands]),
    [['check', ['first', 'second']]],
  );
});

test('a remedy whose steps are all left out says so', () => {
  const step = createStep('configure', 'Add a member.', { requires: ['quorum'] });
  assert.match(select(LOST, step)[0]?.text ?? '', /no step/);
});

test('the built-in signatures need no completion', () => {
  for (const { logs } of PROFILES_WITH_LOGS.values())
    for (const signature of logs?.signatures ?? [])
      if (signature.steps) assert.deepEqual(readLogSteps(signature), signature.steps);
});
