import * as z from 'zod';
import { matchesSelector } from '../kubectl/label-selector.ts';
import {
  type ContainerObject,
  parseStatefulSetManifests,
  type ServiceObject,
  type StatefulSetManifest,
} from '../kubectl/objects.ts';
import { isQuorumProbeContainer, summarizeContainer } from '../kubectl/pods.ts';
import { POD_NAME_LABEL } from '../kubectl/stateful-set.ts';
import { isContainerRunningSystem } from '../shared/containers.ts';
import { SIDECAR_POD_LABEL } from './sidecar.ts';

/** A StatefulSet manifest whose pod template defines containers, as opposed to a partial patch. */
export type StatefulSet = StatefulSetManifest;

/**
 * Parses a value as a StatefulSet with containers. Returns `null` for any other object, including a
 * patch for a StatefulSet.
 */
export function parseStatefulSet(value: unknown): StatefulSet | null {
  return parseStatefulSetManifests([value])[0] ?? null;
}

const invalidReplicasSchema = z.object({
  apiVersion: z.string().startsWith('apps/'),
  kind: z.literal('StatefulSet'),
  metadata: z.object({ name: z.string() }),
  // An object is accepted because YAML parses an unrendered Helm expression, such as `{{
  // .Values.replicas }}`, as a mapping.
  spec: z.looseObject({ replicas: z.union([z.string(), z.looseObject({})]) }),
});

/** Finds the StatefulSets whose `replicas` is not a number, and explains how to fix each. */
export function findStatefulSetsWithInvalidReplicas(
  objects: readonly unknown[],
): readonly { readonly name: string; readonly why: string }[] {
  return objects.flatMap((value) => {
    const { data } = invalidReplicasSchema.safeParse(value);
    if (data === undefined) return [];
    const { replicas } = data.spec;
    const text = typeof replicas === 'string' ? JSON.stringify(replicas) : 'a template';
    const why = /^"\d+"$/.test(text)
      ? `replicas is the string ${text}, which Kubernetes rejects; write the number without quotation marks`
      : `replicas is ${text} instead of a number; render the manifest first`;
    return [{ name: data.metadata.name, why }];
  });
}

/** Whether two objects are in the same namespace. An object without a namespace matches any. */
export function isSameNamespace(
  { metadata: { namespace: one } }: Pick<StatefulSet, 'metadata'>,
  { metadata: { namespace: other } }: Pick<StatefulSet, 'metadata'>,
): boolean {
  return !one || !other || one === other;
}

/** Finds the Service that the StatefulSet's `serviceName` refers to. */
export function findHeadlessService(
  set: StatefulSet,
  services: readonly ServiceObject[],
): ServiceObject | undefined {
  return services.find(
    (service) => service.metadata.name === set.spec.serviceName && isSameNamespace(service, set),
  );
}

/** Whether the Service governs the StatefulSet or selects at least one of its pods. */
export function isServiceOfSet(service: ServiceObject, set: StatefulSet): boolean {
  if (!isSameNamespace(service, set)) return false;
  if (service.metadata.name === set.spec.serviceName) return true;
  const { selector } = service.spec;
  const pod = selector?.[POD_NAME_LABEL];
  const podLabel = pod?.replace(/-\d+$/, '') === set.metadata.name && { [POD_NAME_LABEL]: pod };
  return matchesSelector(selector, { ...set.spec.template.metadata?.labels, ...podLabel });
}

/** Whether the readiness of the pods depends on a quorum-probe sidecar. */
export function isGated(set: StatefulSet): boolean {
  return listQuorumProbeContainers(set).some(({ readinessProbe }) => Boolean(readinessProbe));
}

/** Returns the label selector of the pods. In old API versions, it defaults to the template's labels. */
export function getPodSelector({ spec }: StatefulSet): object {
  return spec.selector ?? { matchLabels: spec.template.metadata?.labels ?? {} };
}

/** Returns the labels that the pods have after the sidecar is added. */
export function getInjectedPodLabels({ spec }: StatefulSet): Readonly<Record<string, unknown>> {
  return { ...spec.template.metadata?.labels, [SIDECAR_POD_LABEL.key]: SIDECAR_POD_LABEL.value };
}

/** Lists the containers of the pod template, except the quorum-probe sidecar. */
export function listAppContainers({ spec }: StatefulSet): ContainerObject[] {
  return spec.template.spec.containers.filter((one) => !isQuorumProbeContainer(one));
}

/**
 * Lists the quorum-probe containers of the pod template, including native sidecars in
 * `initContainers`.
 */
export function listQuorumProbeContainers({ spec: { template } }: StatefulSet): ContainerObject[] {
  const { containers, initContainers } = template.spec;
  return [...(initContainers ?? []), ...containers].filter(isQuorumProbeContainer);
}

/**
 * Finds the container that runs the clustered service named by `profile`. Returns the first
 * application container if none matches.
 */
export function findServerInTemplate(set: StatefulSet, profile: string): ContainerObject | null {
  const containers = listAppContainers(set);
  const runsSystem = (one: ContainerObject) =>
    isContainerRunningSystem(profile, summarizeContainer(one));
  return containers.find(runsSystem) ?? containers[0] ?? null;
}

export interface NamedObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string | null | undefined;
    readonly annotations?: Readonly<Record<string, unknown>> | null | undefined;
  };
}

/** Formats an object as `Kind namespace/name` for messages. */
export function formatObjectName({ kind, metadata: { name, namespace } }: NamedObject): string {
  return `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
}
