/** Describes the pods that must reach each other during a rollout. */
import type { PodObject, StatefulSetObject } from './objects.ts';
import type { PodConnection } from './policy-match.ts';
import { buildPodLabels, isPodOutdated } from './stateful-set.ts';

export type PodPair = Pick<PodConnection, 'from' | 'to'>;

export function listPodPairs(pods: readonly PodObject[]): PodPair[] {
  return pods.flatMap((from) =>
    pods.filter((to) => to.metadata.name !== from.metadata.name).map((to) => ({ from, to })),
  );
}

/**
 * Gives each outdated pod the template's labels and spec, and returns the other pods as they are.
 * A label that the template lacks may be lost, or a controller or a webhook may add it again.
 */
export function predictReplacements(
  pods: readonly PodObject[],
  set: StatefulSetObject | null,
  otherLabels: 'kept' | 'lost',
): PodObject[] {
  const spec = set?.spec.template?.spec;
  return pods.map((pod) => {
    if (!spec || (set.status?.updateRevision && !isPodOutdated(pod, set))) return pod;
    const labels = {
      ...(otherLabels === 'kept' && pod.metadata.labels),
      ...buildPodLabels(set, pod.metadata.name),
    };
    return { ...pod, metadata: { ...pod.metadata, labels }, spec };
  });
}
