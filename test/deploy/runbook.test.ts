import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { PROBLEMS_BY_RUNBOOK_CHAPTER } from '../../src/cli/diagnose/problems/causes.ts';
import { FINDING_CODES } from '../../src/common/problems/findings.ts';
import { OUTAGE_REASONS } from '../../src/common/problems/outage-reasons.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { deployFolder } from './render.ts';
import { readSections, type Section } from './runbook.ts';

const page = readFileSync(join(deployFolder, 'RUNBOOK.md'), 'utf8');
const sections = readSections('RUNBOOK.md');

function getSection(name: string): Section {
  const section = sections.find(({ heading }) => heading === name);
  assert.ok(section, `RUNBOOK.md has no section "### ${name}"`);
  return section;
}

function listEntries(chapter: string): readonly string[] {
  const text = page.split(/^## /m).find((part) => part.startsWith(`${chapter}\n`));
  return text?.match(/(?<=^### ).*/gm) ?? [];
}

const alerts = sections.filter(({ heading }) => /^Quorum[A-Z]\w+$/.test(heading));

for (const name of [
  ...FINDING_CODES.map(({ code }) => code),
  ...alerts.map((a) => a.heading),
  ...listEntries('Outage reasons'),
  ...listEntries('Causes'),
  ...listEntries('Rollout refusals'),
]) {
  test(`the runbook section for ${name} gives the meaning and then the action`, () => {
    const { text } = getSection(name);
    assert.match(text, /^\n[A-Z`][^\n]+(\n[^\n]+)*\n\n\*\*Do:\*\*(?: \S|\n1\. )/);
    const fields = [...text.matchAll(/^\*\*([A-Z][^*]*?)(?::?\*\* |:\*\*$)/gm)].map(
      ([, field]) => field,
    );
    assert.deepEqual(fields, ['Do', 'Caveat'].slice(0, fields.length));
  });
}

for (const name of PROFILES.keys()) {
  test(`the runbook says what to do without a quorum of ${name}`, () => {
    assert.match(getSection(name).text, /^\n\*\*Do:\*\* \S/);
  });
}

const commands = [...page.matchAll(/^ *```sh\n(.*?)^ *```/gms)].map(([, text = '']) => text);

test('every command of the runbook can be pasted once the variables at the top are set', () => {
  assert.ok(commands.length > 30);
  const [head = '', ...steps] = commands;
  const set = new Set([...head.matchAll(/^([A-Z]+)=/gm)].map(([, name = '']) => name));
  const known = [...head.matchAll(/^([a-z]+)\(\)/gm)].map(([, name = '']) => name);
  assert.deepEqual(known, ['kube', 'server', 'probe']);
  for (const step of steps) {
    // A block may assign further variables, or refuse to run without them.
    const own: readonly string[] = step.match(/[A-Z_]+(?==\$\(|:\?\})/g) ?? [];
    for (const line of step.trimEnd().split('\n')) {
      assert.match(
        line.trim(),
        /^(?:[A-Z_]+=\$\()?(kube|server|probe|kubectl|istioctl|quorum-probe|\[) \S/,
      );
      for (const [, name = ''] of line.matchAll(/\$([A-Z_]+)/g))
        assert.ok(set.has(name) || own.includes(name), line);
    }
  }
  execFileSync('bash', ['-n'], { input: commands.join('\n') });
});

test("every patch of the runbook's commands is JSON", () => {
  const patches = commands.flatMap((text) => [...text.matchAll(/ -p '(.*?)'/g)]);
  assert.ok(patches.length > 0);
  for (const [, patch = ''] of patches) JSON.parse(patch);
});

test('the runbook has the expected chapters, and its findings and systems all exist', () => {
  assert.deepEqual(page.match(/(?<=^## ).*/gm), [
    'Start here',
    'Alerts',
    'Outage reasons',
    'Systems',
    'Findings',
    'Causes',
    'Rollout refusals',
    'Inject',
    'Log codes',
  ]);
  assert.deepEqual(
    listEntries('Alerts').filter((name) => !/^Quorum[A-Z]\w+$/.test(name)),
    [],
  );
  assert.deepEqual(new Set(listEntries('Systems')), new Set(PROFILES.keys()));
  for (const [chapter, problems] of Object.entries(PROBLEMS_BY_RUNBOOK_CHAPTER))
    assert.deepEqual(listEntries(chapter).toSorted(), problems.map(({ code }) => code).toSorted());
  assert.equal(new Set(sections.map(({ anchor }) => anchor)).size, sections.length);
});

test('the runbook has a remedy for every reason that a sidecar gives for failing writes', () => {
  const entries = listEntries('Outage reasons');
  assert.deepEqual(
    OUTAGE_REASONS.filter((reason) => !entries.includes(reason)),
    [],
  );
});

test('the recovery from crashing probes starts at the lowest ordinal and waits for each pod', () => {
  assert.match(
    getSection('QuorumProbeDown').text,
    /Pause the rollout.*lowest ordinal.*rejoined the quorum/s,
  );
});

test('no command deletes $POD, which can be any member', () => {
  assert.doesNotMatch(commands.join('\n'), /delete pod(?! "\$MEMBER"$)/m);
});
