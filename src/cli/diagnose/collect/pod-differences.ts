/** Compares running pods, whose specs also contain fields that no template has. */

import type { ContainerObject, PodObject } from '../../kubectl/objects.ts';
import { ADMIN_PORT_BY_MESH_CONTAINER } from '../../shared/containers.ts';
import { listSpecDifferences, type PodTemplate } from './spec-differences.ts';

/** The names of the containers and volumes that Kubernetes or a service mesh adds. */
const INJECTED_NAME = /^(?:kube-api-access-|istiod?-|linkerd-)/;

export function isInjected(name: string | null | undefined): boolean {
  return INJECTED_NAME.test(name ?? '') || ADMIN_PORT_BY_MESH_CONTAINER.has(name ?? '');
}

/** Omits the metadata too, because controllers and network plugins write their own values there. */
export function removePerPodFields({ metadata, spec }: PodObject): PodTemplate {
  const cleanContainers = (containers: readonly ContainerObject[]) =>
    containers
      .filter(({ name }) => !isInjected(name))
      .map((container) => ({
        ...container,
        volumeMounts: container.volumeMounts?.filter(({ name }) => !isInjected(name)),
        env: container.env?.map((one) => ({
          ...one,
          value: one.value === metadata.name ? 'POD' : one.value,
        })),
      }));
  return {
    spec: {
      ...spec,
      nodeName: null,
      hostname: null,
      ephemeralContainers: null,
      containers: cleanContainers(spec.containers),
      initContainers: cleanContainers(spec.initContainers ?? []),
      volumes: spec.volumes?.filter(
        ({ name, persistentVolumeClaim }) =>
          !isInjected(name) && !persistentVolumeClaim?.claimName?.endsWith(`-${metadata.name}`),
      ),
    },
  };
}

/**
 * Lists the fields in which a pod differs from all others, while these agree with each other. That
 * excludes the fields that an operator sets for each pod, such as a server ID.
 */
export function listUniqueFields(pod: PodObject, pods: readonly PodObject[]): string[] {
  const [reference, ...others] = pods.filter((one) => one !== pod).map(removePerPodFields);
  if (reference === undefined || others.length === 0) return [];
  const getPath = (line: string) => line.split(': ', 1)[0];
  const varying = new Set(
    others.flatMap((other) => listSpecDifferences(reference, other)).map(getPath),
  );
  return listSpecDifferences(reference, removePerPodFields(pod)).filter(
    (line) => !varying.has(getPath(line)),
  );
}
