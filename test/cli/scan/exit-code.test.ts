import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getEnsembleExitCode, getMemberExitCode } from '../../../src/cli/scan/scan.ts';
import type { Report } from '../../../src/common/model/report.ts';
import {
  createBlankReport,
  createLeaderReport,
  createLookingReport,
} from '../../agent/http/sample-report.ts';

type Verdict = Report['ensemble']['verdict'];

/** The exit codes without and with `--allow-degraded`. */
function codes(report: Report, verdict: Verdict): readonly number[] {
  const given = { ...report, ensemble: { ...report.ensemble, verdict } };
  return [false, true].map((allowDegraded) => getEnsembleExitCode(given, { allowDegraded }));
}

test('the exit code distinguishes ready, not ready and unknown', () => {
  assert.deepEqual(
    [createLeaderReport(), createLookingReport(), createBlankReport()].map(getMemberExitCode),
    [0, 1, 2],
  );
});

test('a degraded ensemble fails unless --allow-degraded is set', () => {
  assert.deepEqual(codes(createLeaderReport(), 'healthy'), [0, 0]);
  assert.deepEqual(codes(createLeaderReport(), 'degraded'), [1, 0]);
  assert.deepEqual(codes(createLeaderReport(), 'broken'), [1, 1]);
  assert.deepEqual(codes(createLeaderReport(), 'unknown'), [2, 2]);
});

test('an unready member fails the scan of its ensemble', () => {
  assert.deepEqual(codes(createLookingReport(), 'unknown'), [1, 1]);
  assert.deepEqual(codes(createLookingReport(), 'healthy'), [1, 0]);
  assert.deepEqual(codes(createBlankReport(), 'unknown'), [2, 2]);
});
