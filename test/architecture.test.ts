import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { test } from 'node:test';

const SOURCES = join(import.meta.dirname, '../src');

/**
 * What each part of `src` may import besides itself, in the order in which data goes: a part knows
 * only what stands above it.
 */
const MAY_IMPORT = new Map<string, readonly string[]>([
  ['util/pure', []],
  ['problems', ['util/pure']],
  ['model', ['util/pure', 'problems']],
  ['util', ['util/pure']],
  ['profiles', ['model']],
  ['config', ['model', 'util', 'profiles']],
  ['sockets', ['model', 'util']],
  ['links', ['model']],
  ['collectors', ['model', 'util', 'profiles', 'config', 'sockets']],
  ['quorum', ['model', 'links']],
  ['report', ['model', 'links', 'quorum']],
  ['agent', ['model', 'sockets', 'links', 'collectors', 'quorum', 'report']],
  ['http', ['model', 'util', 'quorum', 'report']],
  ['cli/problems', ['model', 'report']],
  ['cli/profiles', ['model', 'profiles']],
  ['cli/kubernetes', ['model', 'util', 'profiles', 'collectors', 'cli/profiles']],
  ['cli/logs', ['model', 'util', 'profiles', 'cli/profiles', 'cli/kubernetes']],
  ['cli/listings', ['model', 'util', 'config', 'sockets', 'links', 'agent']],
  ['cli/manifests', ['model', 'profiles', 'config', 'report', 'cli/profiles', 'cli/kubernetes']],
  [
    'cli/inspection',
    [
      'model',
      'util',
      'profiles',
      'config',
      'sockets',
      'links',
      'collectors',
      'quorum',
      'report',
      'agent',
      'cli/problems',
      'cli/profiles',
      'cli/kubernetes',
      'cli/logs',
    ],
  ],
  [
    'cli/rollout',
    [
      'model',
      'util',
      'profiles',
      'config',
      'links',
      'collectors',
      'quorum',
      'cli/problems',
      'cli/profiles',
      'cli/kubernetes',
      'cli/inspection',
    ],
  ],
  [
    'commands',
    [
      'model',
      'util',
      'profiles',
      'config',
      'sockets',
      'collectors',
      'quorum',
      'report',
      'agent',
      'http',
      'cli/problems',
      'cli/listings',
      'cli/manifests',
      'cli/inspection',
      'cli/rollout',
    ],
  ],
  ['main.ts', ['commands']],
  ['kubectl-quorum.ts', ['main.ts']],
]);

/** The groups and top-level files of `quorum`. Each may import only those that precede it. */
const QUORUM_ORDER = [
  'conditions.ts',
  'flags.ts',
  'members',
  'input.ts',
  'connections',
  'local',
  'ensemble',
  'stop',
  'readiness',
  'evaluation.ts',
  'outage-timer.ts',
  'outages.ts',
  'state.ts',
  'post-scan-actions.ts',
  'evaluate.ts',
];

/** The folders and top-level files of `inspection`. Each may import only those that precede it. */
const INSPECTION_ORDER = [
  'request.ts',
  'collect',
  'checks',
  'analyze',
  'decode.ts',
  'explain-log.ts',
  'logs-and-events.ts',
  'inspect.ts',
];

/** What is imported from outside by the parts that only compute. */
const PURE = new Map<string, readonly string[]>([
  ['util/pure', []],
  ['problems', []],
  ['model', ['zod']],
  ['profiles', []],
  ['links', []],
  ['quorum', []],
  ['report', []],
  ['cli/problems', []],
  ['cli/profiles', []],
]);

interface Source {
  /** Below `src`. */
  readonly path: string;
  readonly part: string;
  readonly text: string;
  readonly imports: readonly Import[];
}

interface Import {
  /** A file below `src`, or a package. */
  readonly from: string;
  readonly isPackage: boolean;
  /** `type`: nothing of it is loaded. */
  readonly kind: 'type' | 'value' | 'when-needed';
}

const sources = readSources(SOURCES);
/** The paths of these files are relative to `deploy/generate`. */
const generators = readSources(join(import.meta.dirname, '../deploy/generate'));

function readSources(folder: string): Source[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => {
      const text = readFileSync(join(folder, path), 'utf8');
      return { path, part: partOf(path), text, imports: importsIn(path, text) };
    });
}

