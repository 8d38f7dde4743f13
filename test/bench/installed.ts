import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createFabric, type Fabric, type Pod } from '../lab/harness/fabric.ts';
import { getPodDnsName, HEADLESS_SERVICE, startResolver } from '../lab/harness/resolver.ts';
import { deleteNamespace, getWorkspace } from '../lab/harness/workspace.ts';
import {
  DEFAULT_SERVER_OPTIONS,
  prepareServer,
  startServer,
} from '../lab/systems/zookeeper/zookeeper.ts';
import { eventually } from '../support/eventually.ts';
import { IMAGE_FLAGS, readStartFlags } from '../support/image-flags.ts';
import { buildTestProgramCommand, run, startProgram } from '../support/programs.ts';
import { isInstalled } from '../support/tools.ts';
import { readCpuMs } from './cost.ts';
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

/** Pods that run the same program, on a network of their own. */
interface Group {
  readonly label: string;
  readonly fabric: Fabric;
  readonly pids: readonly number[];
  /** The path that must return 200 for the measurement to be valid. */
  readonly checkPath: string;
}

const BARE_SERVER = `require('http').createServer((_, response) => response.end('ok')).listen(${PORT})`;
/** Thirty members that start at once overload a small machine until their quorum times out. */
const START_INTERVAL_MS = 1_500;
const NODE_EXPORTER = 'prometheus-node-exporter';
/** Debian enables these collectors, which need services that a pod does not have. */
const HOST_COLLECTORS = ['systemd', 'textfile'];

/**
 * Measures gated probes next to real ZooKeeper servers, with `/readyz` requested every second and
 * a scrape every 15 s. A bare HTTP server receives the same requests during the same period, so
 * that the ratio does not depend on the machine. Returns a Markdown table.
 */
export async function benchInstalled(plan: InstalledPlan): Promise<string> {
  const groups: Group[] = [];
  try {
    const bare = [plan.node, ...IMAGE_FLAGS, '--input-type=commonjs', '-e', BARE_SERVER];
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
    await sleep(plan.warmUpMs);
    const table = await measure(groups, plan.durationMs);
    for (const group of groups) await assertServing(group);
    return table;
  } finally {
    for (const { fabric } of groups) {
      // The clients stop first, so that they do not report the servers' shutdown as errors.
      deleteNamespace(fabric.namespace);
      fabric.remove();
    }
  }
}

/** Starts servers that find each other through DNS, as the pods of a headless Service do. */
async function startZooKeeper(fabric: Fabric): Promise<void> {
  const resolver = await startResolver(fabric);
  await resolver.publish(fabric.pods);
  const options = { ...DEFAULT_SERVER_OPTIONS, getHost: getPodDnsName };
  for (const pod of fabric.pods) {
    const directory = join(getWorkspace().directory, pod.namespace);
    mkdirSync(directory);
    await prepareServer(directory, pod, fabric, options);
    startServer(directory, pod, options);
    await sleep(START_INTERVAL_MS);
  }
}

/** Each build runs with the Node.js flags and the gate settings of its own checkout. */
function buildProbeCommand(node: string, program: string, fabric: Fabric, pod: Pod): string[] {
  const checkout = dirname(dirname(program));
  const gate = readFileSync(join(checkout, 'deploy/components/gate/gate.yaml'), 'utf8');
  return [
    node,
    ...readStartFlags(join(checkout, 'package.json')),
    program,
    `--service=${HEADLESS_SERVICE}`,
    `--replicas=${fabric.pods.length}`,
    `--pod-name=${pod.name}`,
    `--pod-ip=${pod.address}`,
    '--bootstrap=false',
    `--ask=${/QUORUM_PROBE_ASK\s+value: "?([a-z,]+)/.exec(gate)?.[1]}`,
  ];
}

async function startGroup(
  label: string,
  fabric: Fabric,
  checkPath: string,
  getCommand: (pod: Pod) => string[],
): Promise<Group> {
  const pids: number[] = [];
  for (const pod of fabric.pods) {
    pids.push(startIn(pod.namespace, getCommand(pod)));
    await sleep(START_INTERVAL_MS);
  }
  const group = { label, fabric, pids, checkPath };
  await eventually({
    what: `${label} is ready`,
    withinMs: 300_000,
    check: () => assertServing(group),
  });
  const startRequests = (path: string, intervalMs: number) =>
    startIn(
      fabric.namespace,
      buildTestProgramCommand('bench/prober.ts', `${intervalMs}`, ...listUrls(fabric, path)),
    );
  if (checkPath === '/readyz') startRequests('/readyz', 1_000);
  startRequests('/metrics', 15_000);
  return group;
}

function startIn(namespace: string, command: readonly string[]): number {
  return startProgram(['ip', 'netns', 'exec', namespace, ...command]).pid;
}

function listUrls({ pods }: Fabric, path: string): string[] {
  return pods.map(({ address }) => `http://${address}:${PORT}${path}`);
}

async function assertServing({ fabric, checkPath }: Group): Promise<void> {
  const curl = ['curl', '-fsS', '--fail-early', '--noproxy', '*', '-m', '10'];
  await run('ip', ['netns', 'exec', fabric.namespace, ...curl, ...listUrls(fabric, checkPath)]);
}

async function measure(groups: readonly Group[], durationMs: number): Promise<string> {
  const startMs = new Map(groups.flatMap(({ pids }) => pids.map((pid) => [pid, readCpuMs(pid)])));
  await sleep(durationMs);
  const results = groups.map(({ label, pids }) => ({
    label,
    rates: pids.map((pid) => (readCpuMs(pid) - (startMs.get(pid) ?? 0)) / (durationMs / 1_000)),
    memoryMiB: Math.max(...pids.map((pid) => statusMiB(pid, 'RssAnon'))),
  }));
  const bareRate = median(results[0]?.rates ?? []);
  return markdown(
    [
      '',
      'CPU ms/s, median pod',
      'busiest pod',
      'median / bare server',
      'anonymous MiB, largest pod',
    ],
    results.map(({ label, rates, memoryMiB }) => [
      label,
      ...[median(rates), Math.max(...rates), median(rates) / bareRate, memoryMiB].map(
        formatMeasurement,
      ),
    ]),
  );
}
