import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROLLOUT_RISKS } from '../../src/model/rollout-risks.ts';
import { readSections } from '../deploy/runbook.ts';
import { LIMITS } from '../safety/limits.ts';

/** Returns the names in backticks with which the table rows of a section start. */
function listTableNames(page: string, heading: string): Set<string> {
  const section = readSections(page).find((each) => each.heading === heading);
  assert.ok(section, `${page} has no section "${heading}"`);
  return new Set([...section.text.matchAll(/^\| `([^`]+)` \| \S/gm)].map(([, name = '']) => name));
}

test('RESTARTS.md lists every limit of the safety simulation, and no other', () => {
  assert.deepEqual(
    listTableNames('RESTARTS.md', 'Faults that the checks cannot see'),
    new Set(Object.keys(LIMITS)),
  );
});

test('ROLLOUT.md lists every code of --accept-risk, and no other', () => {
  assert.deepEqual(listTableNames('ROLLOUT.md', 'When it refuses'), new Set(ROLLOUT_RISKS));
});
