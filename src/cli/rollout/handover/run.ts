/** Carries out a handover through kubectl, or writes the command with which a person can. */
import { SERVER_REQUEST_LIMITS } from '../../../common/io/bounded.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import type {
  HandoverDependencies,
  HandoverObstacle,
  HandoverOutcome,
  HandoverPods,
  HandoverProcedure,
} from '../../../systems/shared/failover.ts';
import { findDataContainer } from '../../diagnose/collect/pod-details.ts';
import { SERVER_TIMEOUT_MS } from '../../diagnose/collect/query-pod.ts';
import type { DataCollectionDependencies } from '../../diagnose/collect/read-pod.ts';
import type { EnsembleInspectionResult } from '../../diagnose/inspect.ts';
import { DEFAULT_KUBECTL_LIMITS, type PortForward } from '../../kubectl/kubectl.ts';
import type { RolloutSettings } from '../settings.ts';
import type { Handover } from '../step.ts';
import { findHandoverProcedure } from './find-procedure.ts';

/** Writes may be paused while a port-forward is opened again, so this timeout is shorter than the first one. */
const REOPEN_TIMEOUT_MS = 5_000;
const LOOPBACK = '127.0.0.1';

function getProcedure(
  { parsed }: EnsembleInspectionResult,
  { overrides }: RolloutSettings,
): HandoverProcedure {
  const { profile } = parsed.settings;
  const procedure = findHandoverProcedure(profile, Boolean(overrides.serverClient?.tls));
  if (procedure === null) throw new Error(`the profile ${profile.name} has no handover`);
  return procedure;
}

export interface HandoverEnvironment
  extends Pick<DataCollectionDependencies, 'kubectl' | 'clock' | 'delay'> {
  readonly inspection: EnsembleInspectionResult;
  readonly settings: RolloutSettings;
  readonly isInterrupted: () => boolean;
}

export function checkHandovers(
  handovers: readonly Handover[],
  environment: HandoverEnvironment,
): Promise<HandoverObstacle[]> {
  return withProcedure(environment, [], ({ check }, dependencies) =>
    check(handovers.map(listPodNames), dependencies),
  );
}

export function runHandover(
  handover: Handover,
  environment: HandoverEnvironment,
): Promise<HandoverOutcome> {
  const pods = listPodNames(handover);
  return withProcedure(environment, [pods.primary, pods.partner], ({ run }, dependencies) =>
    run(pods, dependencies),
  );
}

function listPodNames({ primary, partner, replicas, voters }: Handover): HandoverPods {
  return {
    primary: primary.name,
    partner: partner.name,
    replicas: replicas.map(({ name }) => name),
    voters: voters.map(({ name }) => name),
  };
}

/** The port-forwards to `essentialPods` must survive the signals that the terminal sends to this command. */
async function withProcedure<Result>(
  { inspection, settings, kubectl, clock, delay, isInterrupted }: HandoverEnvironment,
  essentialPods: readonly string[],
  use: (procedure: HandoverProcedure, dependencies: HandoverDependencies) => Promise<Result>,
): Promise<Result> {
  const procedure = getProcedure(inspection, settings);
  const forwards = new Map<string, PortForward>();
  const detachedPods = new Set(essentialPods);

  async function openForward(pod: string, port: number): Promise<PortForward> {
    const key = `${pod}:${port}`;
    const timeoutMs = forwards.has(key) ? REOPEN_TIMEOUT_MS : DEFAULT_KUBECTL_LIMITS.timeoutMs;
    forwards.get(key)?.close();
    const isDetached = detachedPods.has(pod);
    let forward = await kubectl.forward(pod, port, timeoutMs, undefined, { isDetached });
    // A credential plugin may need the terminal, which a detached process cannot open.
    if (typeof forward === 'string' && isDetached && !forwards.has(key)) {
      forward = await kubectl.forward(pod, port, timeoutMs);
      if (typeof forward !== 'string') detachedPods.delete(pod);
    }
    if (typeof forward === 'string') throw new Error(forward);
    forwards.set(key, forward);
    return forward;
  }

  try {
    return await use(procedure, {
      ports: procedure.ports,
      acceptedRisks: settings.acceptedRisks,
      isInterrupted,
      clock,
      delay,
      openTarget: async (pod, port) => ({
        ...SERVER_REQUEST_LIMITS,
        host: LOOPBACK,
        port: (await openForward(pod, port)).port,
        client: settings.overrides.serverClient,
        timeoutMs: SERVER_TIMEOUT_MS,
      }),
    });
  } finally {
    for (const forward of forwards.values()) forward.close();
  }
}

/** Returns the lines of one `kubectl exec` command. */
export function formatHandoverCommand(
  handover: Handover,
  inspection: EnsembleInspectionResult,
  settings: RolloutSettings,
): string[] {
  const { located, parsed } = inspection;
  const { ports, scriptPod, formatScript } = getProcedure(inspection, settings);
  const [pod, partner] = [handover[scriptPod], handover.partner].map(({ name }) =>
    located.pods.find(({ metadata }) => metadata.name === name),
  );
  const container = pod && findDataContainer(pod, parsed.settings.profile);
  if (pod === undefined || container === undefined) return [];
  const script = formatScript({
    ports,
    acceptedRisks: settings.acceptedRisks,
    image: container.image,
    variableNames: (container.env ?? []).map(({ name }) => name),
    client: settings.overrides.serverClient,
    group: handover.partner.status?.replication?.group,
    partnerHost: (partner !== pod && partner?.status.podIP) || LOOPBACK,
  });
  const flags = new Set([...settings.flags, `--namespace=${located.namespace}`]);
  const body = ['', ...script].join('\n  ');
  const words = [
    'kubectl',
    'exec',
    '-i',
    pod.metadata.name,
    ...flags,
    '-c',
    container.name,
    '--',
    'sh',
    '-ec',
    body,
  ];
  return words.map(quoteShellArgument).join(' ').split('\n');
}
