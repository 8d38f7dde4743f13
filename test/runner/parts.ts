import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A part of the tests, which `npm run test:NAME` runs. */
export interface Part {
  /** What belongs to it: folders of `test/` (with a `/` at the end) and test files. */
  readonly paths: readonly string[];
  /**
   * The programs among which its files are shared out, each a process: that saves the start of one for each file.
   * Without any, each file has a process of its own.
   */
  readonly sharedBy?: readonly string[];
}

/** The part of every test file that no other part holds: what only computes, or is quick. */
export const PURE = 'pure';

/** Each test file belongs to the part that names it most closely. */
export const PARTS: ReadonlyMap<string, Part> = new Map<string, Part>([
  [PURE, { paths: [''], sharedBy: ['runner/pure.ts', 'runner/pure-rest.ts'] }],
  [
    'http',
    {
      paths: [
        'commands/diagnose/collect/query-probe.test.ts',
        'collectors/envoy/admin.test.ts',
        'collectors/peers.test.ts',
        'collectors/zookeeper/srvr.test.ts',
        'http/app.test.ts',
        'http/basic-auth.test.ts',
        'http/connections.test.ts',
        'http/evidence-api.test.ts',
        'http/health.test.ts',
        'http/metrics.test.ts',
        'http/page/router.test.ts',
        'http/server.test.ts',
        'http/stop-allowed.test.ts',
        'http/tls.test.ts',
      ],
      sharedBy: ['runner/http.ts'],
    },
  ],
  [
    'program',
    {
      paths: [
        'commands/diagnose/collect/kubectl.test.ts',
        'commands/scan/scan-program.test.ts',
        'commands/serve/serve-asked.test.ts',
        'commands/serve/serve-memory.test.ts',
        'commands/serve/serve-secured.test.ts',
        'commands/serve/serve-stop.test.ts',
        'commands/serve/serve.test.ts',
        'commands/serve/stopping.test.ts',
        'commands/exit.test.ts',
        'sockets/beside.test.ts',
        'sockets/live.test.ts',
        'sockets/serve-sources.test.ts',
        'main.test.ts',
        'released/stored.test.ts',
      ],
    },
  ],
  ['demo', { paths: ['demo/'] }],
  [
    'hostile',
    {
      paths: ['quorum/growth.test.ts', 'hostile/', 'commands/scan/listings/hostile.test.ts'],
    },
  ],
  ['browser', { paths: ['browser/'] }],
  [
    'deploy',
    {
      paths: [
        'bench/fleet.test.ts',
        'deploy/alertmanager.test.ts',
        'deploy/lift-gate.test.ts',
        'deploy/chart.test.ts',
        'deploy/keep-list-prometheus.test.ts',
        'deploy/keep-list.test.ts',
        'deploy/overlays.test.ts',
        'deploy/promtool-settings.test.ts',
        'deploy/promtool.test.ts',
        'deploy/quick-start.test.ts',
        'deploy/release.test.ts',
        'deploy/schemas.test.ts',
        'deploy/zookeeper-example.test.ts',
        'released/mixtures.test.ts',
        'released/install.test.ts',
        'commands/inject/round-trip.test.ts',
        'commands/inject/tools.test.ts',
      ],
    },
  ],
  ['image', { paths: ['image/'] }],
  // Its own program runs it: test/lab/run.ts.
  ['lab', { paths: ['lab/'] }],
  // And this one's: test/cluster/run.ts.
  ['cluster', { paths: ['cluster/'] }],
]);

/** Files with bounds on how soon a program answers: each runs by itself, after the others. */
export const ALONE: ReadonlySet<string> = new Set([
  'hostile/busy-clients.test.ts',
  'hostile/full-house.test.ts',
  'hostile/memory.test.ts',
  'hostile/pipelined.test.ts',
  'hostile/secured.test.ts',
]);

export const testFolder = fileURLToPath(new URL('..', import.meta.url));

/** All test files by the part that holds them, as paths below `test/`. */
export function groupFilesByPart(
  files: readonly string[] = listTestFiles(),
): ReadonlyMap<string, string[]> {
  const byPart = new Map([...PARTS.keys()].map((name): [string, string[]] => [name, []]));
  for (const file of files) byPart.get(findPart(file))?.push(file);
  return byPart;
}

function listTestFiles(): string[] {
  return readdirSync(testFolder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .sort();
}

function findPart(file: string): string {
  const claims = [...PARTS].flatMap(([name, { paths: holds }]) =>
    holds.filter((path) => containsFile(path, file)).map((path) => ({ name, length: path.length })),
  );
  return claims.reduce((best, claim) => (claim.length > best.length ? claim : best)).name;
}

function containsFile(path: string, file: string): boolean {
  return path === '' || (path.endsWith('/') ? file.startsWith(path) : file === path);
}

/** Absolute path of a file below `test/`. */
export function resolveTestPath(path: string): string {
  return join(testFolder, path);
}
