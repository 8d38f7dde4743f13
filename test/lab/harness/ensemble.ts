import { type AgentRuntime, stageAgent, startAgent } from './agent.ts';
import { assertSourcesAgree, startAgents } from './both-sources.ts';
import { createFabric, type Fabric, type Pod } from './fabric.ts';
import { buildMemberArguments, createMembers, hasMemberList, type Member } from './members.ts';
import type { MeshOptions } from './mesh.ts';
import { type StatusWatch, watchServerStatus } from './status-watch.ts';
import type { System } from './system.ts';
import { startWatch, type Watch } from './watch.ts';

/** The members of one system, and the pollers that a test reads their state from. */
export interface Ensemble {
  readonly system: System;
  readonly fabric: Fabric;
  readonly members: readonly Member[];
  readonly watch: Watch;
  /** Polls `System.isServing`. The polling starts on first use, because it can be expensive. */
  readonly serverStatus: StatusWatch;
  stop(): Promise<void>;
}

export interface EnsembleOptions {
  readonly mesh?: MeshOptions;
  /** Returns a pod's entry in `--members`. The default is its address. */
  readonly getHost?: (pod: Pod) => string;
  /** Returns extra sidecar arguments. If they list the members, the lab adds only `--profile`. */
  readonly agentArguments?: (pod: Pod, fabric: Fabric) => readonly string[];
  /** By default the lab's own Node. */
  readonly agentRuntime?: (pod: Pod) => AgentRuntime | undefined;
  /** Called after the fabric is created and before any process starts in it. */
  readonly prepare?: (fabric: Fabric) => Promise<void>;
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
  await options.prepare?.(fabric);
  const members = await createMembers(system, fabric, {
    mesh: options.mesh,
    startSidecar({ directory, pod }) {
      const extra = options.agentArguments?.(pod, fabric) ?? [];
      const defaults = hasMemberList(extra)
        ? []
        : [
            ...buildMemberArguments(system, fabric.pods, options.getHost),
            `--pod-ip=${pod.address}`,
          ];
      // A test that names no source checks what the sockets show alone.
      const sources = extra.some((argument) => /^--(?:also-)?ask\b/.test(argument))
        ? []
        : ['--ask=none'];
      const args = [`--profile=${system.profile}`, ...defaults, ...sources, ...extra];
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
