/**
 * Module hooks that remove the types from TypeScript files. See typescript-flags.ts for why the tests
 * use them. This file is plain JavaScript because it must load before TypeScript can.
 */
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const CACHE = fileURLToPath(new URL('../../node_modules/.cache/typescript', import.meta.url));
/** A change to this file or to Node.js invalidates the cache, and `npm ci` deletes it. */
const COMPILER_VERSION = hashText(process.version + readFileSync(new URL(import.meta.url), 'utf8'));

/** @type {import('node:module').LoadHook} */
export async function load(url, context, loadNext) {
  if (!url.startsWith('file:') || !new URL(url).pathname.endsWith('.ts')) {
    return await loadNext(url, context);
  }
  return { format: 'module', shortCircuit: true, source: await compile(fileURLToPath(url)) };
}

/**
 * Compiles a file, or returns the cached result. Each file has one cache entry, whose last line
 * identifies the source, so that edits do not make the cache grow.
 *
 * @param {string} path
 */
async function compile(path) {
  const source = readFileSync(path, 'utf8');
  const entry = join(CACHE, hashText(path));
  const stamp = `// ${hashText(COMPILER_VERSION + source)}\n`;
  const cached = readIfPresent(entry);
  if (cached.endsWith(stamp)) return cached.slice(0, -stamp.length);
  /** @type {import('esbuild')} */
  const esbuild = createRequire(import.meta.url)('esbuild');
  const { code } = await esbuild.transform(source, {
    loader: 'ts',
    target: `node${process.versions.node}`,
    sourcefile: path,
    sourcemap: 'inline',
    sourcesContent: false,
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    // Node.js 20.9 and 20.10 lack this property.
    define: { 'import.meta.dirname': JSON.stringify(dirname(path)) },
  });
  // The rename keeps other test processes from reading a partial entry.
  const draft = join(CACHE, randomUUID());
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(draft, code + stamp);
  renameSync(draft, entry);
  return code;
}

/** @param {string} path */
function readIfPresent(path) {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** @param {string} text */
function hashText(text) {
  return createHash('sha256').update(text).digest('hex');
}
