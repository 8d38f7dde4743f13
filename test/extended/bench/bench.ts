/**
 * `npm run bench` measures the sidecar's CPU and memory use in dedicated network namespaces and
 * prints Markdown. It needs root, and it reports the benchmarks that it had to skip.
 */
import { existsSync } from 'node:fs';
import { cpus, release } from 'node:os';
import { parseArgs } from 'node:util';
import { BUILT_PROGRAM } from '../../demo/agent.ts';
import { skipWithout } from '../../support/tools.ts';
import { measureAccuracy } from '../lab/accuracy/benchmark.ts';
import { ACCURACY_FLAGS, ACCURACY_HELP, parseAccuracyOptions } from '../lab/accuracy/options.ts';
import { formatSummary } from '../lab/accuracy/summary.ts';
import { benchBusyServers } from './busy.ts';
import { checkCpuCgroupSupport } from './cpu-cgroup.ts';
import { benchFleet } from './fleet.ts';
import { benchInstalled } from './installed.ts';
import { benchMemory } from './memory.ts';
import { checkMemoryCgroupSupport } from './memory-cgroup.ts';
import { checkNamespaceSupport } from './network.ts';
import { benchSaturatedNode } from './saturated.ts';
import { benchScan } from './scan.ts';
import { benchStart } from './start.ts';
import { benchCpuLimits } from './throttled.ts';

const PARTS = [
  'installed',
  'busy',
  'start',
  'saturated',
  'throttled',
  'scan',
  'memory',
  'fleet',
  'accuracy',
] as const;
const FULL = {
  scan: [
    { sockets: 1_000, rounds: 21 },
    { sockets: 10_000, rounds: 11 },
    { sockets: 100_000, rounds: 9 },
  ],
  // The warm-up is long because V8 keeps compiling and the heap keeps growing for several minutes.
  // The measurement includes the renewal of the peer connections, which happens every five minutes.
  installed: { warmUpMs: 240_000, durationMs: 120_000 },
  clientCounts: [0, 1_000, 10_000, 50_000],
  starts: 15,
  saturated: { warmUpMs: 30_000, runs: 5, durationMs: 80_000 },
  throttledMs: 120_000,
  memory: { scrapes: 6_000, readersSeconds: 60 },
  fleet: [
    { pods: 1_000, intervalSeconds: 15, rounds: 6 },
    { pods: 5_000, intervalSeconds: 60, rounds: 4 },
  ],
};
const QUICK: typeof FULL = {
  scan: FULL.scan.map(({ sockets }) => ({ sockets, rounds: 3 })),
  installed: { warmUpMs: 25_000, durationMs: 30_000 },
  clientCounts: [0, 1_000],
  starts: 3,
  saturated: { warmUpMs: 20_000, runs: 1, durationMs: 40_000 },
  throttledMs: 20_000,
  memory: { scrapes: 600, readersSeconds: 10 },
  fleet: [{ pods: 100, intervalSeconds: 2, rounds: 4 }],
};

const HELP = `npm run bench -- [--only installed,busy,start,saturated,throttled,scan,memory,fleet,accuracy] [--against MAIN] [--quick]
  --only LIST     run only these parts; by default all but accuracy, which takes over an hour
  --against MAIN  another build's dist/main.js, which the parts installed, busy, start, saturated, memory and accuracy also measure
  --members LIST  the ensemble sizes for the part installed (default: 3,9,30)
  --seconds W,M   the warm-up and each of the two measurements of the parts installed and busy (default: 240,120)
  --quick         fewer rounds: shows that it works, its figures are not to be quoted

${ACCURACY_HELP}`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: PARTS.filter((part) => part !== 'accuracy').join(',') },
    ...ACCURACY_FLAGS,
    quick: { type: 'boolean', default: false },
    members: { type: 'string', default: '3,9,30' },
    seconds: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => process.exit(1));

if (values.help) {
  process.stdout.write(`${HELP}\n`);
} else {
  const parts = new Set(values.only.split(','));
  const obstacle = findUnmetRequirement(parts);
  if (obstacle === null) await bench(parts, values.quick ? QUICK : FULL);
  else process.stderr.write(`bench: ${obstacle}\n`);
  process.exitCode = obstacle === null ? 0 : 2;
}

function findUnmetRequirement(parts: ReadonlySet<string>): string | null {
  const unknown = [...parts].filter((part) => !PARTS.some((known) => known === part));
  if (unknown.length > 0) return `no part "${unknown.join(',')}"; there are ${PARTS.join(', ')}`;
  if (values.seconds !== undefined && !/^\d+,[1-9]\d*$/.test(values.seconds))
    return '--seconds needs two whole numbers, such as 240,120';
  try {
    parseAccuracyOptions(values, values.quick);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  if (!existsSync(BUILT_PROGRAM)) return `there is no ${BUILT_PROGRAM}: run "npm run build" first`;
  return (
    checkNamespaceSupport() ??
    (parts.has('memory') ? checkMemoryCgroupSupport() : null) ??
    (parts.has('saturated') || parts.has('throttled') ? checkCpuCgroupSupport() : null)
  );
}

async function bench(parts: ReadonlySet<string>, plan: typeof FULL): Promise<void> {
  const model = cpus()[0]?.model ?? 'unknown';
  printLine(`Node ${process.versions.node}, Linux ${release()}, ${cpus().length} × ${model}`);
  if (parts.has('scan')) printLine(`### A full scan\n\n${await benchScan(plan.scan)}`);
  const node = process.execPath;
  const builds = new Map([['this build', BUILT_PROGRAM]]);
  if (values.against !== undefined) builds.set('the other build', values.against);
  const [warmUpMs = plan.installed.warmUpMs, durationMs = plan.installed.durationMs] =
    values.seconds?.split(',').map((seconds) => Number(seconds) * 1_000) ?? [];
  if (parts.has('installed')) {
    for (const members of values.members.split(',').map(Number)) {
      const table = await benchInstalled({ warmUpMs, durationMs, node, builds, members });
      printLine(`### As installed: ${members} members\n\n${table}`);
    }
  }
  if (parts.has('busy')) {
    const { clientCounts } = plan;
    const table = await benchBusyServers({ warmUpMs, durationMs, node, builds, clientCounts });
    printLine(`### Beside busy servers\n\n${table}`);
  }
  if (parts.has('start')) {
    printLine(`### Start-up\n\n${await benchStart(node, builds, plan.starts)}`);
  }
  if (parts.has('saturated')) {
    const table = await benchSaturatedNode({ ...plan.saturated, node, builds });
    printLine(`### On a saturated node\n\n${table}`);
  }
  if (parts.has('throttled')) {
    const table = await benchCpuLimits(node, BUILT_PROGRAM, plan.throttledMs);
    printLine(`### Under a CPU limit\n\n${table}`);
  }
  if (parts.has('memory')) {
    const memory = await benchMemory(plan.memory, values.against ?? null);
    printLine(`### Memory\n\n${memory}`);
  }
  if (parts.has('accuracy')) {
    const results = await measureAccuracy(parseAccuracyOptions(values, values.quick));
    printLine(`### Accuracy\n\n${formatSummary(results)}`);
  }
  if (parts.has('fleet')) {
    const missing = skipWithout('prometheus');
    printLine(`### A fleet in Prometheus\n\n${missing || (await benchFleet(plan.fleet))}`);
  }
}

function printLine(text: string): void {
  process.stdout.write(`${text}\n\n`);
}
