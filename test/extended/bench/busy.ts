import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../src/common/model/report.ts';
import { startProgram } from '../../support/programs.ts';
import { createFabric, type Fabric } from '../lab/harness/fabric.ts';
import { type BusyPod, buildSidecarCommand, startBusyPods } from './busy-pods.ts';
import { measureCpuRates } from './cost.ts';
import {
  buildBareCommand,
  fetchFromPods,
  inNamespace,
  removeGroup,
  startRequests,
} from './groups.ts';
import type { InstalledPlan } from './installed.ts';
import { statusMiB } from './memory.ts';
import { formatMeasurement, markdown } from './table.ts';

interface BusyPlan extends Omit<InstalledPlan, 'members'> {
  /** The numbers of idle clients. The first is 0, because the other rows are compared with it. */
  readonly clientCounts: readonly number[];
}

const KINDS = ['separate', 'shared', 'proxied'] as const;
/** A readiness probe needs this policy or the names of the pods, which the stand-ins lack. */
const PARALLEL_START = '--pod-management-policy=Parallel';
const SESSION_WARM_UP_MS = 20_000;
const MAX_DETECTION_MS = 30_000;
const DETECTION_POLL_MS = 250;

/**
 * Measures one sidecar for each kind of port and each number of clients, all at once and beside a bare
 * HTTP server. Each gets a `/readyz` request every second and a scrape every 15 s. The clients are idle
 * at first. Then short sessions are added, and at last all peers are killed. Returns a Markdown table.
 */
export async function benchBusyServers(plan: BusyPlan): Promise<string> {
  const { node, builds, clientCounts, durationMs } = plan;
  const cases = [...builds].flatMap(([label, program]) =>
    KINDS.flatMap((kind) =>
      clientCounts.map((clientCount) => ({ label, program, kind, clientCount })),
    ),
  );
  const fabric = await createFabric('busy', cases.length + 1, { hasOwnHashTables: true });
  try {
    const pods = fabric.pods.flatMap((pod) => {
      const settings = cases[pod.index];
      return settings === undefined ? [] : { ...pod, ...settings };
    });
    const peers = await startBusyPods(fabric, pods);
    const bare = startProgram(
      inNamespace(fabric.pods.at(-1)?.namespace ?? '')(buildBareCommand(node)),
    );
    const sidecars = [];
    for (const pod of pods) {
      const { pid, nextLine } = startProgram(
        inNamespace(pod.namespace)([...buildSidecarCommand(node, pod.program), PARALLEL_START]),
      );
      await nextLine();
      sidecars.push({ ...pod, pid });
    }
    startRequests(fabric, '/readyz', 1_000);
    startRequests(fabric, '/metrics', 15_000);
    const pids = [bare, ...sidecars].map(({ pid }) => pid);

    await sleep(plan.warmUpMs);
    const getIdleRate = await measureCpuRates(pids, durationMs);
    const idleVerdicts = await Promise.all(pods.map((pod) => readVerdict(fabric, pod)));
    peers.tell('sessions');
    await sleep(SESSION_WARM_UP_MS);
    const getSessionRate = await measureCpuRates(pids, durationMs);
    const sessionVerdicts = await Promise.all(pods.map((pod) => readVerdict(fabric, pod)));
    const load = loadavg()[1] ?? Number.NaN;
    await peers.stop();
    const detections = await Promise.all(pods.map((pod) => awaitDetection(fabric, pod)));

    const formatCost = (pid: number, referencePid: number): string[] => [
      ...[getIdleRate, getSessionRate].flatMap((getRate) => [
        formatMeasurement(getRate(pid)),
        (getRate(pid) / getIdleRate(referencePid)).toFixed(2),
      ]),
      statusMiB(pid, 'VmHWM').toFixed(0),
    ];
    const rows = sidecars.map(({ label, kind, clientCount, pid, index }) => [
      builds.size > 1 ? `${kind}, ${label}` : kind,
      clientCount.toLocaleString('en'),
      [...new Set([idleVerdicts[index], sessionVerdicts[index]])].join(', then '),
      ...formatCost(pid, pids[1 + index - (index % clientCounts.length)] ?? 0),
      detections[index] ?? '',
    ]);
    const table = markdown(
      [
        'port',
        'idle clients',
        'verdict',
        'CPU ms/s',
        '/ no clients',
        'with short sessions',
        '/ no clients',
        'peak MiB',
        'without peers',
      ],
      [...rows, ['bare HTTP server', '', '', ...formatCost(bare.pid, bare.pid), '']],
    );
    return `${table}\n\nThe load average was ${load.toFixed(1)}.`;
  } finally {
    removeGroup({ fabric });
  }
}

async function readVerdict(fabric: Fabric, pod: BusyPod): Promise<string> {
  const report: Report = JSON.parse(
    await fetchFromPods({ ...fabric, pods: [pod] }, '/api/v1/report'),
  );
  return report.verdict;
}

/** Returns the first verdict that is not `healthy`, and the time that it took. */
async function awaitDetection(fabric: Fabric, pod: BusyPod): Promise<string> {
  const startMs = performance.now();
  for (;;) {
    const verdict = await readVerdict(fabric, pod);
    const elapsedMs = performance.now() - startMs;
    if (verdict !== 'healthy' || elapsedMs > MAX_DETECTION_MS)
      return `${verdict} after ${(elapsedMs / 1_000).toFixed(1)} s`;
    await sleep(DETECTION_POLL_MS);
  }
}
