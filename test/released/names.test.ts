/** A program that follows the last release's manual keeps working, unless the changelog has the upgrade step. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { buildProgram } from '../support/built-program.ts';
import { type Names, readNames } from './names.ts';

/** Lists the names that are gone, except for those that the newest upgrade steps have in backticks. */
function findUnannounced(released: Names, current: Names, changelog: string): string[] {
  const [, newest = ''] = changelog.split(/^## /m);
  const steps = newest.split(/^### /m).find((text) => text.startsWith('Upgrading\n')) ?? '';
  const words = (steps.match(/`[^`]+`/g) ?? []).flatMap((code) => code.split(/[^\w./:-]+/));
  // A file may be named with its folder.
  const isAnnounced = (name: string): boolean =>
    words.some((word) => word === name || word.endsWith(`/${name}`));
  const remaining = Object.values(current).flat();
  const hasLostOwner = (group: string): boolean => {
    const [, owner] = /^(?:options|labels) of (.+)/.exec(group) ?? [];
    return owner !== undefined && !remaining.includes(owner);
  };
  return Object.entries(released)
    .filter(([group]) => !hasLostOwner(group))
    .flatMap(([group, names]) =>
      names
        .filter((name) => !current[group]?.includes(name) && !isAnnounced(name))
        .map((name) => `${group}: ${name}`),
    );
}

test('each documented name of the last release exists or has an upgrade step', () => {
  const released = z
    .record(z.string(), z.array(z.string()))
    .parse(parse(readFileSync('test/released/names.yaml', 'utf8')));
  const current = readNames('.', buildProgram().path);
  const missing = findUnannounced(released, current, readFileSync('CHANGELOG.md', 'utf8'));
  assert.equal(
    missing.length,
    0,
    `Keep these names, or write each in backticks under "### Upgrading" in the newest section of CHANGELOG.md:\n${missing.join('\n')}`,
  );
});

test('only the newest upgrade steps can announce that a name is gone', () => {
  const released = {
    metrics: ['kept', 'announced', 'plain', 'partial', 'changed', 'earlier'],
    'labels of kept': ['port'],
    'labels of announced': ['peer'],
  };
  const changelog = [
    '# Changelog',
    '## [Unreleased]',
    '### Upgrading',
    '- Replace `sum(announced)`, plain and `partial_total` with `kept`.',
    '### Changes',
    '- `changed` is gone.',
    '## [0.1.0]',
    '### Upgrading',
    '- Remove `earlier`.',
  ].join('\n');
  assert.deepEqual(findUnannounced(released, { metrics: ['kept'] }, changelog), [
    'metrics: plain',
    'metrics: partial',
    'metrics: changed',
    'metrics: earlier',
    'labels of kept: port',
  ]);
});
