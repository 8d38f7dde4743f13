import { setTimeout as sleep } from 'node:timers/promises';
import { createFabric } from '../lab/harness/fabric.ts';
import { isInstalled } from '../support/tools.ts';
import { measureCpuRates } from './cost.ts';
import {
  assertServing,
  buildBareCommand,
  buildProbeCommand,
  CLIENT_INTERVAL_MS,
  type Group,
  removeGroup,
  startClients,
  startGroup,
  startRequests,
  startZooKeeper,
} from './groups.ts';
import { statusMiB } from './memory.ts';
import { PORT } from './pod.ts';
import { formatMeasurement, markdown, median } from './table.ts';

export interface InstalledPlan {
  /** The path of the Node.js executable. */
  readonly node: string;
  /** The `dist/main.js` of each build to measure, by label. */
  readonly builds: ReadonlyMap<string, string>;
  readonly members: number;
  readonly warmUpMs: number;
  readonly durationMs: number;
}

const CLIENT_WARM_UP_MS = 20_000;
const NODE_EXPORTER = 'prometheus-node-exporter';
/** Debian enables these collectors, which need services that a pod does not have. */
const HOST_COLLECTORS = ['systemd', 'textfile'];

/**
 * Measures gated probes next to real ZooKeeper servers, with `/readyz` requested every second and
 * a scrape every 15 s. A bare HTTP server receives the same requests during the same period, so
 * that the ratio does not depend on the machine. Returns one Markdown table for idle servers, and
 * one for servers with clients.
 */
export async function benchInstalled(plan: InstalledPlan): Promise<string> {
  const groups: Group[] = [];
  try {
    const bare = buildBareCommand(plan.node);
    groups.push(
      await startGroup('bare HTTP server', await createFabric('bare', 3), '/readyz', () => bare),
    );
    if (isInstalled(NODE_EXPORTER)) {
      const command = [
        NODE_EXPORTER,
        `--web.listen-address=:${PORT}`,
        '--log.level=error',
        ...HOST_COLLECTORS.map((name) => `--no-collector.${name}`),
      ];
      groups.push(
        await startGroup(
          'node_exporter, only scraped',
          await createFabric('exporter', 1),
          '/metrics',
          () => command,
        ),
      );
    }
    for (const [label, program] of plan.builds) {
      const fabric = await createFabric(`build${groups.length}-${plan.members}`, plan.members);
      await startZooKeeper(fabric);
      groups.push(
        await startGroup(label, fabric, '/readyz', (pod) =>
          buildProbeCommand(plan.node, program, fabric, pod),
        ),
      );
    }
    for (const { fabric, checkPath } of groups)
      if (checkPath === '/readyz') startRequests(fabric, checkPath, 1_000);
    await sleep(plan.warmUpMs);
    const idle = await measure(groups, plan.durationMs);
    for (const { label, fabric } of groups)
      if (plan.builds.has(label)) startClients(fabric, CLIENT_INTERVAL_MS);
    await sleep(CLIENT_WARM_UP_MS);
    const busy = await measure(groups, plan.durationMs);
    for (const group of groups) await assertServing(group);
    return `Without clients:\n\n${idle}\n\nWith two short client sessions a second:\n\n${busy}`;
  } finally {
    for (const group of groups) removeGroup(group);
  }
}

async function measure(groups: readonly Group[], durationMs: number): Promise<string> {
  const getRate = await measureCpuRates(
    groups.flatMap(({ pids }) => pids),
    durationMs,
  );
  const results = groups.map(({ label, pids }) => ({
    label,
    rates: pids.map(getRate),
    memoriesMiB: pids.map((pid) => statusMiB(pid, 'RssAnon')),
  }));
  const bareRate = median(results[0]?.rates ?? []);
  return markdown(
    [
      '',
      'CPU ms/s, median pod',
      'busiest pod',
      'median / bare server',
      'anonymous MiB, median pod',
      'largest pod',
    ],
    results.map(({ label, rates, memoriesMiB }) => [
      label,
      ...[median(rates), Math.max(...rates), median(rates) / bareRate].map(formatMeasurement),
      median(memoriesMiB).toFixed(1),
      Math.max(...memoriesMiB).toFixed(1),
    ]),
  );
}
