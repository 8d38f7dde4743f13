import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROLLOUT_RISKS } from '../../src/model/rollout-risks.ts';
import { readSections } from '../deploy/runbook.ts';
import { LIMITS } from '../safety/limits.ts';

/** Returns the sorted names in backticks with which the table rows of a section start. */
function listTableNames(page: string, heading: string): string[] {
  const section = readSections(page).find((each) => each.heading === heading);
  assert.ok(section, `${page} has no section "${heading}"`);
  return [...section.text.matchAll(/^\| `([^`]+)` \| \S/gm)].map(([, name = '']) => name).sort();
}

test('RESTARTS.md lists every limit of the safety simulation, and no other', () => {
  assert.deepEqual(
    listTableNames('RESTARTS.md', 'Faults that the checks cannot see'),
    Object.keys(LIMITS).sort(),
  );
});

test('ROLLOUT.md lists every code of --accept-risk, and no other', () => {
  assert.deepEqual(listTableNames('ROLLOUT.md', 'When it refuses'), [...ROLLOUT_RISKS].sort());
});
