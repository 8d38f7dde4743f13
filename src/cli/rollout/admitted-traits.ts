/** Describes what admission can change in a pod without a change of the pod's revision. */
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import type { PodObject } from '../kubectl/objects.ts';
import { isQuorumProbeContainer, listLongRunningContainers } from '../kubectl/pods.ts';

export interface PodTraits {
  /** Null if the pod has no sidecar. `settings` is only for comparisons, and is never printed. */
  readonly sidecar: { readonly image: string; readonly settings: string } | null;
  readonly qosClass: string | null;
}

export function readPodTraits(pod: PodObject): PodTraits {
  const sidecars = listLongRunningContainers(pod).filter(isQuorumProbeContainer);
  const images = new Set(sidecars.map(({ image }) => sanitizeLine(image)));
  // A webhook can add other variables to every container, with values that differ for each pod.
  const settings = JSON.stringify(
    sidecars.map(({ args, env }) => [
      args ?? [],
      (env ?? []).filter(({ name }) => name.startsWith('QUORUM_PROBE_')),
    ]),
  );
  const { qosClass } = pod.status;
  return {
    sidecar: sidecars.length === 0 ? null : { image: joinWithAnd([...images]), settings },
    qosClass: typeof qosClass === 'string' ? sanitizeLine(qosClass) : null,
  };
}

export function hasSameSidecar({ sidecar }: PodTraits, other: PodTraits): boolean {
  return sidecar?.image === other.sidecar?.image && sidecar?.settings === other.sidecar?.settings;
}

export function describeTraits({ sidecar, qosClass }: PodTraits): string {
  const container = sidecar === null ? 'no sidecar' : `the sidecar (${sidecar.image})`;
  return qosClass === null ? container : `${container} and the QoS class ${qosClass}`;
}

/** Says what the pod has instead of the expected traits. Returns null if there is no difference. */
export function describeDifference(pod: PodTraits, expected: PodTraits): string | null {
  if (pod.sidecar?.image !== expected.sidecar?.image || pod.qosClass !== expected.qosClass)
    return describeTraits(pod);
  return hasSameSidecar(pod, expected) ? null : 'a sidecar with other settings';
}
