import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { test } from 'node:test';
import { PROFILES } from '../src/systems/index.ts';

const SOURCES = join(import.meta.dirname, '../src');

const MODEL = ['common/util/pure', 'common/problems', 'common/model'];

/**
 * What each part of `src` may import besides itself. The parts follow the data, and each may import only parts
 * above it. A name such as `agent` stands for all parts in that folder.
 */
const MAY_IMPORT = new Map<string, readonly string[]>([
  ['common/util/pure', []],
  ['common/problems', ['common/util/pure']],
  ['common/model', ['common/util/pure', 'common/problems']],
  ['common/package-root.ts', []],
  ['common/util', ['common/util/pure', 'common/package-root.ts']],
  ['common/input', MODEL],
  ['common/io', [...MODEL, 'common/util']],
  ['systems', ['common']],
  ['agent/config', ['common', 'systems']],
  ['agent/sockets', ['common']],
  ['agent/connections', MODEL],
  ['agent/evidence', ['common', 'systems', 'agent/config', 'agent/sockets']],
  ['agent/quorum', [...MODEL, 'agent/connections']],
  ['agent/report', [...MODEL, 'agent/connections', 'agent/quorum']],
  [
    'agent/loop',
    [
      'common',
      'systems',
      'agent/config',
      'agent/sockets',
      'agent/connections',
      'agent/evidence',
      'agent/quorum',
      'agent/report',
    ],
  ],
  ['agent/http', ['common']],
  ['hold', ['common', 'agent']],
  ['page', ['common', 'agent']],
  ['serve', ['common', 'systems', 'agent', 'hold', 'page']],
  ['cli/shared', ['common', 'systems', 'agent/quorum']],
  ['cli/kubectl', ['common', 'systems', 'agent/evidence', 'cli/shared']],
  ['cli/scan', ['common', 'systems', 'agent', 'cli/shared']],
  [
    'cli/inject',
    ['common', 'systems', 'agent/config', 'agent/report', 'cli/shared', 'cli/kubectl'],
  ],
  ['cli/diagnose', ['common', 'systems', 'agent', 'hold', 'cli/shared', 'cli/kubectl']],
  [
    'cli/rollout',
    ['common', 'systems', 'agent', 'hold', 'cli/shared', 'cli/kubectl', 'cli/diagnose'],
  ],
  ['cli/explain', ['common', 'systems', 'agent', 'page']],
  ['cli/profiles', ['common', 'systems']],
  ['cli/help', ['common', 'systems', 'agent/config']],
  ['dispatch.ts', ['common', 'systems', 'agent/config', 'serve', 'cli']],
  ['process.ts', ['common', 'dispatch.ts']],
  ['main.ts', ['process.ts']],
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
  'readiness',
  'evaluation.ts',
  'outage-timer.ts',
  'outages.ts',
  'state.ts',
  'post-scan-actions.ts',
  'evaluate.ts',
];

/** The folders and top-level files of `diagnose`. Each may import only those that precede it. */
const DIAGNOSE_ORDER = [
  'problems',
  'logs',
  'request.ts',
  'collect',
  'checks',
  'analyze',
  'decode.ts',
  'explain-log.ts',
  'logs-and-events.ts',
  'inspect.ts',
  'cluster-arguments.ts',
  'arguments.ts',
  'format.ts',
  'diagnose.ts',
];

/** The files that only compute. Of a system, that is everything except the code that reads from or changes its server. */
const PURE = [
  /^common\/(?:util\/pure|problems|model)\//,
  /^systems\/(?!.*(?:status\/|members\/|failover))|^systems\/redis-sentinel\/failover\/timeouts/,
  /^agent\/(?:connections|quorum|report)\//,
  /^hold\/checks\//,
  /^cli\/diagnose\/problems\//,
  /^cli\/shared\/(?:containers|declared-|from-settings|status-access)/,
];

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

/** Returns the top-level folder or file. In `common`, `agent` and `cli`, each folder is a part of its own. */
function partOf(path: string): string {
  return /^(?:common\/util\/(?=pure\/)|(?:common|agent|cli)\/)?[^/]+/.exec(path)?.[0] ?? '';
}

/** Returns the folder or file directly below the part, such as `local` for `agent/quorum/local/a.ts`. */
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
  for (const [index, part] of order.entries())
    assert.deepEqual(
      order.slice(index).filter((other) => mayImport(part, other)),
      [],
      part,
    );
});

