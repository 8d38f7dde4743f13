import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { BUILT_PROGRAM } from '../../demo/agent.ts';
import { HEAP_LIMIT_MIB, IMAGE_FLAGS } from '../../support/image-flags.ts';
import { buildTestProgramCommand, startProgram } from '../../support/programs.ts';
import { LIVE_HEAP, liveHeapMiB, WORST_ORIGIN, worstArguments } from '../load/worst-case.ts';
import { readCpuMs } from './cost.ts';
import { type FreshNode, freshNode } from './fresh-node.ts';
import { type MemoryCgroup, openMemoryCgroup } from './memory-cgroup.ts';
import { agentCommand, openPod, PORT, type Pod } from './pod.ts';
import { formatMeasurement, markdown } from './table.ts';

export interface MemoryPlan {
  readonly scrapes: number;
  /** How long the HTTP clients run in the worst-case scenario. */
  readonly readersSeconds: number;
}

/** The container's memory limit in the manifests. */
export const CONTAINER_LIMIT_MIB = Number(
  /limits:\s+memory: (\d+)Mi/.exec(
    readFileSync(
      new URL('../../../deploy/components/observe/container.yaml', import.meta.url),
      'utf8',
    ),
  )?.[1],
);

const SETTLE_MS = 8_000;
const SAMPLE_MS = 250;
const READERS = 64;
const COLLECTIONS = 8;

/**
 * Measures the sidecar's memory in a dedicated cgroup, with the image's flags, on each given
 * Node.js release. The scenarios are an idle pod that is scraped and a worst-case pod with many
 * HTTP clients. `against` is a second build to compare with.
 */
export async function benchMemory(plan: MemoryPlan, against: string | null): Promise<string> {
  const programs = [BUILT_PROGRAM, ...(against === null ? [] : [against])];
  const quiet: string[][] = [];
  const worst: string[][] = [];
  const byProc = ['--socket-source=proc'];
  quiet.push([
    'this build, by /proc alone',
    ...(await contained((...held) => measureIdlePod([BUILT_PROGRAM, byProc], plan, ...held))),
  ]);
  for (const program of programs) {
    const label = program === BUILT_PROGRAM ? 'this build' : program;
    quiet.push([
      label,
      ...(await contained((...held) => measureIdlePod([program, []], plan, ...held))),
    ]);
    worst.push([
      label,
      ...(await contained((...held) => measureWorstCasePod(program, plan, ...held))),
    ]);
  }
  const scrapes = plan.scrapes.toLocaleString('en');
  return [
    `MiB, in a memory cgroup with the container's limit of ${CONTAINER_LIMIT_MIB} MiB, on a Node whose file nobody else has in memory.`,
    `Scraped once, and ${scrapes} times:`,
    markdown(
      ['quiet pod', 'resident', 'working set', 'resident', 'working set', 'CPU ms a scrape'],
      quiet,
    ),
    `Nine members that come and go, 4,000 sockets on the watched ports, \`--ask srvr,envoy,peers\`, a configuration file, ${READERS} readers of all paths and streams; highest figures:`,
    markdown(
      ['busiest pod', 'resident', 'working set', 'live heap', 'limit, times the live heap'],
      worst,
    ),
  ].join('\n\n');
}

async function contained(
  measure: (node: FreshNode, cgroup: MemoryCgroup) => Promise<string[]>,
): Promise<string[]> {
  const fresh = await freshNode(process.execPath);
  const cgroup = openMemoryCgroup(CONTAINER_LIMIT_MIB);
  try {
    return await measure(fresh, cgroup);
  } finally {
    await cgroup.close();
    fresh.remove();
  }
}

async function measureIdlePod(
  [program, options]: readonly [program: string, options: readonly string[]],
  { scrapes }: MemoryPlan,
  node: FreshNode,
  cgroup: MemoryCgroup,
): Promise<string[]> {
  const pod = await openPod(cgroup.inside([...agentCommand(node.path, program), ...options]));
  try {
    await scrape(pod, 1);
    await sleep(SETTLE_MS);
    const idle = formatMemoryUsage(pod, cgroup);
    const cpuBeforeMs = readCpuMs(pod.pid);
    const answered = await scrape(pod, scrapes);
    if (answered < scrapes) return [...idle, `died after ${answered}`, '–', '–'];
    const perScrapeMs = (readCpuMs(pod.pid) - cpuBeforeMs) / scrapes;
    return [...idle, ...formatMemoryUsage(pod, cgroup), formatMeasurement(perScrapeMs)];
  } finally {
    await pod.close();
  }
}

