import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import * as z from 'zod';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
import { listCommandOptions } from '../../src/agent/config/cli-options.ts';
import { COMMANDS } from '../../src/agent/config/option.ts';
import { listCheckNames } from '../../src/agent/report/checks.ts';
import { SCAN_ERRORS } from '../../src/common/model/agent-view.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { invoke } from '../agent/config/invocation.ts';
import { deployFolder } from '../deploy/render.ts';
import { buildAnchor, readAnchors, readLinks, readSections } from '../deploy/runbook.ts';

const ROOT = join(import.meta.dirname, '../..');
const readme = readPage('README.md');
const reference = readPage('deploy/REFERENCE.md');
const contributing = readPage('CONTRIBUTING.md');
const profilesPage = readPage('deploy/PROFILES.md');
const PAGES = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'SECURITY.md',
  ...readdirSync(deployFolder)
    .filter((name) => name.endsWith('.md'))
    .map((name) => `deploy/${name}`),
  'test/extended/cluster/README.md',
  'test/extended/lab/README.md',
];

const manifest = z
  .object({
    version: z.string(),
    scripts: z.record(z.string(), z.string()),
    dependencies: z.record(z.string(), z.string()),
    optionalDependencies: z.record(z.string(), z.string()),
  })
  .parse(JSON.parse(readPage('package.json')));

/** The first cells of the tables in a section, without their backticks. */
function firstCells(page: string, heading: string): string[] {
  const section = page.split(`\n## ${heading}\n`)[1]?.split('\n## ')[0] ?? '';
  return [...section.matchAll(/^\| `([^`]+)`/gm)].map(([, cell = '']) => cell);
}

/** Every source of `src`, as one text. */
const sources = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.ts'))
  .map((path) => readFileSync(join(ROOT, 'src', path), 'utf8'))
  .join('\n');

function allMatches(text: string, pattern: RegExp): string[] {
  return [...new Set([...text.matchAll(pattern)].map(([, found = '']) => found))];
}

test('the README begins with the two commands that set everything up', () => {
  const screen = readme.split('\n').slice(0, 15).join('\n');
  assert.match(screen, /^npm ci && npm run demo /m);
  assert.match(screen, /^npm ci && npm test /m);
});

test('the changelog has a section of this version, without which no release is made', () => {
  assert.ok(readPage('CHANGELOG.md').includes(`\n## [${manifest.version}]`));
});

test('every npm command that the pages name exists', () => {
  for (const page of PAGES) {
    const named = allMatches(readPage(page), /\bnpm run ([a-z:]+)/g);
    for (const script of named) {
      assert.ok(script in manifest.scripts, `${page}: npm ${script}`);
    }
  }
});

test('every option that the pages name exists', () => {
  const names = [
    ...COMMANDS.flatMap(listCommandOptions).map(({ name }) => name),
    'help',
    'version',
    'show',
  ];
  const others = ['CLI', 'DIAGNOSE', 'LIMITS', 'OPERATIONS'].map((name) =>
    readPage(`deploy/${name}.md`),
  );
  for (const page of [readme, reference, contributing, ...others]) {
    for (const name of allMatches(page, /`--([a-z-]+)/g)) assert.ok(names.includes(name), name);
  }
  const variables = allMatches(readme + reference, /\bQUORUM_PROBE_([A-Z_]+)/g);
  for (const variable of variables) {
    const name = variable.toLowerCase().replaceAll('_', '-');
    assert.ok(names.includes(name), variable);
  }
});

for (const page of PAGES) {
  test(`every link of ${page} within the repository leads somewhere`, () => {
    const below = page.startsWith('deploy/') ? page.slice('deploy/'.length) : `../${page}`;
    for (const { path, anchor } of readLinks(below)) {
      const target = path === below ? below : join(dirname(below), path);
      assert.ok(existsSync(join(deployFolder, target)), target);
      if (anchor === null) continue;
      assert.ok(readAnchors(target).includes(anchor), `${target}#${anchor}`);
    }
  });
}

test('every page and section that the program or a manifest names exists', () => {
  const manifests = readdirSync(deployFolder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.(?:yaml|tmpl)$/.test(path))
    .map((path) => readPage(`deploy/${path}`));
  const references = [sources, ...manifests]
    .join('\n')
    .matchAll(/(?:"([A-Z][\w ]+)" (?:in|of) )?(?:deploy|\.\.)\/([A-Z-]+\.md)(?:#([\w-]+))?/g);
  const sections = [...references].map(([, heading, page = '', anchor]) => ({
    page,
    anchor: heading === undefined ? anchor : buildAnchor(heading),
  }));
  assert.ok(sections.some(({ anchor }) => anchor === 'moving-to-orderedready'));
  for (const { page, anchor } of sections) {
    const anchors = readAnchors(page);
    assert.ok(anchor === undefined || anchors.includes(anchor), `${page}#${anchor}`);
  }
});

test('every endpoint that the sources serve is in the reference, and no other', () => {
  const served = allMatches(sources, /(?:\brouter|\bapp|\s)\.get\(\s*'(\/[^']*)'/g);
  assert.ok(served.includes('/readyz/:check'));
  assert.deepEqual(new Set(firstCells(reference, 'Endpoints')), new Set(served));
});

test('every check of every profile is in the reference', () => {
  const documented = firstCells(reference, 'Checks');
  for (const profile of PROFILES.values()) {
    const roles = profile.ports.map(({ role }) => `${role}-port`);
    for (const name of listCheckNames(profile)) {
      assert.ok(documented.includes(roles.includes(name) ? 'ROLE-port' : name), name);
    }
  }
});

test('the table of systems says of each unproven profile that it is', () => {
  for (const { name, checkedAgainst } of PROFILES.values()) {
    const line = profilesPage.split('\n').find((one) => one.includes(`| \`${name}\` |`)) ?? '';
    assert.equal(line.includes('| unproven: '), checkedAgainst === null, name);
  }
});

test('the runbook explains every reason of a failed scan', () => {
  const entry = readSections('RUNBOOK.md').find(
    ({ heading }) => heading === 'QuorumProbeScanErrors',
  );
  for (const reason of SCAN_ERRORS) assert.ok(entry?.text.includes(`\`${reason}\``), reason);
});

test('every line that is logged is in the reference', () => {
  const lines = allMatches(sources, /\blog\.\w+\(\{[^}]*\}, '([^']+)'\)/g);
  assert.ok(lines.includes('watching'));
  const documented = firstCells(reference, 'Log');
  for (const line of lines) assert.ok(documented.includes(line), line);
});

test("the reference's configuration file is taken as it stands", async () => {
  const file = /## Configuration file.*?```yaml\n(.*?)```/s.exec(reference)?.[1] ?? '';
  const taken = await invoke({ argv: ['--config=example.yaml'], file });
  assert.ok(taken.kind === 'serve', taken.kind === 'refused' ? taken.problem : taken.kind);
  assert.equal(taken.settings.evaluation.ensemble.kind, 'members');
  assert.deepEqual(taken.settings.ask, ['srvr', 'envoy']);
});

test('the manual gives a reason for each dependency, and for no other', () => {
  const reasons = [
    ...firstCells(readme, 'How it is built'),
    ...firstCells(contributing, 'Dependencies'),
  ];
  assert.deepEqual(
    new Set(reasons),
    new Set(Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies })),
  );
});
