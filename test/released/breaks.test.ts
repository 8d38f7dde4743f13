import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readIntendedBreaks, renderUpgradeNotes } from './breaks.ts';

/** The upgrade notes from these versions were published before each had to give its reasons. */
const EXEMPT_VERSIONS = ['earlier-builds', '0.1.0', '0.2.0', '0.3.0'];

const sections = readFileSync('CHANGELOG.md', 'utf8')
  .split(/^## \[/m)
  .slice(1);
const upgrades = sections.map((text, index) => ({
  text,
  from: sections[index + 1]?.split(']')[0] ?? 'earlier-builds',
}));

test('every note under "Upgrading" in the changelog comes from breaks.yaml', () => {
  assert.ok(upgrades.length > 0);
  // The first builds have an introduction of their own.
  for (const { text, from } of upgrades.filter(({ from }) => from !== 'earlier-builds')) {
    const notes = text
      .split(/^### /m)
      .filter((part) => part.startsWith('Upgrading'))
      .map((part) => part.replace(/^.*|<!--.*?-->/g, ''));
    assert.equal(
      notes.join('').trim(),
      renderUpgradeNotes(from).trim(),
      `Write each note in test/released/breaks.yaml with "after: ${from}", and run npm run docs.`,
    );
  }
});

test('every break that changes a result says why the old result was wrong', () => {
  const breaks = readIntendedBreaks().filter(({ after }) => !EXEMPT_VERSIONS.includes(after));
  assert.ok(breaks.length > 0);
  for (const { what, after, changesResult, gone, wasWrong, why } of breaks) {
    assert.ok(why, `"${what}" needs why.`);
    assert.ok(
      upgrades.some(({ from }) => from === after),
      `"${what}" needs a section after ${after} in CHANGELOG.md.`,
    );
    if (changesResult || gone.length > 0)
      assert.ok(wasWrong, `"${what}" needs wasWrong. If the old result was right, keep it.`);
  }
});

test('the changelog shows the required steps of an upgrade, and no other entry', () => {
  const changelog = upgrades.map(({ text }) => text.replace(/\s+/g, ' ')).join('');
  for (const { what, isRequired, do: step } of readIntendedBreaks()) {
    assert.equal(changelog.includes(`**${what}**`), isRequired, what);
    assert.ok(!isRequired || step !== undefined, `"${what}" is required, so it needs "do".`);
  }
});
