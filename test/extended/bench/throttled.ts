import { eventually } from '../../support/eventually.ts';
import { buildTestProgramCommand, run, startProgram } from '../../support/programs.ts';
import { createFabric, type Fabric } from '../lab/harness/fabric.ts';
import { openCpuCgroup } from './cpu-cgroup.ts';
import {
  assertServing,
  buildProbeCommand,
  CLIENT_INTERVAL_MS,
  listUrls,
  removeGroup,
  startClients,
  startRequests,
  startZooKeeper,
} from './groups.ts';
import type { ProbeResults } from './kubelet.ts';
import { formatMeasurement, markdown, median } from './table.ts';

const LIMITS_MILLICORES = [50, 100, 200];
/** With this weight, the limit decides the result, and other work on the machine hardly matters. */
const WEIGHT_MILLICORES = 100_000;

/**
 * Measures the start and the readiness probes of gated sidecars beside real ZooKeeper servers. Each
 * member's sidecar has a different CPU limit. Returns a Markdown table.
 */
export async function benchCpuLimits(
  node: string,
  program: string,
  durationMs: number,
): Promise<string> {
  const fabric = await createFabric('throttled', LIMITS_MILLICORES.length);
  const kubelet = openCpuCgroup(WEIGHT_MILLICORES);
  const cgroups = [kubelet];
  try {
    await startZooKeeper(fabric);
    const startsMs: number[] = [];
    for (const [index, pod] of fabric.pods.entries()) {
      const cgroup = openCpuCgroup(WEIGHT_MILLICORES, LIMITS_MILLICORES[index]);
      cgroups.push(cgroup);
      const command = buildProbeCommand(node, program, fabric, pod);
      const startMs = performance.now();
      startProgram(cgroup.wrap(['ip', 'netns', 'exec', pod.namespace, ...command]));
      await waitForPath({ ...fabric, pods: [pod] }, '/livez');
      startsMs.push(performance.now() - startMs);
    }
    await waitForPath(fabric, '/readyz');
    startClients(fabric, CLIENT_INTERVAL_MS);
    startRequests(fabric, '/metrics', 15_000);
    const probe = buildTestProgramCommand(
      'extended/bench/kubelet.ts',
      `${durationMs}`,
      ...listUrls(fabric, '/readyz'),
    );
    const [shell, ...args] = kubelet.wrap(['ip', 'netns', 'exec', fabric.namespace, ...probe]);
    const results: ProbeResults[] = JSON.parse(await run(shell, args));
    return markdown(
      ['CPU limit', 'start ms', 'median ms', 'slowest ms', 'failed probes'],
      results.map(({ latenciesMs, failures }, index) => [
        `${LIMITS_MILLICORES[index]}m`,
        ...[startsMs[index] ?? Number.NaN, median(latenciesMs), Math.max(...latenciesMs)].map(
          formatMeasurement,
        ),
        `${failures} of ${latenciesMs.length}`,
      ]),
    );
  } finally {
    removeGroup({ fabric });
    for (const cgroup of cgroups) await cgroup.close();
  }
}

async function waitForPath(fabric: Fabric, checkPath: string): Promise<void> {
  await eventually({
    what: `the sidecars answer ${checkPath}`,
    withinMs: 120_000,
    check: () => assertServing({ fabric, checkPath }),
  });
}
