import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createDiagnosedProblem } from '../../../src/cli/inspection/analyze/evaluate-member.ts';
import { advisesChangingFiles } from '../../../src/cli/inspection/analyze/volume-causes.ts';
import { VOLUME_REPAIR_HINT } from '../../../src/model/volume-repair.ts';

function changesFiles(code: string, remedy: string): boolean {
  const texts = { headline: '', summary: '', cause: '', remedy };
  return advisesChangingFiles(
    createDiagnosedProblem({ code, members: [], evidence: [], ...texts }),
  );
}

test('the hint, and not the wording, marks a remedy that changes files', () => {
  assert.equal(changesFiles('custom', `Rename the lock file. ${VOLUME_REPAIR_HINT}`), true);
  assert.equal(changesFiles('custom', 'A pod with a local volume cannot move.'), false);
});

test('a remedy that an earlier release saved without the hint is recognized by its code', () => {
  assert.equal(changesFiles('duplicate-myid', 'Compare myid in each pod.'), true);
});
