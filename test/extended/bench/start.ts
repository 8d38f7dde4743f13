import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { startProgram } from '../../support/programs.ts';
import { createFabric, type Pod } from '../lab/harness/fabric.ts';
import { buildSidecarCommand, startBusyPods } from './busy-pods.ts';
import { readCpuMs } from './cost.ts';
import { buildBareCommand, fetchFromPods, inNamespace, removeGroup } from './groups.ts';
import { statusMiB } from './memory.ts';
import { markdown, median } from './table.ts';

const REPORT_LISTEN = fileURLToPath(new URL('../load/report-listen.cjs', import.meta.url));
/** This time covers the first scans, the switch to netlink and the first status request. */
const FIRST_WORK_MS = 3_000;

/**
 * Starts each build and a bare HTTP server in turns, beside an idle stand-in for ZooKeeper. Returns a
 * Markdown table of the medians.
 */
export async function benchStart(
  node: string,
  builds: ReadonlyMap<string, string>,
  rounds: number,
): Promise<string> {
  const fabric = await createFabric('start', 1, { hasOwnHashTables: true });
  // The sources are named, because their default differs between releases.
  const contenders = [
    ...[...builds].map(([label, program]) => ({
      label,
      command: [...buildSidecarCommand(node, program), '--ask=server,envoy'],
    })),
    { label: 'bare HTTP server', command: buildBareCommand(node) },
  ].map((contender) => ({ ...contender, samples: [] as (readonly number[])[] }));

  async function measure({ namespace }: Pod, [file = '', ...args]: string[]): Promise<number[]> {
    const command = inNamespace(namespace)([file, `--require=${REPORT_LISTEN}`, ...args]);
    const { pid, nextLine, stop } = startProgram(command);
    const listeningMs = Number(await nextLine());
    await sleep(FIRST_WORK_MS);
    await fetchFromPods(fabric, '/metrics');
    const sample = [
      listeningMs,
      readCpuMs(pid),
      statusMiB(pid, 'RssAnon'),
      statusMiB(pid, 'VmHWM'),
    ];
    await stop();
    return sample;
  }

  try {
    const pods = fabric.pods.map((pod) => ({ ...pod, kind: 'separate', clientCount: 0 }) as const);
    await startBusyPods(fabric, pods);
    for (let round = 0; round < rounds; round += 1)
      for (const pod of pods)
        for (const { command, samples } of contenders) samples.push(await measure(pod, command));
  } finally {
    removeGroup({ fabric });
  }
  const columns = [
    'CPU ms until it listens',
    'until the first scrape, 3 s later',
    'anonymous MiB',
    'peak MiB',
  ];
  const rows = contenders.map(({ label, samples }) => [
    label,
    ...columns.map((_, at) => median(samples.flatMap((sample) => sample[at] ?? [])).toFixed(1)),
  ]);
  return `${markdown(['', ...columns], rows)}\n\nThe load average was ${loadavg()[0]?.toFixed(1)}.`;
}
