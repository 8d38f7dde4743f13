import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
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

test('the runbook explains every code of --accept-risk under "Rollout refusals", and no other', () => {
  const chapter = readPage('deploy/RUNBOOK.md')
    .split(/^## /m)
    .find((part) => part.startsWith('Rollout refusals\n'));
  assert.ok(chapter);
  // The introduction links to the codes that are also findings or causes. The others have sections.
  const [introduction = '', ...entries] = chapter.split(/^### /m);
  const linked = [...introduction.matchAll(/\]\(#([a-z-]+)\)/g)].map(([, code]) => code);
  const headings = entries.map((entry) => entry.split('\n')[0]);
  assert.deepEqual(new Set([...linked, ...headings]), new Set(ROLLOUT_RISKS));
});
