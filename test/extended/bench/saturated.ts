import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildTestProgramCommand, run, startProgram } from '../../support/programs.ts';
import { createFabric } from '../lab/harness/fabric.ts';
import { type CpuCgroup, openCpuCgroup } from './cpu-cgroup.ts';
import {
  buildProbeCommand,
  CLIENT_INTERVAL_MS,
  type Group,
  listUrls,
  removeGroup,
  startClients,
  startGroup,
  startZooKeeper,
} from './groups.ts';
import type { ProbeResults } from './kubelet.ts';
import { formatMeasurement, markdown, median } from './table.ts';

export interface SaturatedPlan {
  /** The path of the Node.js executable. */
  readonly node: string;
  /** The `dist/main.js` of each build to measure, by label. */
  readonly builds: ReadonlyMap<string, string>;
  readonly warmUpMs: number;
  readonly runs: number;
  readonly durationMs: number;
}

const MEMBERS = 3;
const NEIGHBOUR = { loops: 4, requestMillicores: 2_000 };

/**
 * Measures whether healthy pods stay ready if another pod uses all idle CPU time of their node. Each
 * sidecar then gets only the share that its CPU request buys. Returns a Markdown table.
 */
export async function benchSaturatedNode(plan: SaturatedPlan): Promise<string> {
  const groups: Group[] = [];
  const cgroups: CpuCgroup[] = [];
  const open = (millicores: number): CpuCgroup => {
    const cgroup = openCpuCgroup(millicores);
    cgroups.push(cgroup);
    return cgroup;
  };
  try {
    for (const [name, program] of plan.builds) {
      const millicores = readCpuRequest(program);
      const fabric = await createFabric(`saturated${groups.length}`, MEMBERS);
      await startZooKeeper(fabric);
      const group = await startGroup(`${name}, ${millicores}m`, fabric, '/readyz', (pod) =>
        buildProbeCommand(plan.node, program, fabric, pod),
      );
      groups.push(group);
      for (const pid of group.pids) open(millicores).add(pid);
      startClients(fabric, CLIENT_INTERVAL_MS);
    }
    await sleep(plan.warmUpMs);
    const neighbour = open(NEIGHBOUR.requestMillicores);
    const runs: ProbeResults[][][] = [];
    while (runs.length < plan.runs)
      runs.push(await probeBesideBusyLoops(groups, neighbour, plan.durationMs));
    return markdown(
      ['', 'runs with an unready pod', 'failed probes', 'under 1 s, %', 'median ms', 'slowest ms'],
      groups.map(({ label }, index) => [label, ...summarize(runs.map((one) => one[index] ?? []))]),
    );
  } finally {
    for (const group of groups) removeGroup(group);
    for (const cgroup of cgroups) await cgroup.close();
  }
}

/** Each build gets the CPU request of its own checkout. */
function readCpuRequest(program: string): number {
  const path = join(dirname(dirname(program)), 'deploy/components/observe/container.yaml');
  const digits = /requests:\s+cpu: "?(\d+)m/.exec(readFileSync(path, 'utf8'))?.[1];
  if (digits === undefined) throw new Error(`${path} has no CPU request`);
  return Number(digits);
}

/** Returns the results of each pod, by group. */
async function probeBesideBusyLoops(
  groups: readonly Group[],
  neighbour: CpuCgroup,
  durationMs: number,
): Promise<ProbeResults[][]> {
  const loops = Array.from({ length: NEIGHBOUR.loops }, () =>
    startProgram(['sh', '-c', 'while :; do :; done']),
  );
  try {
    for (const { pid } of loops) neighbour.add(pid);
    return await Promise.all(
      groups.map(async ({ fabric }) => {
        const urls = listUrls(fabric, '/readyz');
        const kubelet = buildTestProgramCommand(
          'extended/bench/kubelet.ts',
          `${durationMs}`,
          ...urls,
        );
        return JSON.parse(await run('ip', ['netns', 'exec', fabric.namespace, ...kubelet]));
      }),
    );
  } finally {
    await Promise.all(loops.map((loop) => loop.stop()));
  }
}

function summarize(runs: readonly (readonly ProbeResults[])[]): string[] {
  const latenciesMs = runs.flat().flatMap((pod) => pod.latenciesMs);
  const unready = runs.filter((pods) => pods.some(({ timesUnready }) => timesUnready > 0));
  const failures = runs.flat().reduce((sum, pod) => sum + pod.failures, 0);
  const quick = latenciesMs.filter((ms) => ms < 1_000);
  return [
    `${unready.length} of ${runs.length}`,
    `${failures} of ${latenciesMs.length}`,
    ((100 * quick.length) / latenciesMs.length).toFixed(1),
    ...[median(latenciesMs), Math.max(...latenciesMs)].map(formatMeasurement),
  ];
}
