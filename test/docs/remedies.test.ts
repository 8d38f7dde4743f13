import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
import { replaceRemedies } from '../../deploy/generate/docs/remedies-markdown.ts';
import { FINDING_REMEDIES } from '../../src/common/problems/finding-remedies.ts';
import { REFUSAL_REMEDIES } from '../../src/common/problems/refusal-remedies.ts';
import { fillInRemedy } from '../../src/common/problems/remedy.ts';

test('the runbook has the remedies of the program (edit them in src, and run "npm run docs")', () => {
  const runbook = readPage('deploy/RUNBOOK.md');
  assert.equal(runbook, replaceRemedies(runbook));
});

test('the program prints each remedy that the runbook takes from it', () => {
  const sources = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => readPage(`src/${path}`))
    .join('\n');
  const printed = sources.match(/(?<=format(?:Finding|Refusal)Remedy\(')[a-z-]+/g);
  assert.deepEqual(
    new Set(printed),
    new Set(Object.keys({ ...FINDING_REMEDIES, ...REFUSAL_REMEDIES })),
  );
});

test('a remedy replaces one line of its own entry, and its references become links', () => {
  const writePage = (remedy: string) =>
    `### a\n\nMeaning.\n\n**Do:** ${remedy}\nMore.\n\n### ab\n\n**Do:** Wait.\n`;
  assert.equal(
    replaceRemedies(writePage('Old.'), { a: 'Set `x` (SETTING). See deploy/PAGE.md#part.' }),
    writePage('Set `x`. See [PAGE.md](PAGE.md#part).'),
  );
});

test('a remedy without a place in the runbook is an error', () => {
  for (const page of ['### b\n\n**Do:** Wait.\n', '### a\n\n### b\n\n**Do:** Wait.\n', '### a\n'])
    assert.throws(() => replaceRemedies(page, { a: 'Act.' }), /needs an entry "### a"/);
});

test('a printed remedy keeps its values as they are, and drops an aside without a value', () => {
  const remedy = 'Restart `POD` (NOTE) on NODE.';
  assert.equal(fillInRemedy(remedy, { POD: 'a', NOTE: null }), 'Restart a on NODE.');
  assert.equal(
    fillInRemedy(remedy, { POD: '`$&` NOTE (DNS)', NOTE: 'POD' }),
    'Restart `$&` NOTE (DNS) (POD) on NODE.',
  );
});