function mayImport(part: string, other: string): boolean {
  return (MAY_IMPORT.get(part) ?? []).some((name) => [other, other.split('/')[0]].includes(name));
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
  ['agent/quorum', QUORUM_ORDER],
  ['cli/diagnose', DIAGNOSE_ORDER],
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

/** These systems speak the protocol of another one. */
const RELATED_SYSTEMS = new Map([
  ['clickhouse-keeper', 'zookeeper'],
  ['opensearch', 'elasticsearch'],
]);

test('each system has one folder, which only the three indexes join to the others', () => {
  const groups = sources.filter(({ part }) => part === 'systems').map(({ path }) => getGroup(path));
  const indexes = ['index.ts', 'logs.ts', 'cli.ts'];
  assert.deepEqual(new Set(groups), new Set([...indexes, 'shared', ...PROFILES.keys()]));
  for (const [folder, { name }] of PROFILES) assert.equal(name, folder);
  const violations = listImportsBetweenGroups('systems')
    .filter(({ importer, imported }) => !indexes.includes(importer) && imported !== 'shared')
    .filter(({ importer, imported }) => RELATED_SYSTEMS.get(importer) !== imported)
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
  const isPure = (path: string) => PURE.some((pattern) => pattern.test(path));
  for (const { path, part, imports, text } of sources.filter((source) => isPure(source.path))) {
    for (const { from, isPackage } of imports) {
      const isAllowed = isPackage ? from === 'zod' && part === 'common/model' : isPure(from);
      assert.ok(isAllowed, `${path} imports ${from}`);
    }
    const edge = /\b(?:Date\.now|new Date\(\)|performance\.|set(?:Timeout|Interval)|process\.\w)/;
    assert.doesNotMatch(text, edge, path);
  }
});

/** Lists the files that the sidecar can load, without following the `import()` of a file in `unused`. */
function listSidecarFiles(unused: readonly string[] = []): string[] {
  const byPath = new Map(sources.map((source) => [source.path, source]));
  const loaded = new Set(['process.ts', 'serve/serve.ts']);
  for (const path of loaded) {
    for (const { from, kind } of byPath.get(path)?.imports ?? []) {
      const isOtherCommand = path === 'dispatch.ts' && kind === 'when-needed';
      const isUnused = kind === 'when-needed' && unused.includes(from);
      if (kind !== 'type' && !isOtherCommand && !isUnused) loaded.add(from);
    }
  }
  assert.ok(loaded.has('agent/sockets/proc.ts') && loaded.has('agent/config/options.ts'));
  return [...loaded];
}

test('the sidecar loads no code of the CLI', () => {
  const forbidden = /^cli\/|^systems\/(?:.*\/)?(?:cli|operators|failover)\b/;
  assert.deepEqual(
    listSidecarFiles().filter((path) => forbidden.test(path)),
    [],
  );
});

test('the sidecar loads the log signatures only for a request to /runbook', () => {
  const isAboutLogs = (path: string) => /^systems\/(?:.*\/)?logs?\b/.test(path);
  assert.ok(listSidecarFiles().some(isAboutLogs));
  assert.deepEqual(listSidecarFiles(['systems/logs.ts']).filter(isAboutLogs), []);
  const loaders = sources.filter(({ imports }) =>
    imports.some(({ from, kind }) => isAboutLogs(from) && kind === 'when-needed'),
  );
  assert.deepEqual(
    loaders.map(({ path }) => path),
    ['serve/listeners.ts'],
  );
});

test('only the failovers name a command that changes a server', () => {
  const changing = /'(?:FAILOVER|REPLICAOF|SLAVEOF|PAUSE|UNPAUSE|KILL|REWRITE)'/;
  const folders = sources
    .filter(({ text }) => changing.test(text))
    .map(({ path }) => dirname(path));
  assert.ok(folders.length > 0);
  for (const folder of folders) assert.match(folder, /^systems\/.*\/failover$/);
});

test('child processes, threads and native libraries are each used in only one file', () => {
  const importing = (pattern: RegExp): string[] =>
    sources
      .filter(({ imports }) =>
        imports.some(({ from, isPackage }) => isPackage && pattern.test(from)),
      )
      .map(({ path }) => path);
  assert.deepEqual(importing(/^(?:node:)?(?:child_process|cluster)$/), ['cli/kubectl/kubectl.ts']);
  // The one thread, which checks passwords where there are any.
  assert.deepEqual(importing(/^(?:node:)?worker_threads$/), ['agent/http/auth/passwords.ts']);
  assert.deepEqual(importing(/^systeminformation/), ['agent/evidence/node-load.ts']);
  assert.deepEqual(importing(/^koffi/), ['agent/sockets/netlink.ts']);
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
    ['common/util/node-http.ts'],
  );
});
