import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '../../support/eventually.ts';
import { run } from '../../support/programs.ts';
import { stageAgent, startAgent } from './agent.ts';
import { assertSourcesAgree, startAgents } from './both-sources.ts';
import { type Container, createContainer } from './ensemble.ts';
import { createFabric, type Fabric, type Pod } from './fabric.ts';
import { buildNamespaceArguments, type RunningProcess, UIDS } from './processes.ts';
import { type StatusWatch, watchServerStatus } from './status-watch.ts';
import { startWatch, type Watch } from './watch.ts';
import { getWorkspace } from './workspace.ts';

/** Describes how the lab runs a clustered system. */
export interface System {
  /** The name of the probe's profile. */
  readonly profile: string;
  /** Distinguishes the ensembles of one test run. */
  readonly label: string;
  readonly size: number;
  /** Pods without a vote. */
  readonly observers: readonly number[];
  /** Writes one server's files. Like a volume, its directory survives restarts. */
  readonly prepare: (place: Place) => Promise<void>;
  readonly start: (place: Place) => RunningProcess;
  /** Joins the running servers into one cluster. It is called once. */
  readonly form: (places: readonly Place[]) => Promise<void>;
  /** Whether the system's own tool reports the server as part of a working cluster. */
  readonly isServing: (place: Place) => Promise<boolean>;
  readonly pollIntervalMs: number;
  /** The verdict of every probe if no fault is injected. The default is `healthy`. */
  readonly verdict?: 'degraded';
}

/** A member's pod and data directory. */
export interface Place {
  readonly directory: string;
  readonly pod: Pod;
  readonly fabric: Fabric;
}

export interface SystemMember extends Place {
  readonly server: Container;
  readonly agent: Container;
}

export interface SystemEnsemble {
  readonly system: System;
  readonly fabric: Fabric;
  readonly members: readonly SystemMember[];
  readonly watch: Watch;
  readonly serverStatus: StatusWatch;
  stop(): Promise<void>;
}

/**
 * Starts all servers and probes, and waits until they are healthy. `options` are extra probe
 * arguments.
 */
export async function startSystem(
  system: System,
  options: readonly string[] = [],
): Promise<SystemEnsemble> {
  const code = await stageAgent();
  const fabric = await createFabric(system.label, system.size);
  const members = await Promise.all(
    fabric.pods.map((pod) => createMember(system, code, fabric, pod, options)),
  );
  const watch = startWatch(fabric, null);
  await Promise.all(members.flatMap(({ server, agent }) => [server.start(), agent.start()]));
  const serverStatus = watchServerStatus(
    members.map((member) => () => system.isServing(member)),
    system.pollIntervalMs,
  );
  const ensemble: SystemEnsemble = {
    system,
    fabric,
    members,
    watch,
    serverStatus,
    async stop() {
      serverStatus.stop();
      await watch.stop();
      fabric.remove();
    },
  };
  try {
    await system.form(members);
    await waitUntilHealthy(ensemble);
  } catch (error) {
    await ensemble.stop();
    throw error;
  }
  return ensemble;
}

const HEALTHY_TIMEOUT_MS = 120_000;

/** Waits until every server is serving and every probe reports the system's usual verdict. */
export async function waitUntilHealthy({
  watch,
  serverStatus,
  fabric,
  system,
}: SystemEnsemble): Promise<void> {
  const { verdict = 'healthy' } = system;
  await serverStatus.until(HEALTHY_TIMEOUT_MS, (serving) => serving.every(Boolean));
  await watch.until('every member is ready', HEALTHY_TIMEOUT_MS, (states) =>
    states.every(({ readyz, report }) => readyz === 200 && report?.verdict === verdict),
  );
  await assertSourcesAgree(watch, fabric, `${system.label}, whole`);
}

/** Prepares a member without starting it. `getHost` returns a pod's entry in `--members`. */
export async function createMember(
  system: System,
  code: string,
  fabric: Fabric,
  pod: Pod,
  options: readonly string[],
  getHost = ({ address }: Pod) => address,
): Promise<SystemMember> {
  const directory = join(getWorkspace().directory, system.label, pod.name);
  const place = { directory, pod, fabric };
  await mkdir(directory, { recursive: true });
  await system.prepare(place);
  await run('chown', ['-R', `${UIDS.application}:${UIDS.application}`, directory]);
  const agentDirectory = join(getWorkspace().directory, system.label, `${pod.name}-agent`);
  await mkdir(agentDirectory);
  await chown(agentDirectory, UIDS.agent, UIDS.agent);
  const list = (pods: readonly Pod[]): string => pods.map(getHost).join(',');
  const observers = fabric.pods.filter(({ index }) => system.observers.includes(index));
  const args = [
    '--profile',
    system.profile,
    '--members',
    list(fabric.pods),
    '--pod-ip',
    pod.address,
    ...(observers.length > 0 ? ['--observers', list(observers)] : []),
    ...options,
  ];
  return {
    ...place,
    server: createContainer(async () => system.start(place)),
    agent: createContainer(async () =>
      startAgents((added, name) =>
        startAgent(code, agentDirectory, pod, [...args, ...added], undefined, name),
      ),
    ),
  };
}

const TOOL_TIMEOUT_SECONDS = 2;

/** Runs a command in a pod. Returns its output, or null if it fails or times out. */
export async function runInPod(
  { pod }: Pick<Place, 'pod'>,
  command: readonly string[],
  timeoutSeconds = TOOL_TIMEOUT_SECONDS,
): Promise<string | null> {
  const limited = ['timeout', '--signal=KILL', String(timeoutSeconds), ...command];
  return await run('ip', buildNamespaceArguments(pod.namespace, UIDS.tools, limited)).catch(
    () => null,
  );
}

/** A JVM can take minutes to start on a busy machine. */
const SETUP_TIMEOUT_MS = 300_000;

/** Polls until the condition is true. An exception counts as false. */
export async function waitUntil(what: string, condition: () => Promise<boolean>): Promise<void> {
  await eventually({
    what,
    withinMs: SETUP_TIMEOUT_MS,
    check: async () => (await condition()) || null,
  });
}
