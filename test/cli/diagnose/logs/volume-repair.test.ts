import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advisesChangingData } from '../../../../src/cli/diagnose/analyze/causes/volume-causes.ts';
import { createDiagnosedProblem } from '../../../../src/cli/diagnose/analyze/evaluate-member.ts';
import type { LogSignature } from '../../../../src/common/model/log-schema.ts';
import { VOLUME_REPAIR_HINT } from '../../../../src/common/problems/steps.ts';
import { PROFILES_WITH_LOGS } from '../../../../src/systems/logs.ts';

function changesData(fields: Pick<LogSignature, 'remedy' | 'changesData'>): boolean {
  const signature = { code: 'custom', pattern: 'x', title: 'x', cause: 'x', ...fields };
  const texts = { headline: '', summary: '', cause: '', steps: [] };
  const problem = createDiagnosedProblem({ code: 'custom', members: [], evidence: [], ...texts });
  return advisesChangingData(problem, { logs: { signatures: [signature] } });
}

test('a field of the signature, and not the wording, marks a remedy that changes data', () => {
  assert.equal(changesData({ remedy: 'Run the tool.', changesData: true }), true);
  assert.equal(changesData({ remedy: 'A pod with a local volume cannot move.' }), false);
});

test('every built-in remedy that repairs a volume has the field', () => {
  for (const { name, logs } of PROFILES_WITH_LOGS.values()) {
    for (const { code, remedy, changesData } of logs?.signatures ?? []) {
      if (remedy.includes(VOLUME_REPAIR_HINT.text))
        assert.equal(changesData, true, `${name} ${code}`);
    }
  }
});
