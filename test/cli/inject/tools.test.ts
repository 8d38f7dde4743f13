import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { test } from 'node:test';
import { Lexer } from 'yaml';
import { getContainer, getStatefulSet, readEnv } from '../../deploy/manifest.ts';
import { deployFolder, parseManifestText, renderComponents } from '../../deploy/render.ts';
import { run } from '../../deploy/tools.ts';
import { buildProgram } from '../../support/built-program.ts';
import { HEAP_LIMIT_MIB, IMAGE_FLAGS } from '../../support/image-flags.ts';
import { skipWithout, toolPath } from '../../support/tools.ts';
import { allowRollingUpdate, readFixture } from './fixtures.ts';

const program = resolve(buildProgram().path);

/** Runs the built `inject` command on standard input and returns its output. */
function inject(input: string, ...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [program, 'inject', ...allowRollingUpdate(args)],
    {
      input,
      encoding: 'utf8',
    },
  );
  assert.equal(status, 0, stderr);
  return stdout;
}

/** Runs a function with a temporary folder. */
function withTempFolder(use: (folder: string) => void): void {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-inject-')));
  try {
    use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function runKustomize(folder: string, statefulSet: string, more: string): string {
  writeFileSync(join(folder, 'set.yaml'), statefulSet);
  writeFileSync(join(folder, 'kustomization.yaml'), `resources: [set.yaml]\n${more}`);
  return run(toolPath('kubectl'), ['kustomize', folder]);
}

test('an unknown flag leaves standard output empty, with exit code 2', () => {
  const { status, stdout, stderr } = buildProgram().run(['inject', '/dev/null', '--gated']);
  assert.deepEqual([status, stdout], [2, '']);
  assert.match(stderr, /did you mean --gate/);
});

test('a refused rolling update leaves standard output empty, with exit code 2', () => {
  const file = join(deployFolder, 'examples/zookeeper/statefulset.yaml');
  const { status, stdout, stderr } = buildProgram().run(['inject', file]);
  assert.deepEqual([status, stdout], [2, '']);
  assert.match(stderr, /--on-delete.*--rolling-update/);
});

test('a fresh build is executable without an npm install', () => {
  assert.match(run(program, ['version']), /^\d+\.\d+/);
});

test('inject reads a file and prints it with the sidecar added', () => {
  const file = join(deployFolder, 'examples/zookeeper/statefulset.yaml');
  const { status, stdout, stderr } = buildProgram().run(['inject', file, '--on-delete']);
  assert.equal(status, 0);
  assert.match(stderr, /StatefulSet zookeeper: added the quorum-probe sidecar next to zookeeper/);
  assert.ok(getContainer(getStatefulSet(parseManifestText(stdout)), 'quorum-probe'));
});

/** Runs `inject` with the heap limit of the container image. */
function injectWithImageFlags(input: string, ...args: string[]) {
  return spawnSync(
    process.execPath,
    [...IMAGE_FLAGS, program, 'inject', ...allowRollingUpdate(args)],
    {
      input,
      encoding: 'utf8',
      maxBuffer: 16 * 1024 * 1024,
    },
  );
}

test("a megabyte of manifests fits into the image's heap", () => {
  const set = readFixture('zookeeper-chart.yaml').replace(/^---\n/, '');
  const others = `${set.slice(0, set.indexOf('---'))}---\n`;
  const blob = `kind: ConfigMap\ndata:\n  a: |\n${'    a line of a dashboard\n'.repeat(40_000)}---\n`;
  for (const padding of [others.repeat(Math.ceil(1e6 / others.length)), blob]) {
    const { status, stdout, stderr } = injectWithImageFlags(padding + set, '--gate', '--hold');
    assert.equal(status, 0, stderr);
    assert.ok(stdout.startsWith(padding));
    assert.match(stderr, /added the quorum-probe sidecar next to\s+zookeeper/);
  }
});

test("a document just below the size limit fits into the image's heap, and a larger one is rejected", () => {
  const sets = parseManifestText(readFixture('zookeeper-chart.yaml'));
  const other = {
    kind: 'ConfigMap',
    data: Object.fromEntries([...'abcdefghijklmnopqrstuvwxyz1234'].map((key) => [key, key])),
  };
  const buildList = (length: number) =>
    JSON.stringify(
      { kind: 'List', items: [...sets, ...Array.from({ length }, () => other)] },
      null,
      2,
    );
  const tokens = (text: string) => [...new Lexer().lex(text)].length;
  // `inject` reserves 1 KiB of heap for each YAML token.
  const maxTokens = HEAP_LIMIT_MIB * 1024;
  const each = tokens(buildList(2)) - tokens(buildList(1));
  const text = buildList(Math.floor((0.97 * maxTokens - tokens(buildList(0))) / each));
  const once = injectWithImageFlags(text, '--gate', '--hold');
  assert.equal(once.status, 0, once.stderr);
  const back = injectWithImageFlags(once.stdout, '--remove');
  assert.equal(back.status, 0, back.stderr);
  assert.equal(back.stdout, text);
  const refused = injectWithImageFlags(buildList(2 * Math.floor(maxTokens / each)));
  assert.deepEqual([refused.status, refused.stdout], [2, '']);
  assert.match(refused.stderr, /the document at line 1 has more than \d+ tokens/);
});

test('works as a Helm post-renderer and shows its warnings', { skip: skipWithout('helm') }, () => {
  withTempFolder((folder) => {
    cpSync(join(deployFolder, 'helm/post-renderer'), join(folder, 'plugins/quorum-probe'), {
      recursive: true,
    });
    mkdirSync(join(folder, 'bin'));
    const command = join(folder, 'bin/quorum-probe');
    writeFileSync(command, `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`);
    chmodSync(command, 0o755);
    const chart = join(import.meta.dirname, '../../fixtures/chart');
    const args = ['--gate', '--rolling-update', '--image=registry.example.com/quorum-probe:1'];
    const { status, stdout, stderr } = spawnSync(
      'bash',
      [
        // Node.js gives a child a socket as standard error, whereas shells and CI runners give a pipe.
        '-c',
        '"$0" "$@" 2> >(cat >&2)',
        toolPath('helm'),
        'template',
        'zk',
        chart,
        '--post-renderer',
        'quorum-probe',
        ...args.flatMap((word) => ['--post-renderer-args', word]),
      ],
      {
        encoding: 'utf8',
        env: {
          HOME: folder,
          PATH: [join(folder, 'bin'), process.env['PATH'] ?? ''].join(delimiter),
          HELM_PLUGINS: join(folder, 'plugins'),
        },
      },
    );
    assert.equal(status, 0, stderr);
    assert.match(stderr, /publishNotReadyAddresses/);
    const set = getStatefulSet(parseManifestText(stdout));
    const probe = getContainer(set, 'quorum-probe');
    assert.equal(probe.image, 'registry.example.com/quorum-probe:1');
    assert.equal(readEnv(probe)['QUORUM_PROBE_SERVICE'], 'zk-headless.$(POD_NAMESPACE)');
    assert.equal(set.spec.podManagementPolicy, 'OrderedReady', 'as the chart has it');
  });
});

test('uses the names that kustomize generated', {
  skip: skipWithout('kubectl'),
}, () => {
  withTempFolder((folder) => {
    const rendered = runKustomize(
      folder,
      readFixture('zookeeper-chart.yaml'),
      'namePrefix: blue-\n',
    );
    assert.match(
      inject(rendered),
      /QUORUM_PROBE_SERVICE\n +value: blue-release-zookeeper-headless\.\$\(POD_NAMESPACE\)\n/,
    );
  });
});

for (const way of [[], ['--gate'], ['--native-sidecar', '--gate']]) {
  test(`--remove works after kustomize reformatted the output of inject ${way.join(' ')}`, {
    skip: skipWithout('kubectl'),
  }, () => {
    withTempFolder((folder) => {
      const text = readFixture('zookeeper-chart.yaml');
      const before = parseManifestText(runKustomize(folder, text, 'labels: [{pairs: {a: b}}]\n'));
      const after = runKustomize(folder, inject(text, ...way), 'labels: [{pairs: {a: b}}]\n');
      assert.deepEqual(
        withoutNulls(parseManifestText(inject(after, '--remove'))),
        withoutNulls(before),
      );
    });
  });
}

/** Removes null fields before a comparison, because kustomize drops keys without a value. */
function withoutNulls(value: unknown): unknown {
  const text = JSON.stringify(value, (_, inner: unknown) => (inner === null ? undefined : inner));
  return JSON.parse(text);
}

test('inject and the components add the same fields', {
  skip: skipWithout('kubectl'),
}, () => {
  const full = getStatefulSet(
    renderComponents('full', ['components/observe', 'components/gate-server', 'components/gate']),
  );
  withTempFolder((folder) => {
    cpSync(
      join(import.meta.dirname, '../../fixtures/statefulset/full.yaml'),
      join(folder, 'full.yaml'),
    );
    const file = join(folder, 'full.yaml');
    // Unlike the components, inject adapts --ask and the uid to the StatefulSet by default.
    const args = [
      '--gate',
      '--rolling-update',
      '--profile=zookeeper',
      '--ask=server,peers,envoy',
      '--run-as-user=65532',
    ];
    const { stdout } = buildProgram().run(['inject', file, ...args]);
    const injected = getStatefulSet(parseManifestText(stdout));
    const sorted = (set: typeof full) => {
      const { env, ...rest } = getContainer(set, 'quorum-probe');
      return { ...rest, env: [...env].sort((a, b) => a.name.localeCompare(b.name)) };
    };
    assert.deepEqual(sorted(injected), sorted(full));
    const server = (set: typeof full) => getContainer(set, 'server').readinessProbe;
    assert.ok(server(full));
    assert.deepEqual(server(injected), server(full));
    assert.equal(injected.spec.podManagementPolicy, full.spec.podManagementPolicy);
    assert.equal(injected.spec.minReadySeconds, full.spec.minReadySeconds);
    const volumes = (set: typeof full) =>
      [...set.spec.template.spec.volumes].sort((a, b) => a.name.localeCompare(b.name));
    assert.deepEqual(volumes(injected), volumes(full));
    assert.deepEqual(injected.spec.template.metadata.labels, full.spec.template.metadata.labels);
  });
});