function importsIn(path: string, text: string): Import[] {
  const statement =
    /^(?:im|ex)port (type )?(?:\{[^}]*\}|\*(?: as \w+)?|\w+(?:, \{[^}]*\})?) from '([^']+)'/gm;
  const found = [
    ...[...text.matchAll(statement)].map(([, type, name = '']) => ({
      name,
      kind: type === undefined ? ('value' as const) : ('type' as const),
    })),
    ...[...text.matchAll(/\bimport\('([^']+)'\)/g)].map(([, name = '']) => ({
      name,
      kind: 'when-needed' as const,
    })),
  ];
  return found.map(({ name, kind }) => {
    const isPackage = !name.startsWith('.');
    return { from: isPackage ? name : normalize(join(dirname(path), name)), isPackage, kind };
  });
}

/** Returns the top-level folder or file. `util/pure` and each folder in `cli` are parts of their own. */
function partOf(path: string): string {
  return /^(?:cli\/|util\/(?=pure\/))?[^/]+/.exec(path)?.[0] ?? '';
}

/** Returns the folder or file directly below the part, such as `local` for `quorum/local/a.ts`. */
function getGroup(path: string): string {
  return path.slice(partOf(path).length).split('/')[1] ?? '';
}

/** Lists the imports that lead from one group of a part to another group of the same part. */
function listImportsBetweenGroups(part: string) {
  return sources
    .filter((source) => source.part === part)
    .flatMap(({ path, imports }) =>
      imports
        .filter(({ from, isPackage }) => !isPackage && partOf(from) === part)
        .map(({ from }) => ({
          importer: getGroup(path),
          imported: getGroup(from),
          description: `${path} imports ${from}`,
        })),
    )
    .filter(({ importer, imported }) => importer !== imported);
}

test('the import table covers every source folder and is ordered by layer', () => {
  const order = [...MAY_IMPORT.keys()];
  assert.deepEqual(new Set(sources.map(({ part }) => part)), new Set(order));
  for (const [part, others] of MAY_IMPORT) {
    for (const other of others) assert.ok(order.indexOf(other) < order.indexOf(part), part);
  }
});

/** A part that may import the model may also import what the model is built on. */
function mayImport(part: string, other: string): boolean {
  const allowed = MAY_IMPORT.get(part) ?? [];
  return allowed.includes(other) || (allowed.includes('model') && mayImport('model', other));
}

test('imports go one way', () => {
  const against = sources.flatMap(({ path, part, imports }) =>
    imports
      .filter(({ from, isPackage }) => {
        const other = partOf(from);
        return !isPackage && other !== part && !mayImport(part, other);
      })
      .map(({ from }) => `${path} imports ${from}`),
  );
  assert.deepEqual(against, []);
});

for (const [part, order] of [
  ['quorum', QUORUM_ORDER],
  ['cli/inspection', INSPECTION_ORDER],
] as const) {
  test(`imports within ${part} go one way`, () => {
    const groups = sources
      .filter((source) => source.part === part)
      .map(({ path }) => getGroup(path));
    assert.deepEqual(new Set(groups), new Set(order));
    const violations = listImportsBetweenGroups(part)
      .filter(({ importer, imported }) => order.indexOf(imported) > order.indexOf(importer))
      .map(({ description }) => description);
    assert.deepEqual(violations, []);
  });
}

test('only the commands import from cli', () => {
  const importers = sources
    .filter(({ imports }) => imports.some(({ from }) => from.startsWith('cli/')))
    .map(({ path }) => path.split('/')[0]);
  assert.deepEqual(new Set(importers), new Set(['cli', 'commands']));
});

test('commands share code only through commands/shared', () => {
  const dispatchers = ['process.ts', 'dispatch.ts'];
  const violations = listImportsBetweenGroups('commands')
    .filter(({ importer, imported }) => !dispatchers.includes(importer) && imported !== 'shared')
    .map(({ description }) => description);
  assert.deepEqual(violations, []);
});

for (const [folder, files] of [
  ['src', sources],
  ['deploy/generate', generators],
] as const) {
  test(`${folder} has no import cycles, including type imports`, () => {
    const byPath = new Map(files.map((source) => [source.path, source]));
    const done = new Set<string>();
    const visit = (path: string, way: readonly string[]): void => {
      assert.ok(!way.includes(path), [...way, path].join(' → '));
      if (done.has(path)) return;
      for (const { from } of byPath.get(path)?.imports ?? []) {
        visit(from, [...way, path]);
      }
      done.add(path);
    };
    for (const { path } of files) visit(path, []);
  });
}