async function measureWorstCasePod(
  program: string,
  { readersSeconds }: MemoryPlan,
  node: FreshNode,
  cgroup: MemoryCgroup,
): Promise<string[]> {
  const command = [node.path, ...IMAGE_FLAGS, `--import=${LIVE_HEAP}`, program];
  const pod = await openPod(
    cgroup.inside([...command, ...worstArguments()]),
    buildTestProgramCommand('extended/load/worst-pod.ts'),
  );
  try {
    await scrape(pod, 1, WORST_ORIGIN);
    const highest = await sampleUnderLoad(pod, readersSeconds, () => ({
      residentMiB: statusMiB(pod.pid, 'VmRSS'),
      workingSetMiB: cgroup.workingSetMiB(),
    }));
    // This needs a second round, because a forced garbage collection would lower the figures above.
    const liveMiB = await measureLiveHeapUnderLoad(pod);
    return [
      Math.max(...highest.map(({ residentMiB }) => residentMiB)).toFixed(0),
      Math.max(...highest.map(({ workingSetMiB }) => workingSetMiB)).toFixed(0),
      liveMiB.toFixed(1),
      (HEAP_LIMIT_MIB / liveMiB).toFixed(2),
    ];
  } catch (error) {
    return ['died', error instanceof Error ? error.message : String(error), '–', '–'];
  } finally {
    await pod.close();
  }
}

async function sampleUnderLoad<Sample>(
  pod: Pod,
  seconds: number,
  sample: () => Sample,
): Promise<Sample[]> {
  const readers = startReaders(pod, seconds);
  const samples: Sample[] = [];
  let reading = true;
  const ended = readers.nextLine().finally(() => {
    reading = false;
  });
  while (reading) {
    samples.push(sample());
    await Promise.race([ended, sleep(SAMPLE_MS)]);
  }
  await ended;
  return samples;
}

/** Returns the peak live heap in MiB while requests are in flight. */
async function measureLiveHeapUnderLoad(pod: Pod): Promise<number> {
  const readers = startReaders(pod, COLLECTIONS * 2);
  const live: number[] = [];
  while (live.length < COLLECTIONS) {
    await sleep(1_000);
    live.push(await measureLiveHeap(pod));
  }
  await readers.nextLine();
  return Math.max(...live);
}

/**
 * Forces a garbage collection and returns the live heap in MiB. The agent must preload `LIVE_HEAP`.
 */
export async function measureLiveHeap(pod: Pod): Promise<number> {
  process.kill(pod.pid, 'SIGUSR2');
  for (;;) {
    const live = liveHeapMiB(await pod.nextLine());
    if (live !== null) return live;
  }
}

function startReaders(pod: Pod, seconds: number) {
  const program = buildTestProgramCommand(
    'extended/load/readers.ts',
    WORST_ORIGIN,
    `${READERS}`,
    `${seconds}`,
  );
  return startProgram(pod.namespace.inside(program));
}

function formatMemoryUsage(pod: Pod, cgroup: MemoryCgroup): string[] {
  return [statusMiB(pod.pid, 'VmRSS'), cgroup.workingSetMiB()].map((mib) => mib.toFixed(0));
}

/** Scrapes the sidecar repeatedly and resolves to the number of responses. */
async function scrape(
  pod: Pod,
  times: number,
  origin = `http://127.0.0.1:${PORT}`,
): Promise<number> {
  const program = buildTestProgramCommand(
    'extended/bench/scraper.ts',
    `${origin}/metrics`,
    `${times}`,
  );
  const scraper = startProgram(pod.namespace.inside(program));
  return Number(await scraper.nextLine());
}

/** Reads a value from proc_pid_status(5) and converts it from kB to MiB. */
export function statusMiB(pid: number, key: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1');
  return Number(new RegExp(`^${key}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) / 1_024;
}
