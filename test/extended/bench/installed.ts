import { loadavg } from 'node:os';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isInstalled } from '../../support/tools.ts';
import { createFabric, type Fabric, type Pod } from '../lab/harness/fabric.ts';
import { startInFabric } from '../lab/harness/fabric-program.ts';
import { PORTS } from '../lab/systems/zookeeper/zookeeper.ts';
import { measureCpuRates } from './cost.ts';
import {
  assertServing,
  buildBareCommand,
  buildSetupCommand,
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
import { readSetup, SETUP_MARKERS, type Setup } from './setups.ts';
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

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
const CLIENT_WARM_UP_MS = 20_000;
const NODE_EXPORTER = 'prometheus-node-exporter';
/** Debian enables these collectors, which need services that a pod does not have. */
const HOST_COLLECTORS = ['systemd', 'textfile'];

/**
 * Measures the README's two set-ups next to real ZooKeeper servers, with a scrape every 15 s. A bare HTTP
 * server receives the requests of the readiness probe during the same period, so that the ratio does not
 * depend on the machine. All sidecars share the pods of one ensemble, so that they see the same load. Returns one Markdown table for idle servers, and one for servers with clients.
 */
export async function benchInstalled(plan: InstalledPlan): Promise<string> {
  const groups: Group[] = [];
  let servers: Fabric | undefined;
  try {
    const bare = buildBareCommand(plan.node);
    const bareFabric = await createFabric('bare', 3);
    groups.push(await startGroup('bare HTTP server', bareFabric, '/readyz', () => bare));
    startProbes(bareFabric, readSetup(CHECKOUT, SETUP_MARKERS['with the readiness probe']));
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
    const fabric = await createFabric(`servers-${plan.members}`, plan.members);
    servers = fabric;
    await startZooKeeper(fabric);
    let port = PORT;
    for (const [build, program] of plan.builds) {
      for (const [name, marker] of Object.entries(SETUP_MARKERS)) {
        const setup = readSetup(dirname(dirname(program)), marker);
        const listen = `--listen=${port}`;
        const getCommand = (pod: Pod) => [
          ...buildSetupCommand(plan.node, program, setup, fabric, pod),
          listen,
        ];
        groups.push(await startGroup(`${build}, ${name}`, fabric, '/readyz', getCommand, port));
        startProbes(fabric, setup, port);
        port += 1;
      }
    }
    await sleep(plan.warmUpMs);
    const idle = await measure(groups, plan.durationMs);
    startClients(fabric, CLIENT_INTERVAL_MS);
    const addresses = fabric.pods.map(({ address }) => address);
    startInFabric(
      fabric,
      'extended/lab/harness/writer.ts',
      [`${PORTS.client}`, ...addresses],
      () => {},
    );
    await sleep(CLIENT_WARM_UP_MS);
    const busy = await measure(groups, plan.durationMs);
    for (const group of groups) await assertServing(group);
    return `Without clients:\n\n${idle}\n\nWith two short client sessions and up to 20 writes a second:\n\n${busy}`;
  } finally {
    for (const fabric of new Set([...groups.map((group) => group.fabric), servers ?? []].flat()))
      removeGroup({ fabric });
  }
}

function startProbes(fabric: Fabric, { probes }: Setup, port = PORT): void {
  for (const { path, intervalMs } of probes) startRequests(fabric, path, intervalMs, port);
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
  const table = markdown(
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
  return `${table}\n\nThe load average was ${loadavg()[0]?.toFixed(1)}.`;
}
