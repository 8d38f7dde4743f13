/** Computes what a pod counts against a ResourceQuota, as Kubernetes' `PodUsageFunc` does. */
import * as z from 'zod';
import type { PodObject } from '../../kubernetes/objects.ts';
import { parseQuantity } from '../../kubernetes/quantity.ts';

/** Returns thousandths of the unit, so that sums of CPU amounts are exact. The API server has validated the text. */
function parseMilliUnits(quantity: string): number {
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

const resourcesSchema = z
  .object({ requests: amountsSchema, limits: amountsSchema })
  .catch({ requests: {}, limits: {} });

/** `resource` is a key of a quota, such as `pods`, `cpu` or `limits.memory`. */
export function computeUsageMilliUnits(spec: PodObject['spec'], resource: string): number {
  if (resource === 'pods' || resource === 'count/pods') return 1000;
  const kind = resource.startsWith('limits.') ? 'limits' : 'requests';
  const name = resource.replace(/^(?:limits|requests)\./, '');
  function readAmount(resources: unknown): number {
    const parsed = resourcesSchema.parse(resources);
    // In a template, a missing request has not been set to the limit yet.
    return parsed[kind][name] ?? parsed.limits[name] ?? 0;
  }
  let running = 0;
  let peak = 0;
  for (const { resources, restartPolicy } of spec.initContainers ?? []) {
    peak = Math.max(peak, running + readAmount(resources));
    if (restartPolicy === 'Always') running += readAmount(resources);
  }
  for (const { resources } of spec.containers) running += readAmount(resources);
  const total = resourcesSchema.parse(spec['resources'])[kind][name] ?? Math.max(running, peak);
  const isUnlimited = kind === 'limits' && total === 0;
  return isUnlimited ? 0 : total + (amountsSchema.parse(spec['overhead'])[name] ?? 0);
}