test('the dashboards may import the rules, but the rules import no other generator', () => {
  const listImportedParts = (part: string): Set<string> =>
    new Set(
      generators
        .filter((source) => source.part === part)
        .flatMap(({ imports }) => imports)
        .filter(({ from, isPackage }) => !isPackage && !from.startsWith('../../src/'))
        .map(({ from }) => partOf(from)),
    );
  assert.deepEqual(listImportedParts('prometheus'), new Set(['prometheus']));
  assert.deepEqual(listImportedParts('grafana'), new Set(['grafana', 'prometheus']));
});

test('the core uses no files, network, clock or timers', () => {
  for (const { path, part, imports, text } of sources) {
    const allowed = PURE.get(part);
    if (allowed === undefined) continue;
    for (const { from, isPackage } of imports) {
      if (isPackage) assert.ok(allowed.includes(from), `${path} imports ${from}`);
    }
    const edge = /\b(?:Date\.now|new Date\(\)|performance\.|set(?:Timeout|Interval)|process\.\w)/;
    assert.doesNotMatch(text, edge, path);
  }
});

/** Lists the files that the sidecar can load, without following the `import()` of a file in `unused`. */
function listSidecarFiles(unused: readonly string[] = []): string[] {
  const byPath = new Map(sources.map((source) => [source.path, source]));
  const loaded = new Set(['commands/process.ts', 'commands/serve/serve.ts']);
  for (const path of loaded) {
    for (const { from, kind } of byPath.get(path)?.imports ?? []) {
      const isOtherCommand = path === 'commands/dispatch.ts' && kind === 'when-needed';
      const isUnused = kind === 'when-needed' && unused.includes(from);
      if (kind !== 'type' && !isOtherCommand && !isUnused) loaded.add(from);
    }
  }
  assert.ok(loaded.has('sockets/proc.ts') && loaded.has('config/options.ts'));
  return [...loaded];
}

test('the sidecar loads neither the other commands nor their engines', () => {
  const forbidden = /^cli\/|^commands\/(?!serve\/|shared\/|process\.ts|dispatch\.ts)/;
  assert.deepEqual(
    listSidecarFiles().filter((path) => forbidden.test(path)),
    [],
  );
});

test('the sidecar loads the log signatures only for a request to /runbook', () => {
  const isAboutLogs = (path: string) => path.startsWith('profiles/logs/');
  assert.ok(listSidecarFiles().some(isAboutLogs));
  assert.deepEqual(listSidecarFiles(['profiles/logs/index.ts']).filter(isAboutLogs), []);
  const loaders = sources.filter(({ imports }) =>
    imports.some(({ from, kind }) => isAboutLogs(from) && kind === 'when-needed'),
  );
  assert.deepEqual(
    loaders.map(({ path }) => path),
    ['commands/serve/listeners.ts'],
  );
});

test('only the handover of rollout names a command that changes a server', () => {
  const changing = /'(?:FAILOVER|REPLICAOF|SLAVEOF|PAUSE|UNPAUSE|KILL|REWRITE)'/;
  const folders = sources
    .filter(({ text }) => changing.test(text))
    .map(({ path }) => dirname(path));
  assert.deepEqual(new Set(folders), new Set(['cli/rollout/handover/redis']));
});

test('child processes, threads and native libraries are each used in only one file', () => {
  const importing = (pattern: RegExp): string[] =>
    sources
      .filter(({ imports }) =>
        imports.some(({ from, isPackage }) => isPackage && pattern.test(from)),
      )
      .map(({ path }) => path);
  assert.deepEqual(importing(/^(?:node:)?(?:child_process|cluster)$/), [
    'cli/kubernetes/kubectl.ts',
  ]);
  // The one thread, which checks passwords where there are any.
  assert.deepEqual(importing(/^(?:node:)?worker_threads$/), ['http/auth/passwords.ts']);
  assert.deepEqual(importing(/^systeminformation/), ['collectors/node-load.ts']);
  assert.deepEqual(importing(/^koffi/), ['sockets/netlink.ts']);
});

test('node:http is required rather than imported, because an import also loads undici', () => {
  const importing = sources.filter(({ imports }) =>
    imports.some(({ from, kind }) => /^(?:node:)?https?$/.test(from) && kind !== 'type'),
  );
  assert.deepEqual(
    importing.map(({ path }) => path),
    [],
  );
  const requiring = sources.filter(({ text }) =>
    /[rR]equire\([^)]*\)\(\s*'(?:node:)?https?'/.test(text),
  );
  assert.deepEqual(
    requiring.map(({ path }) => path),
    ['util/node-http.ts'],
  );
});
