import type { PodObject, StatefulSetObject } from '../../kubernetes/objects.ts';
import { CONTAINER_NAME, listLongRunningContainers } from '../../kubernetes/pods.ts';
import { REVISION_LABEL, requiresManualPodReplacement } from '../../kubernetes/stateful-set.ts';
import type { PodFailureDetails } from './collection.ts';

/** Finds a sidecar that a pod has although the template of its StatefulSet lacks it. */
export function findAdmittedSidecar(
  pod: PodObject,
  set: StatefulSetObject | null,
): PodFailureDetails['admittedSidecar'] {
  const spec = set?.spec.template?.spec;
  if (!set || !spec || hasSidecar({ spec }) || !hasSidecar(pod)) return undefined;
  const { currentRevision, updateRevision } = set.status ?? {};
  return {
    statefulSet: set.metadata.name,
    isConfirmed: pod.metadata.labels?.[REVISION_LABEL] === updateRevision,
    isRollingUpdatePending:
      !requiresManualPodReplacement(set) && currentRevision !== updateRevision,
  };
}

function hasSidecar(pod: Pick<PodObject, 'spec'>): boolean {
  return listLongRunningContainers(pod).some(({ name }) => name === CONTAINER_NAME);
}
