import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ended, Entry } from './journal.ts';
import { computeExitCode, formatTable } from './table.ts';

function end(check: string, result: Ended['result'], fields: Partial<Ended> = {}): Entry {
  const defaults = { commit: 'new', log: `${check}.log`, seconds: 1201, notes: [] };
  return { event: 'ended', check, result, ...defaults, ...fields };
}

const JOURNAL: readonly Entry[] = [
  end('broken', 'failed', { notes: ['Failed "a | b"'] }),
  end('fixed', 'failed', { commit: 'old' }),
  end('fixed', 'passed'),
  end('flaky', 'failed', { log: 'flaky.1.log' }),
  end('flaky', 'passed'),
  end('mesh', 'could not run', { commit: 'old', seconds: 2, notes: ['no\nIstio'] }),
  end('partial', 'skipped in part', { notes: ['no Vault'] }),
  end('outdated', 'passed', { commit: 'old' }),
  { event: 'requeued', check: 'outdated' },
  end('deleted', 'failed'),
];

test('the table has the latest result of each check, and ends with the failures', () => {
  const checks = ['broken', 'fixed', 'flaky', 'mesh', 'partial', 'outdated', 'added'];
  assert.equal(
    formatTable(JOURNAL, checks),
    `| Check | Result | Commit | Duration | Notes |
| --- | --- | --- | ---: | --- |
| fixed | passed | new | 0:20:01 |  |
| flaky | passed | new | 0:20:01 | Failed earlier on this commit: flaky.1.log |
| outdated | pending |  |  |  |
| added | pending |  |  |  |
| partial | skipped in part | new | 0:20:01 | no Vault |
| mesh | could not run | old | 0:00:02 | no Istio |
| broken | failed | new | 0:20:01 | Failed "a \\| b"; broken.log |

7 checks: 2 passed, 2 pending, 1 skipped in part, 1 could not run, 1 failed.
The results took 1:20:06: 4 from new; 1 from old.`,
  );
});

test('only passes give the exit code 0', () => {
  const codes = ['flaky', 'broken', 'mesh', 'partial', 'outdated', 'added'].map((check) =>
    computeExitCode(JOURNAL, ['fixed', check]),
  );
  assert.deepEqual(codes, [0, 1, 3, 3, 3, 3]);
});
