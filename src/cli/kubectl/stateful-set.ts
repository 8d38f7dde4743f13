import * as z from 'zod';
import { formatStatefulSetTarget, quoteShellArgument } from '../../common/util/pure/shell.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { formatFieldManagerFlag } from './field-manager.ts';
import type { PodObject, StatefulSetObject } from './objects.ts';

export function hasParallelPodManagement({ spec }: StatefulSetObject): boolean {
  return spec.podManagementPolicy === 'Parallel';
}

export function usesOnDeleteStrategy({ spec }: StatefulSetObject): boolean {
  return spec.updateStrategy?.type === 'OnDelete';
}

/**
 * Returns true if the StatefulSet controller replaces no pod after a template change, because the
 * strategy is OnDelete or `rollingUpdate.partition` is at least `replicas`. The partition is
 * relative to `ordinals.start`.
 */
export function requiresManualPodReplacement(set: StatefulSetObject): boolean {
  const { updateStrategy, replicas } = set.spec;
  return (
    usesOnDeleteStrategy(set) || (updateStrategy?.rollingUpdate?.partition ?? 0) >= (replicas || 1)
  );
}

/** Names the resource of the operator that manages an object, and that would undo a change to it. */
export function findOperatorResource({
  metadata,
}: Pick<StatefulSetObject, 'metadata'>): string | undefined {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  return owner && sanitizeLine(`${owner.kind} ${owner.name}`);
}

/** A rolling update in which the controller creates every pod from the newest template. */
export const ROLLING_UPDATE = { type: 'RollingUpdate', rollingUpdate: { partition: 0 } };

/**
 * Returns true if a pod that is deleted during an update can return with the old template. The API
 * server adds the `rollingUpdate` block only if `type` is empty. Without that block, the controller
 * uses the old revision for each ordinal below `status.currentReplicas`.
 */
export function mayRecreatePodsFromOldTemplate({ spec }: StatefulSetObject): boolean {
  return spec.updateStrategy?.type === 'RollingUpdate' && !spec.updateStrategy.rollingUpdate;
}

export function formatStrategyPatchCommand(set: StatefulSetObject, updateStrategy: object): string {
  const patch = JSON.stringify({ spec: { updateStrategy } });
  return `kubectl patch ${formatStatefulSetTarget(set.metadata)}${formatFieldManagerFlag(set)} --type=merge -p ${quoteShellArgument(patch)}`;
}

/** The label in which the StatefulSet controller stores a pod's name. */
export const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';

/** The label with the revision of the StatefulSet from which a pod was created. */
export const REVISION_LABEL = 'controller-revision-hash';

const labelsSchema = z.record(z.string(), z.string()).catch({});

/** Returns the labels that the controller gives a pod which it creates from the current template. */
export function buildPodLabels(
  { spec, status }: StatefulSetObject,
  podName: string,
): Record<string, string> {
  return {
    ...labelsSchema.parse(spec.template?.metadata?.['labels']),
    [POD_NAME_LABEL]: podName,
    'apps.kubernetes.io/pod-index': String(readOrdinal(podName)),
    ...(status?.updateRevision && { [REVISION_LABEL]: status.updateRevision }),
  };
}

const claimTemplatesSchema = z
  .array(z.object({ metadata: z.object({ name: z.string() }) }))
  .catch([]);

export function listClaimTemplateNames({ spec }: StatefulSetObject): string[] {
  return claimTemplatesSchema
    .parse(spec['volumeClaimTemplates'])
    .map(({ metadata }) => metadata.name);
}

export function readOrdinal(podName: string): number {
  return Number(podName.split('-').at(-1));
}

/** Returns true if a rolling update that is held or incomplete can give the pod the previous template. */
export function mayReturnWithOldTemplate(set: StatefulSetObject, podName: string): boolean {
  const { spec, status } = set;
  if ((status?.currentRevision ?? status?.updateRevision) === status?.updateRevision) return false;
  const index = readOrdinal(podName) - (spec.ordinals?.start ?? 0);
  return (
    mayRecreatePodsFromOldTemplate(set) ||
    index < (spec.updateStrategy?.rollingUpdate?.partition ?? 0)
  );
}

/** Returns true if the pod was created from another template than the StatefulSet has now. */
export function isPodOutdated({ metadata }: PodObject, { status }: StatefulSetObject): boolean {
  return metadata.labels?.[REVISION_LABEL] !== status?.updateRevision;
}

/** The existing pods of an ensemble, and the names of its members, including those without a pod. */
export interface EnsemblePods {
  readonly pods: readonly PodObject[];
  readonly names: readonly string[];
}

export function listMembersWithoutPod({ pods, names }: EnsemblePods): string[] {
  return names.filter((name) => !pods.some(({ metadata }) => metadata.name === name));
}
