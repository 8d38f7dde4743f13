/** Reads and adds up the requests and limits of pods. */
import * as z from 'zod';
import type { PodObject } from './objects.ts';
import { listLongRunningContainers } from './pods.ts';
import { parseQuantity } from './quantity.ts';

type PodSpec = PodObject['spec'];
type Side = 'requests' | 'limits';
/** A container, or a pod's spec with pod-level resources. */
type ResourceOwner = Readonly<Record<string, unknown>>;

const quantitiesSchema = z
  .record(z.string(), z.union([z.string(), z.number().transform(String)]).catch('0'))
  .catch({});
const resourcesSchema = z
  .object({ requests: quantitiesSchema, limits: quantitiesSchema })
  .catch({ requests: {}, limits: {} });

export function readResources(owner: ResourceOwner): z.infer<typeof resourcesSchema> {
  return resourcesSchema.parse(owner['resources']);
}

/** Returns thousandths of the unit, so that sums of CPU amounts are exact. An invalid quantity counts as zero. */
export function parseMilliUnits(quantity = '0'): number {
  return Math.round((parseQuantity(quantity) ?? 0) * 1000);
}

export function formatMilliUnits(resource: string, milliUnits: number): string {
  if (/memory|storage|hugepages/.test(resource))
    return `${Math.ceil(milliUnits / 1000 / 2 ** 20)}Mi`;
  return milliUnits % 1000 === 0 ? String(milliUnits / 1000) : `${milliUnits}m`;
}

/** Maps the names of resources to thousandths of their units. */
export const amountsSchema = z
  .record(z.string(), z.coerce.string().transform(parseMilliUnits))
  .catch({});
export type Amounts = Readonly<z.infer<typeof amountsSchema>>;

/** In a template, a missing request has not been set to the limit yet. */
export function sumMilliUnits(
  containers: readonly ResourceOwner[],
  side: Side,
  name: string,
): number {
  return containers
    .map(readResources)
    .reduce((sum, one) => sum + parseMilliUnits(one[side][name] ?? one.limits[name]), 0);
}

/**
 * Computes what a pod counts against a ResourceQuota or a node, as Kubernetes' `PodUsageFunc` does.
 * `resource` is a key of a quota, such as `pods`, `cpu` or `limits.memory`.
 */
export function computeUsageMilliUnits(spec: PodSpec, resource: string): number {
  if (resource === 'pods' || resource === 'count/pods') return 1000;
  const side = resource.startsWith('limits.') ? 'limits' : 'requests';
  const name = resource.replace(/^(?:limits|requests)\./, '');
  // Each init container runs beside the native sidecars that precede it.
  const phases = (spec.initContainers ?? []).map((container, index, all) => [
    ...all.slice(0, index).filter(({ restartPolicy }) => restartPolicy === 'Always'),
    container,
  ]);
  const podLevel = readResources(spec)[side][name];
  const total =
    podLevel === undefined
      ? Math.max(
          ...[...phases, listLongRunningContainers({ spec })].map((containers) =>
            sumMilliUnits(containers, side, name),
          ),
        )
      : parseMilliUnits(podLevel);
  const isUnlimited = side === 'limits' && total === 0;
  return isUnlimited ? 0 : total + (amountsSchema.parse(spec['overhead'])[name] ?? 0);
}

/** The resources that every node has, and that the sidecar can request. */
export const NODE_RESOURCES = ['cpu', 'memory', 'ephemeral-storage'];

/** A pod that has ended keeps its object, but uses no resources. */
export function hasPodEnded({ status }: PodObject): boolean {
  return status.phase === 'Failed' || status.phase === 'Succeeded';
}
