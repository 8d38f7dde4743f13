/**
 * Bundles test programs into plain JavaScript. A process that loads TypeScript passes each import
 * through a module hook, which costs more CPU time than most test files need for their tests.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { resolveTestPath } from './parts.ts';

/** Modules locate their files through `import.meta`, so it must still describe the source file. */
const KEEP_IMPORT_META: Plugin = {
  name: 'keep-import-meta',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8').replaceAll(
        /\bimport\.meta\.(url|dirname)\b/g,
        (_, key) => JSON.stringify(key === 'url' ? pathToFileURL(path).href : dirname(path)),
      ),
    }));
  },
};

/**
 * Creates a folder that is removed when this process exits. It is in node_modules, where bundles can
 * resolve their dependencies and linters ignore them.
 */
export function createBundleFolder(): string {
  const cache = resolveTestPath('../node_modules/.cache');
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, 'tests-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Bundles each program with the sources that it imports, and returns the bundles by source path. */
export async function bundlePrograms(
  programs: readonly string[],
  folder: string,
): Promise<ReadonlyMap<string, string>> {
  await build({
    entryPoints: programs.map((program, at) => ({ in: program, out: `bundle-${at}` })),
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    target: `node${process.versions.node}`,
    sourcemap: 'external',
    sourcesContent: false,
    plugins: [KEEP_IMPORT_META],
    logLevel: 'silent',
  });
  return new Map(programs.map((program, at) => [program, join(folder, `bundle-${at}.mjs`)]));
}

const sourceMaps = new Map<string, SourceMap>();

/**
 * Replaces each position in a bundle with the position in its source file. Unlike
 * `--enable-source-maps`, this costs nothing while the tests pass.
 */
export function restoreSourcePositions(text: string, folder: string): string {
  return text.replaceAll(
    /(?<![^\s(])[^\s(]*\/(bundle-\d+\.mjs):(\d+)(?::(\d+))?/g,
    (position, name, line, column = Number.POSITIVE_INFINITY) => {
      const path = join(folder, `${name}.map`);
      const map = sourceMaps.get(path) ?? new SourceMap(JSON.parse(readFileSync(path, 'utf8')));
      sourceMaps.set(path, map);
      const entry = map.findEntry(Number(line) - 1, Number(column) - 1);
      if (!('originalSource' in entry)) return position;
      return `${relative('', resolve(folder, entry.originalSource))}:${entry.originalLine + 1}`;
    },
  );
}
