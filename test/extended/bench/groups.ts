/** Runs sidecars beside real ZooKeeper servers, with the requests that they get in a cluster. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../support/eventually.ts';
import { IMAGE_FLAGS, readStartFlags } from '../../support/image-flags.ts';
import { copyImageFiles } from '../../support/image-layout.ts';
import { buildTestProgramCommand, run, startProgram } from '../../support/programs.ts';
import { buildHostnamePrefix } from '../lab/harness/agent.ts';
import type { Fabric, Pod } from '../lab/harness/fabric.ts';
import { getPodDnsName, HEADLESS_SERVICE, startResolver } from '../lab/harness/resolver.ts';
import { deleteNamespace, getWorkspace } from '../lab/harness/workspace.ts';
import {
  DEFAULT_SERVER_OPTIONS,
  prepareServer,
  startServer,
} from '../lab/systems/zookeeper/zookeeper.ts';
import { PORT } from './pod.ts';
import type { Setup } from './setups.ts';

/** The processes of one program, one in each pod of a network. */
export interface Group {
  readonly label: string;
  readonly fabric: Fabric;
  readonly pids: readonly number[];
  /** The path that must return 200 for the measurement to be valid. */
  readonly checkPath: string;
  readonly port: number;
}

/** Thirty members that start at once overload a small machine until their quorum times out. */
const START_INTERVAL_MS = 1_500;
/** Two short client connections a second for each server. */
export const CLIENT_INTERVAL_MS = 500;

/** Starts servers that find each other through DNS, as the pods of a headless Service do. */
export async function startZooKeeper(fabric: Fabric): Promise<void> {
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

/** Returns a folder that has the checkout's build as its image lays it out. */
function stageImageFiles(checkout: string): string {
  const app = join(getWorkspace().directory, 'builds', resolve(checkout), 'app');
  if (!existsSync(app)) copyImageFiles(checkout, app);
  return app;
}

/** Returns the command that starts a build with the files and the Node.js flags of its own image. */
export function buildImageCommand(node: string, program: string): string[] {
  const checkout = dirname(dirname(program));
  return [
    node,
    ...readStartFlags(join(checkout, 'package.json')),
    join(stageImageFiles(checkout), 'dist/main.js'),
  ];
}

/** Returns the command of an HTTP server that does nothing else. */
export function buildBareCommand(node: string): string[] {
  const source = `require('http').createServer((_, response) => response.end('ok')).listen(${PORT})`;
  return [node, ...IMAGE_FLAGS, '--input-type=commonjs', '-e', source];
}

/** Returns the command of a container that has nothing but the set-up's environment and its pod's host name. */
export function buildSetupCommand(
  node: string,
  program: string,
  { environment }: Setup,
  fabric: Fabric,
  pod: Pod,
): string[] {
  const variables = Object.entries(environment).map(
    ([name, value]) => `${name}=${name === 'QUORUM_PROBE_REPLICAS' ? fabric.pods.length : value}`,
  );
  return [...buildHostnamePrefix(pod), 'env', ...variables, ...buildImageCommand(node, program)];
}

/** Each build runs with the gate settings of its own checkout. */
export function buildProbeCommand(
  node: string,
  program: string,
  fabric: Fabric,
  pod: Pod,
): string[] {
  const checkout = dirname(dirname(program));
  const gate = readFileSync(join(checkout, 'deploy/components/gate/gate.yaml'), 'utf8');
  return [
    ...buildImageCommand(node, program),
    `--service=${HEADLESS_SERVICE}`,
    `--replicas=${fabric.pods.length}`,
    `--pod-name=${pod.name}`,
    `--pod-ip=${pod.address}`,
    '--bootstrap=false',
    `--ask=${/QUORUM_PROBE_ASK\s+value: "?([a-z,]+)/.exec(gate)?.[1]}`,
  ];
}

/** Starts the command in each pod, waits until all are ready, and scrapes them every 15 s. */
export async function startGroup(
  label: string,
  fabric: Fabric,
  checkPath: string,
  getCommand: (pod: Pod) => string[],
  port = PORT,
): Promise<Group> {
  const pids: number[] = [];
  for (const pod of fabric.pods) {
    pids.push(startIn(pod.namespace, getCommand(pod)));
    await sleep(START_INTERVAL_MS);
  }
  const group = { label, fabric, pids, checkPath, port };
  await eventually({
    what: `${label} is ready`,
    withinMs: 300_000,
    check: () => assertServing(group),
  });
  startRequests(fabric, '/metrics', 15_000, port);
  return group;
}

export function startRequests(fabric: Fabric, path: string, intervalMs: number, port = PORT): void {
  const urls = listUrls(fabric, path, port);
  startIn(
    fabric.namespace,
    buildTestProgramCommand('extended/bench/prober.ts', `${intervalMs}`, ...urls),
  );
}

/** Each ZooKeeper server gets a new client session every `intervalMs`. */
export function startClients({ namespace, pods }: Fabric, intervalMs: number): void {
  const addresses = pods.map(({ address }) => address);
  startIn(
    namespace,
    buildTestProgramCommand('extended/bench/clients.ts', `${intervalMs}`, ...addresses),
  );
}

export function removeGroup({ fabric }: Pick<Group, 'fabric'>): void {
  // The clients stop first, so that they do not report the servers' shutdown as errors.
  deleteNamespace(fabric.namespace);
  fabric.remove();
}

function startIn(namespace: string, command: readonly string[]): number {
  return startProgram(inNamespace(namespace)(command)).pid;
}

/** Returns a function that wraps a command, so that it runs in the named network namespace. */
export function inNamespace(namespace: string): (command: readonly string[]) => string[] {
  return (command) => ['ip', 'netns', 'exec', namespace, ...command];
}

export function listUrls({ pods }: Fabric, path: string, port = PORT): string[] {
  return pods.map(({ address }) => `http://${address}:${port}${path}`);
}

export async function assertServing({
  fabric,
  checkPath,
  port = PORT,
}: Pick<Group, 'fabric' | 'checkPath'> & { readonly port?: number }): Promise<void> {
  await fetchFromPods(fabric, checkPath, port);
}

/** Returns the joined responses of all pods, and rejects if one of them is an error. */
export function fetchFromPods(fabric: Fabric, path: string, port = PORT): Promise<string> {
  const curl = ['curl', '-fsS', '--fail-early', '--noproxy', '*', '-m', '10'];
  return run('ip', ['netns', 'exec', fabric.namespace, ...curl, ...listUrls(fabric, path, port)]);
}
