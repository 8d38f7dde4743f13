import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { groupFilesByPart } from '../../runner/parts.ts';
import { getSummaryPath, type Summary } from '../../runner/summary.ts';
import { selectClusterFiles } from '../cluster/selection.ts';
import { selectLabFiles } from '../lab/selection.ts';
import type { Check } from './check.ts';
import { listChecks } from './checks.ts';
import type { Verdict } from './journal.ts';

const CHECKS = listChecks();

function findCheck(name: string): Check {
  return CHECKS.find((check) => check.name === name) ?? assert.fail(name);
}

for (const [part, select] of [
  ['lab', selectLabFiles],
  ['cluster', selectClusterFiles],
] as const) {
  test(`each test file of the part ${part} has a check that runs only that file`, () => {
    const selections = CHECKS.filter(({ name }) => name.startsWith(`${part}/`)).map((check) => {
      const command = check.buildCommand('scratch');
      const args = command.slice(command.findIndex((word) => word.endsWith('run.ts')) + 1);
      return `extended/${part}/scenarios/${select(args).files}`;
    });
    assert.deepEqual(new Set(selections), new Set(groupFilesByPart().get(part)));
  });
}

const SKIPPED = [{ name: 'seals', reason: 'Vault is missing' }];

const TEST_FILES: readonly [string, number, Partial<Summary> | null, Verdict][] = [
  ['passes', 0, { passedCount: 2 }, { result: 'passed', notes: ['2 passed'] }],
  [
    'skips one test',
    0,
    { passedCount: 2, skipped: SKIPPED },
    { result: 'skipped in part', notes: ['2 passed', 'Skipped "seals": Vault is missing'] },
  ],
  [
    'skips all tests',
    0,
    { skipped: SKIPPED },
    { result: 'could not run', notes: ['Vault is missing'] },
  ],
  [
    'cannot start',
    1,
    { skipped: SKIPPED },
    { result: 'could not run', notes: ['Vault is missing'] },
  ],
  ['has no test', 0, null, { result: 'could not run', notes: ['The file declared no test.'] }],
  ['crashes', 1, null, { result: 'failed', notes: ['The command ended with 1.'] }],
  [
    'crashes after its tests',
    1,
    { passedCount: 2, skipped: SKIPPED },
    { result: 'failed', notes: ['The command ended with 1.'] },
  ],
  [
    'fails beside a skip',
    1,
    { failed: ['elects'], skipped: SKIPPED },
    { result: 'failed', notes: ['Failed "elects"', 'Skipped "seals": Vault is missing'] },
  ],
];

for (const [behavior, exit, summary, verdict] of TEST_FILES) {
  test(`the result of a file that ${behavior} is "${verdict.result}"`, (t) => {
    const scratch = mkdtempSync(join(tmpdir(), 'quorum-probe-summary-'));
    t.after(() => rmSync(scratch, { recursive: true }));
    const empty: Summary = { result: 'passed', passedCount: 0, failed: [], skipped: [] };
    if (summary !== null)
      writeFileSync(
        getSummaryPath(scratch, 'etcd.test.ts'),
        JSON.stringify({ ...empty, ...summary }),
      );
    assert.deepEqual(findCheck('lab/etcd').judge({ exit, output: '', scratch }), verdict);
  });
}

test("the safety simulation's result names its seed, and the soak's result its obstacle", () => {
  assert.deepEqual(findCheck('safety').judge({ exit: 0, output: 'seed 42\nstops', scratch: '' }), {
    result: 'passed',
    notes: ['seed 42'],
  });
  assert.deepEqual(
    findCheck('memory-soak').judge({ exit: 2, output: 'soak: no root\n', scratch: '' }),
    {
      result: 'could not run',
      notes: ['soak: no root'],
    },
  );
});
