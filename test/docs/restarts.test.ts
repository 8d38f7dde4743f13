import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
import { ROLLOUT_RISKS } from '../../src/common/problems/rollout-risks.ts';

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
