/** Carries out a handover through kubectl, or writes the command with which a person can. */
import { SERVER_REQUEST_LIMITS } from '../../../collectors/bounded.ts';
import { quoteShellArgument } from '../../../model/shell.ts';
import { SERVER_TIMEOUT_MS } from '../../inspection/collect/query-pod.ts';
import type { DataCollectionDependencies } from '../../inspection/collect/read-pod.ts';
import type { EnsembleInspectionResult } from '../../inspection/inspect.ts';
import { findDataContainer } from '../data-servers.ts';
import type { RolloutSettings } from '../settings.ts';
import type { Handover } from '../step.ts';
import { findHandoverProcedure } from './find-procedure.ts';
import type { HandoverFailure, HandoverProcedure } from './procedure.ts';

/** Writes may be paused while a port-forward is opened, so this timeout is shorter than that of an inspection. */
const PORT_FORWARD_TIMEOUT_MS = 5_000;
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

export async function runHandover(
  handover: Handover,
  inspection: EnsembleInspectionResult,
  settings: RolloutSettings,
  { kubectl, clock, delay }: DataCollectionDependencies,
): Promise<HandoverFailure | null> {
  const { ports, run } = getProcedure(inspection, settings);
  const forwards: { close(): void }[] = [];
  try {
    return await run({
      clock,
      delay,
      async openTarget(side) {
        const forward = await kubectl.forward(
          handover[side].name,
          ports[side],
          PORT_FORWARD_TIMEOUT_MS,
        );
        if (typeof forward === 'string') throw new Error(forward);
        forwards.push(forward);
        return {
          ...SERVER_REQUEST_LIMITS,
          host: LOOPBACK,
          port: forward.port,
          client: settings.overrides.serverClient,
          timeoutMs: SERVER_TIMEOUT_MS,
        };
      },
    });
  } finally {
    for (const forward of forwards) forward.close();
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
    image: container.image,
    variableNames: (container.env ?? []).map(({ name }) => name),
    client: settings.overrides.serverClient,
    group: handover.partner.status?.replication?.group,
    partnerHost: (partner !== pod && partner?.status.podIP) || LOOPBACK,
  });
  const flags = new Set([...settings.flags, `--namespace=${located.namespace}`]);
  const body = script.length === 1 ? script.join() : ['', ...script].join('\n  ');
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
