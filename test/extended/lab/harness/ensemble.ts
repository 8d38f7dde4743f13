import { type AgentRuntime, stageAgent, startAgent } from './agent.ts';
import { assertSourcesAgree, startAgents } from './both-sources.ts';
import { createFabric, type Fabric, type Pod } from './fabric.ts';
import { buildMemberArguments, createMembers, hasMemberList, type Member } from './members.ts';
import type { MeshOptions } from './mesh.ts';
import { type Resolver, startResolver } from './resolver.ts';
import { type StatusWatch, watchServerStatus } from './status-watch.ts';
import type { System } from './system.ts';
import { startWatch, type Watch } from './watch.ts';

/** The members of one system, and the pollers that a test reads their state from. */
export interface Ensemble {
  readonly system: System;
  readonly fabric: Fabric;
  readonly members: readonly Member[];
  /** The DNS of the headless Service. It starts with the names of all pods. */
  readonly resolver: Resolver;
  readonly watch: Watch;
  /** Polls `System.isServing`. The polling starts on first use, because it can be expensive. */
  readonly serverStatus: StatusWatch;
  stop(): Promise<void>;
}

export interface EnsembleOptions {
  readonly mesh?: MeshOptions;
  /** Returns a pod's entry in `--members`, for a test of a configured member list. */
  readonly getHost?: (pod: Pod) => string;
  /** Returns the sidecar's settings. It has none by default, so say why a test needs one. */
  readonly agentArguments?: (pod: Pod, fabric: Fabric) => readonly string[];
  /** By default the lab's own Node. */
  readonly agentRuntime?: (pod: Pod) => AgentRuntime | undefined;
  /** Called after the fabric is created and before any pod starts a process. */
  readonly prepare?: (fabric: Fabric, resolver: Resolver) => Promise<void>;
}

const STATUS_INTERVAL_MS = 500;

/** Starts all servers and sidecars, and waits until they are healthy. */
export async function startEnsemble(
  system: System,
  agentArguments: readonly string[] = [],
): Promise<Ensemble> {
  const ensemble = await createEnsemble(system, { agentArguments: () => agentArguments });
  try {
    await startTogether(ensemble);
    await system.form?.(ensemble.members);
    await waitUntilHealthy(ensemble);
  } catch (error) {
    await ensemble.stop();
    throw error;
  }
  return ensemble;
}

/** Creates the pods and starts their mesh proxies. The caller starts the servers and sidecars. */
export async function createEnsemble(
  system: System,
  options: EnsembleOptions = {},
): Promise<Ensemble> {
  const code = await stageAgent();
  const fabric = await createFabric(system.label, system.size);
  const resolver = await startResolver(fabric);
  await resolver.publish(fabric.pods);
  await options.prepare?.(fabric, resolver);
  const members = await createMembers(system, fabric, {
    mesh: options.mesh,
    startSidecar({ directory, pod }) {
      const args = listSidecarArguments(system, pod, fabric, options);
      return startAgents((added, name) =>
        startAgent(code, directory, pod, [...args, ...added], options.agentRuntime?.(pod), name),
      );
    },
  });
  const watch = startWatch(fabric, system.srvrPort);
  let serverStatus: StatusWatch | undefined;
  return {
    system,
    fabric,
    members,
    resolver,
    watch,
    get serverStatus() {
      serverStatus ??= watchServerStatus(
        members.map(
          (member, index) => () => system.isServing(member, watch.states[index]?.mode ?? undefined),
        ),
        system.pollIntervalMs ?? STATUS_INTERVAL_MS,
      );
      return serverStatus;
    },
    async stop() {
      serverStatus?.stop();
      await watch.stop();
      fabric.remove();
    },
  };
}

/** As in the README's first step, a sidecar gets no setting unless its system or the test needs one. */
function listSidecarArguments(
  system: System,
  pod: Pod,
  fabric: Fabric,
  { agentArguments, getHost }: EnsembleOptions,
): string[] {
  const given = agentArguments?.(pod, fabric) ?? [];
  const args = [...(system.needsProfile ? [`--profile=${system.profile}`] : []), ...given];
  if (hasMemberList(given)) return args;
  // A sidecar must also find its peers while its own server cannot list them.
  const asksPeers = given.some((argument) => /(?:^|[=,])peers\b/.test(argument));
  if (asksPeers || getHost !== undefined || system.observers?.length)
    return [
      ...buildMemberArguments(system, fabric.pods, getHost),
      `--pod-ip=${pod.address}`,
      ...args,
    ];
  return system.needsSize ? [`--replicas=${system.size}`, ...args] : args;
}

/** Starts every server and sidecar of an ensemble, all at once. */
export async function startTogether(ensemble: Ensemble): Promise<void> {
  await Promise.all(
    ensemble.members.flatMap(({ server, agent }) => [server.start(), agent.start()]),
  );
}

const HEALTHY_TIMEOUT_MS = 120_000;

/** Waits until every server is serving and every sidecar reports the system's usual verdict. */
export async function waitUntilHealthy({
  watch,
  serverStatus,
  fabric,
  system,
}: Ensemble): Promise<void> {
  const { verdict = 'healthy' } = system;
  await serverStatus.until(HEALTHY_TIMEOUT_MS, (serving) => serving.every(Boolean));
  await watch.until('every member is ready', HEALTHY_TIMEOUT_MS, (states) =>
    states.every(({ readyz, report }) => readyz === 200 && report?.verdict === verdict),
  );
  await assertSourcesAgree(watch, fabric, `${system.label}, whole`);
}

/** A silence counts only after five heartbeats have arrived on time, but the server's status makes a member ready sooner. */
const REGULAR_HEARTBEATS_MS = 6000;

export function waitForRegularHeartbeats({ watch }: Ensemble, { pod }: Member): Promise<void> {
  return watch.until('the heartbeats are regular', HEALTHY_TIMEOUT_MS, (states) => {
    const since = states[pod.index]?.report?.readiness.since;
    return Date.now() - Date.parse(since ?? '') >= REGULAR_HEARTBEATS_MS;
  });
}
