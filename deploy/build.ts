/**
 * `npm run build`: bundles the program into `dist/`, or into the folder given as an argument. The
 * image, the package and the tests all run this build.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { writeLicenses } from './licenses.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = resolve(process.argv[2] ?? join(root, 'dist'));

/** The Dockerfile copies these packages into the image, because they cannot be bundled. */
const EXTERNAL_PACKAGES = [
  // koffi is optional and loads a native library.
  'koffi',
  // The program loads re2js on first use through `createRequire`, which esbuild does not follow.
  're2js',
];

/** The bundled CommonJS packages call `require` for the modules of Node.js. */
const DEFINE_REQUIRE = `import { createRequire as createBundleRequire } from 'node:module';
const require = createBundleRequire(import.meta.url);`;

/**
 * The modules that a package loads at its start for features that the sidecar does not use. They would
 * cost start-up time, and stay in memory as source text. Some also load large modules of Node.js.
 */
const UNUSED_MODULES: Readonly<Record<string, readonly string[]>> = {
  // The sidecar has no request bodies, nested queries, ETags, cookies or downloads.
  express: [
    'body-parser',
    'qs',
    'etag',
    'cookie',
    'cookie-signature',
    'content-disposition',
    'send',
    'serve-static',
  ],
  // The sidecar defines its own counters and gauges, and is only scraped.
  'prom-client': [
    './lib/cluster',
    './lib/defaultMetrics',
    './lib/histogram',
    './lib/pushgateway',
    './lib/summary',
  ],
  // The log is written by the main thread.
  pino: ['thread-stream'],
};

const omitUnusedModules: Plugin = {
  name: 'omit-unused-modules',
  setup(bundler) {
    const filter = new RegExp(`^(${Object.values(UNUSED_MODULES).flat().join('|')})$`);
    bundler.onResolve({ filter }, ({ path, importer }) => {
      const [, owner = ''] = /.*node_modules[\\/]([^\\/]+)/.exec(importer) ?? [];
      return UNUSED_MODULES[owner]?.includes(path) ? { path, namespace: 'omitted' } : null;
    });
    bundler.onLoad({ filter: /./, namespace: 'omitted' }, () => ({ contents: '' }));
  },
};

/**
 * Express indexes about 2,500 media types at its start, which takes more than 1 MiB. The sidecar sends
 * only text and JSON, and the other entries do not affect the headers of those.
 */
const omitBinaryMediaTypes: Plugin = {
  name: 'omit-binary-media-types',
  setup(bundler) {
    bundler.onLoad({ filter: /mime-db[\\/]db\.json$/ }, ({ path }) => {
      const types: Record<string, { charset?: string }> = JSON.parse(readFileSync(path, 'utf8'));
      const textTypes = Object.entries(types).filter(
        ([name, { charset }]) => name.startsWith('text/') || charset !== undefined,
      );
      return { contents: JSON.stringify(Object.fromEntries(textTypes)), loader: 'json' };
    });
  },
};

rmSync(dist, { recursive: true, force: true });
const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: {
    main: 'src/main.ts',
    'kubectl-quorum': 'src/kubectl-quorum.ts',
    'chunks/password-worker': 'src/agent/http/auth/password-worker.js',
  },
  outdir: dist,
  // A module that locates a file through `import.meta.url` starts from this folder.
  chunkNames: 'chunks/[name]-[hash]',
  bundle: true,
  // V8 keeps all loaded source text in memory, so each `import()` must stay a separate file.
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  external: EXTERNAL_PACKAGES,
  plugins: [omitUnusedModules, omitBinaryMediaTypes],
  banner: { js: DEFINE_REQUIRE },
  // Removing whitespace and comments saves about 1 MiB of memory. Names are kept and lines stay
  // short, so that stack traces are readable without source maps.
  minifyWhitespace: true,
  lineLimit: 120,
  legalComments: 'external',
  metafile: true,
});
writeLicenses(metafile, root, join(dist, 'licenses'));

// The status page inlines these two files. Its script is sent without the comments.
await build({
  absWorkingDir: root,
  entryPoints: ['src/page/live.js', 'src/page/style.css'],
  loader: { '.css': 'copy' },
  outdir: join(dist, 'chunks'),
});

// The sidecar serves this file, because generating the schema at run time would cost memory.
const schema = execFileSync(process.execPath, [join(dist, 'main.js'), 'schema', 'report']);
writeFileSync(join(dist, 'report.schema.json'), schema);
