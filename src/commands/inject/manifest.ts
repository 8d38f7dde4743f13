import * as z from 'zod';
import {
  type ContainerObject,
  type ServiceObject,
  type StatefulSetManifest,
  selectStatefulSetManifests,
} from '../../kubernetes/objects.ts';
import { runsSystem } from '../../profiles/detect.ts';
import { isProbeContainer, summarizeContainer } from '../diagnose/collect/pods.ts';

/** A StatefulSet that has containers. */
export type StatefulSet = StatefulSetManifest;

/** `null` for anything else, patches of one among it. */
export function parseStatefulSet(value: unknown): StatefulSet | null {
  return selectStatefulSetManifests([value])[0] ?? null;
}

const invalidReplicasSchema = z.object({
  apiVersion: z.string().startsWith('apps/'),
  kind: z.literal('StatefulSet'),
  metadata: z.object({ name: z.string() }),
  // `{{ .Values.replicas }}` is a map to YAML.
  spec: z.looseObject({ replicas: z.union([z.string(), z.looseObject({})]) }),
});

/** The StatefulSets whose `replicas` are no number, with what to do. */
export function findSetsWithInvalidReplicas(
  objects: readonly unknown[],
): readonly { readonly name: string; readonly why: string }[] {
  return objects.flatMap((value) => {
    const { data } = invalidReplicasSchema.safeParse(value);
    if (data === undefined) return [];
    const { replicas } = data.spec;
    const text = typeof replicas === 'string' ? JSON.stringify(replicas) : 'a template';
    const why = /^"\d+"$/.test(text)
      ? `its replicas are the text ${text}, which Kubernetes refuses: write the number without quotation marks`
      : `its replicas are ${text}, and no number: give the manifest with its values filled in`;
    return [{ name: data.metadata.name, why }];
  });
}

/** Whether two objects are in one namespace; what names none goes where the others go. */
export function isSameNamespace(
  { metadata: { namespace: one } }: Pick<StatefulSet, 'metadata'>,
  { metadata: { namespace: other } }: Pick<StatefulSet, 'metadata'>,
): boolean {
  return !one || !other || one === other;
}

/** The pod's containers without the probe's. */
export function listAppContainers({ spec }: StatefulSet): ContainerObject[] {
  return spec.template.spec.containers.filter((one) => !isProbeContainer(one));
}

/** The probe's containers, wherever in the pod they stand. */
export function listProbeContainers({ spec: { template } }: StatefulSet): ContainerObject[] {
  const { containers, initContainers } = template.spec;
  return [...(initContainers ?? []), ...containers].filter(isProbeContainer);
}

/** The container that runs the system of a profile: the first that shows it, else the first of all. */
export function findServerContainer(set: StatefulSet, profile: string): ContainerObject | null {
  const containers = listAppContainers(set);
  const shows = (one: ContainerObject) => runsSystem(profile, summarizeContainer(one));
  return containers.find(shows) ?? containers[0] ?? null;
}

/** With its namespace, where one is written. */
export function formatObjectName({
  kind,
  metadata: { name, namespace },
}: StatefulSet | ServiceObject): string {
  return `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
}
