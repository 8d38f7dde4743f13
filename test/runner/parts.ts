import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A group of test files that `npm run test:NAME` runs. */
export interface Part {
  /** Test files and folders, relative to `test/`. A folder ends with `/`. */
  readonly paths: readonly string[];
  /**
   * The number of processes that each load a share of the files, which saves start-up time. By
   * default, each file runs in its own process.
   */
  readonly sharedBy?: number;
  /** The tests have generous deadlines, so more of their files may run at once. */
  readonly toleratesLoad?: true;
}

/** The default part, for quick tests that no other part lists. */
export const PURE = 'pure';

/** Like `pure`, this part needs only Node.js, but its tests cost too much CPU time for the default parts. */
export const SCENARIOS = 'scenarios';

/** The parts that `npm test` runs by default, in this order. They need only Node.js. */
export const DEFAULT_PARTS: readonly string[] = [PURE, 'http', 'program'];

/** A test file belongs to the part with the longest matching path. */
export const PARTS: ReadonlyMap<string, Part> = new Map<string, Part>([
  [
    PURE,
    {
      paths: [
        '',
        // These files keep the main tests of each CLI command in the default parts.
        'cli/diagnose/diagnose.test.ts',
        'cli/inject/inject.test.ts',
        'cli/scan/scan.test.ts',
        'cli/rollout/execute.test.ts',
      ],
      sharedBy: 2,
      toleratesLoad: true,
    },
  ],
  [
    SCENARIOS,
    {
      paths: [
        // Each of these tests runs a command of the optional CLI on a manifest, a capture, a log or a fake cluster.
        'cli/diagnose/',
        'cli/explain/',
        'cli/inject/',
        'cli/rollout/',
        'cli/scan/',
        'systems/redis-cluster/failover.test.ts',
        'systems/redis-sentinel/failover.test.ts',
        // These files evaluate every scan of a simulated ensemble for minutes, or hundreds of ensembles.
        'agent/loop/mesh/leader-port-test.test.ts',
        'agent/loop/many-clients.test.ts',
        'agent/loop/netlink-polling.test.ts',
        'hold/checks/missing-evidence.test.ts',
        'agent/report/lasting-causes.test.ts',
        'agent/report/outage-causes.test.ts',
        'agent/report/blocked-writes.test.ts',
        'agent/report/dns-outage.test.ts',
        'agent/report/failover.test.ts',
        'hold/held-stops.test.ts',
        'agent/report/member-names.test.ts',
        'agent/report/moved-pods.test.ts',
        'agent/report/peer-causes.test.ts',
        'agent/report/unidentified-peers.test.ts',
        'agent/report/writers.test.ts',
      ],
      sharedBy: 2,
      toleratesLoad: true,
    },
  ],
  [
    'http',
    {
      paths: [
        'cli/diagnose/collect/query-sidecar.test.ts',
        'systems/cassandra/status/adapter.test.ts',
        'agent/evidence/mesh/admin.test.ts',
        'systems/kafka-kraft/status/adapter.test.ts',
        'agent/evidence/peers/peer-client.test.ts',
        'agent/evidence/peers/peer-pool.test.ts',
        'agent/evidence/peers/peers.test.ts',
        'agent/evidence/server/http.test.ts',
        'systems/zookeeper/status/srvr.test.ts',
        'agent/http/app.test.ts',
        'agent/http/basic-auth.test.ts',
        'agent/http/connections.test.ts',
        'agent/http/ensemble-api.test.ts',
        'agent/http/health.test.ts',
        'agent/http/metrics.test.ts',
        'page/router.test.ts',
        'agent/http/server.test.ts',
        'hold/stop-allowed.test.ts',
        'agent/http/tls.test.ts',
      ],
      sharedBy: 1,
      toleratesLoad: true,
    },
  ],
  [
    'program',
    {
      paths: [
        'cli/diagnose/collect/connection-test.test.ts',
        'cli/diagnose/collect/port-forward.test.ts',
        'agent/evidence/peers/no-route.test.ts',
        'cli/scan/scan-program.test.ts',
        'serve/serve-asked.test.ts',
        'serve/serve-memory.test.ts',
        'serve/serve-stop.test.ts',
        'serve/serve.test.ts',
        'serve/stopping.test.ts',
        'cli/exit.test.ts',
        // This file starts many shells, which is slow from a large shared process.
        'cli/help/completion.test.ts',
        'runner/ci.test.ts',
        'runner/file-process.test.ts',
        'agent/sockets/source-parity.test.ts',
        'agent/sockets/live.test.ts',
        'main.test.ts',
      ],
      toleratesLoad: true,
    },
  ],
  // These files start the program dozens of times, or wait for its real timeouts.
  [
    'commands',
    {
      paths: [
        'agent/sockets/serve-sources.test.ts',
        'cli/diagnose/collect/kubectl.test.ts',
        'cli/diagnose/collect/lost-status.test.ts',
        'cli/diagnose/collect/server-status.test.ts',
        'cli/diagnose/diagnose-program.test.ts',
        'cli/inject/inject-program.test.ts',
        'cli/rollout/rollout-program.test.ts',
        'cli/rollout/rollout-refusals.test.ts',
        'extended/qualify/resume.test.ts',
        'released/names.test.ts',
        'serve/serve-secured.test.ts',
      ],
      toleratesLoad: true,
    },
  ],
  ['demo', { paths: ['demo/'], toleratesLoad: true }],
  [
    'hostile',
    {
      paths: [
        'agent/quorum/growth.test.ts',
        'extended/hostile/',
        'cli/scan/listings/hostile.test.ts',
      ],
    },
  ],
  // The simulation replaces `net.connect`, so its files cannot share a process with others.
  [
    'safety',
    {
      paths: [
        'extended/safety/',
        // These files simulate thousands of scans, which is too slow for the default parts.
        'agent/quorum/connections/silence.test.ts',
        'agent/quorum/ensemble/quorum-model.test.ts',
        'agent/quorum/ensemble/report-timing.test.ts',
        'agent/quorum/readiness/bootstrap.test.ts',
        'cli/rollout/redis-cluster.test.ts',
        'cli/rollout/replicated-data.test.ts',
        'cli/rollout/scenarios.test.ts',
        'cli/rollout/sentinel.test.ts',
      ],
    },
  ],
  ['browser', { paths: ['extended/browser/'] }],
  [
    'deploy',
    {
      paths: [
        'extended/bench/alert-recordings.test.ts',
        'extended/bench/fleet.test.ts',
        'extended/bench/pager.test.ts',
        'deploy/alertmanager-guide.test.ts',
        'deploy/alertmanager.test.ts',
        'deploy/lift-gate.test.ts',
        'deploy/chart-labels.test.ts',
        'deploy/chart.test.ts',
        'deploy/dashboard-values.test.ts',
        'deploy/page-causes.test.ts',
        'deploy/paging/',
        'deploy/overlays.test.ts',
        'deploy/promtool-settings.test.ts',
        'deploy/promtool.test.ts',
        'deploy/quick-elections.test.ts',
        'deploy/quick-start.test.ts',
        'deploy/real-prometheus.test.ts',
        'deploy/release.test.ts',
        'deploy/schemas.test.ts',
        'deploy/zookeeper-example.test.ts',
        'extended/life/',
        'released/stored.test.ts',
        'cli/inject/round-trip.test.ts',
        'cli/inject/tools.test.ts',
      ],
    },
  ],
  // These tests download packages while they run, so CI cannot run them without a network.
  ['image', { paths: ['extended/image/', 'released/install.test.ts'] }],
  // test/extended/lab/run.ts runs this part.
  ['lab', { paths: ['extended/lab/'] }],
  // test/extended/cluster/run.ts runs this part.
  ['cluster', { paths: ['extended/cluster/'] }],
]);

/** These files assert response times under load, so they run one at a time after the others. */
export const SERIAL_TEST_FILES: ReadonlySet<string> = new Set([
  'extended/hostile/busy-clients.test.ts',
  'extended/hostile/client-flood.test.ts',
  'extended/hostile/memory.test.ts',
  'extended/hostile/pipelined.test.ts',
  'extended/hostile/secured.test.ts',
]);

/** The default parts start these programs, so test/run.ts bundles them with the tests. */
export const TEST_PROGRAMS: readonly string[] = [
  'cli/exiting-program.ts',
  'demo/demo.ts',
  'demo/member-program.ts',
  'extended/qualify/fake-run.ts',
  'agent/sockets/source-parity-process.ts',
  'agent/sockets/world.ts',
];

export const testFolder = fileURLToPath(new URL('..', import.meta.url));

/** Groups test files by part. The paths are relative to `test/`. */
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

/** Returns true if the file may skip or change a test because a tool is missing. */
export function mayNeedTools(file: string): boolean {
  return /\bskip\b|support\/tools\.ts/.test(readFileSync(resolveTestPath(file), 'utf8'));
}

/** Absolute path of a file below `test/`. */
export function resolveTestPath(path: string): string {
  return join(testFolder, path);
}
