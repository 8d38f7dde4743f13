import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, normalize } from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { findOutdatedFiles } from '../../deploy/generate/version.ts';
import { readPackageVersion } from '../../src/common/util/version.ts';
import { runInject } from '../cli/inject/fixtures.ts';
import { deployFolder } from './render.ts';
import { readLinks } from './runbook.ts';
import { run } from './tools.ts';

const repository = join(deployFolder, '..');
const workflowsFolder = join(repository, '.github/workflows');

const permissions = z.record(z.string(), z.enum(['read', 'write']));
const steps = z.array(
  z.looseObject({
    uses: z.string().optional(),
    run: z.string().optional(),
    with: z.record(z.string(), z.unknown()).optional(),
  }),
);
/** A job runs steps, or a workflow of this repository. */
const job = z.union([
  z.looseObject({
    'timeout-minutes': z.int(),
    steps,
    permissions: permissions.optional(),
    needs: z.union([z.string(), z.array(z.string())]).optional(),
  }),
  z
    .strictObject({ needs: z.string(), uses: z.string().startsWith('./.github/workflows/') })
    .transform((called) => ({ ...called, steps: [], permissions: undefined })),
]);
const workflow = z.looseObject({ permissions, jobs: z.record(z.string(), job) });

const workflows = readdirSync(workflowsFolder).map((name) => {
  const text = readFileSync(join(workflowsFolder, name), 'utf8');
  return { name, text, content: workflow.parse(parse(text)) };
});

for (const { name, text, content } of workflows) {
  test(`the workflow ${name} is read-only by default and does not persist credentials`, () => {
    assert.deepEqual(content.permissions, { contents: 'read' });
    for (const step of Object.values(content.jobs).flatMap((one) => one.steps)) {
      if (step.uses?.startsWith('actions/checkout@') !== true) continue;
      assert.equal(step.with?.['persist-credentials'], false);
    }
  });

  test(`the workflow ${name} pins each action to a commit`, () => {
    const used = [...text.matchAll(/^.*\buses: (?!\.\/)(.*)$/gm)].map(([, what = '']) => what);
    for (const what of used) {
      assert.match(what, /^[\w-]+\/[\w-]+@[0-9a-f]{40} # v\d+\.\d+\.\d+$/);
    }
  });
}

test('all workflows pin an action to the same commit', () => {
  const pins = new Map<string, Set<string>>();
  for (const { text } of workflows) {
    for (const [, name = '', pin = ''] of text.matchAll(/uses: ([\w/-]+)@(.*)$/gm)) {
      pins.set(name, (pins.get(name) ?? new Set()).add(pin));
    }
  }
  assert.ok(pins.size > 5);
  for (const [name, known] of pins) assert.equal(known.size, 1, name);
});

test('a release publishes only what has passed the tests, and only its jobs that publish may write', () => {
  const jobs = workflows.find(({ name }) => name === 'release.yml')?.content.jobs ?? {};
  const listNeeds = (name: string): string[] => {
    const one = jobs[name];
    const needs = one?.needs === undefined ? [] : [one.needs].flat();
    return [...needs, ...needs.flatMap(listNeeds)];
  };
  const writing = Object.entries(jobs).filter(([, one]) =>
    Object.values(one.permissions ?? {}).includes('write'),
  );
  assert.deepEqual(
    writing.map(([name]) => name),
    ['image', 'chart', 'npm'],
  );
  for (const [name] of writing) assert.ok(listNeeds(name).includes('test'), name);
});

test("inject accepts the kind workflow's manifests, whose data is disposable", () => {
  const all = workflows.flatMap(({ content }) =>
    Object.values(content.jobs).flatMap((one) => one.steps),
  );
  const script = all.find((step) => step.run?.includes('set.yaml'))?.run ?? '';
  const manifests = /<<'YAML'\n(.*?)\nYAML\n/s.exec(script)?.[1] ?? '';
  const { report } = runInject(
    manifests,
    '--gate',
    '--image=registry.example.com/quorum-probe:test',
  );
  const [added = '', meshNote = '', dataWarning = '', nextStep = '', ...advice] = report;
  assert.match(added, /added the quorum-probe sidecar next to zookeeper with profile zookeeper/);
  assert.match(meshNote, /^StatefulSet zookeeper: an annotation takes port 4888 out of the mesh/);
  assert.match(dataWarning, /no persistent volume/);
  assert.match(nextStep, /kubectl rollout status/);
  assert.deepEqual(advice, []);
});

test('the manifests and manuals name the version of the package', () => {
  assert.deepEqual([...findOutdatedFiles(readPackageVersion()).keys()], [], 'run npm run generate');
  assert.ok(findOutdatedFiles('0.0.1').has(join(repository, 'deploy/chart/Chart.yaml')));
});

test('the npm package holds every file that its pages link to', () => {
  const printed = run('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: repository,
  });
  const [packed] = z
    .array(z.looseObject({ files: z.array(z.looseObject({ path: z.string() })) }))
    // npm 11 prints an array, and npm 12 an object by package name.
    .parse(Object.values(JSON.parse(printed)));
  const files = new Set(packed?.files.map(({ path }) => path));
  const holds = (path: string) =>
    files.has(path) || [...files].some((file) => file.startsWith(`${path}/`));
  for (const page of ['README.md', 'SECURITY.md', 'deploy/README.md', 'deploy/RUNBOOK.md']) {
    const below = page.startsWith('deploy/') ? page.slice('deploy/'.length) : `../${page}`;
    for (const { path } of readLinks(below)) {
      const target = normalize(join(page, '..', path === below ? '.' : path));
      const linked = path === below ? page : target;
      // The package has only the bundle, and npm's website resolves links to the sources in the repository.
      if (linked.startsWith('src/')) continue;
      assert.ok(holds(linked), `${page} links to ${linked}`);
    }
  }
  assert.ok(!files.has('deploy/generate/sidecars.ts'));
});
