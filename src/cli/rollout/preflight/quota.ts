/**
 * Decides whether a whole rollout fits the ResourceQuotas. A dry run alone cannot, because it adds one
 * pod to the old ones, whereas a rollout frees each old pod's share and lets every pod grow.
 */
import * as z from 'zod';
import type { PodObject } from '../../kubectl/objects.ts';
import {
  type Amounts,
  amountsSchema,
  computeUsageMilliUnits,
  formatMilliUnits,
  hasPodEnded,
} from '../../kubectl/pod-resources.ts';

type PodSpec = PodObject['spec'];

const scopeSchema = z.object({
  scopeName: z.string(),
  operator: z.string(),
  values: z.array(z.string()).catch([]),
});
type Scope = z.infer<typeof scopeSchema>;

export interface Quota {
  readonly name: string;
  readonly scopes: readonly Scope[];
  readonly hard: Amounts;
  readonly used: Amounts;
}

/** A rejection names only one quota, and only the resources of which that quota has too little. */
export interface ExceededQuota {
  readonly quota: Quota;
  readonly requested: Amounts;
}

const quotaSchema = z
  .object({
    metadata: z.object({ name: z.string() }),
    spec: z.object({
      scopes: z.array(z.string()).catch([]),
      scopeSelector: z.object({ matchExpressions: z.array(scopeSchema) }).optional(),
    }),
    status: z.object({ hard: amountsSchema, used: amountsSchema }),
  })
  .transform(
    ({ metadata, spec, status }): Quota => ({
      name: metadata.name,
      scopes: [
        ...spec.scopes.map((scopeName) => ({ scopeName, operator: 'Exists', values: [] })),
        ...(spec.scopeSelector?.matchExpressions ?? []),
      ],
      ...status,
    }),
  );

export function parseQuotas(objects: readonly unknown[]): Quota[] {
  return objects.flatMap((object) => quotaSchema.safeParse(object).data ?? []);
}

export function parseExceededQuota(message: string): ExceededQuota | null {
  const [, name, ...lists] =
    /exceeded quota: (\S+), requested: (\S+), used: (\S+), limited: (\S+)/.exec(message) ?? [];
  const [requested = {}, used = {}, hard = {}] = lists.map((list) =>
    amountsSchema.parse(Object.fromEntries(list.split(',').map((entry) => entry.split('=')))),
  );
  return name === undefined ? null : { quota: { name, scopes: [], hard, used }, requested };
}

interface Replacement {
  /** The admitted pod, or the template if the dry run has returned no pod. */
  readonly next: PodSpec;
  readonly isAdmitted: boolean;
  readonly exceeded: ExceededQuota | null;
  /** The old pods in the order of their replacement. Null stands for a missing pod, which frees nothing. */
  readonly oldPods: readonly (PodObject | null)[];
}

export interface QuotaShortfall {
  readonly text: string;
  /** False if the amount comes from the template, because admission can lower a request. */
  readonly isCertain: boolean;
}

/** Describes each limit that some replacement would exceed, with the value that would suffice. */
export function listQuotaShortfalls(
  quotas: readonly Quota[],
  replacement: Replacement,
): QuotaShortfall[] {
  const { next, isAdmitted, exceeded } = replacement;
  const named =
    exceeded && (quotas.find(({ name }) => name === exceeded.quota.name) ?? exceeded.quota);
  const others = quotas.filter((quota) => quota !== named && isInScope(next, quota));
  return [...(named ? [named] : []), ...others].flatMap((quota) =>
    Object.entries(quota.hard).flatMap(([resource, hard]) => {
      const peak = computePeakMilliUnits(quota, resource, replacement);
      if (peak <= hard) return [];
      return {
        text: `the ResourceQuota ${quota.name} limits ${resource} to ${formatMilliUnits(resource, hard)}, but the rollout needs ${formatMilliUnits(resource, peak)}`,
        // Admission can also change the priority class, which decides whether a scoped quota applies.
        isCertain:
          isAdmitted ||
          (exceeded?.requested[resource] !== undefined &&
            (quota === named || quota.scopes.length === 0)),
      };
    }),
  );
}

function computePeakMilliUnits(
  quota: Quota,
  resource: string,
  { next, exceeded, oldPods }: Replacement,
): number {
  const requested = exceeded?.requested[resource] ?? computeUsageMilliUnits(next, resource);
  // Admission ignores an exceeded limit if the pod needs none of that resource.
  if (requested === 0) return 0;
  let used = quota.used[resource] ?? 0;
  let peak = 0;
  for (const pod of oldPods) {
    used += requested;
    if (pod !== null && isCounted(pod, quota, resource))
      used -= computeUsageMilliUnits(pod.spec, resource);
    peak = Math.max(peak, used);
  }
  return peak;
}

function isCounted(pod: PodObject, quota: Quota, resource: string): boolean {
  return isInScope(pod.spec, quota) && (!hasPodEnded(pod) || resource === 'count/pods');
}

function isInScope(spec: PodSpec, { scopes }: Quota): boolean {
  const isBestEffort = ['cpu', 'memory'].every(
    (resource) => computeUsageMilliUnits(spec, resource) === 0,
  );
  return scopes.every(({ scopeName, operator, values }) => {
    switch (scopeName) {
      case 'BestEffort':
        return isBestEffort;
      case 'NotBestEffort':
        return !isBestEffort;
      case 'PriorityClass': {
        const { priorityClassName: name } = spec;
        const matches = typeof name === 'string' && (values.length === 0 || values.includes(name));
        return matches === (operator === 'In' || operator === 'Exists');
      }
      case 'CrossNamespacePodAffinity':
        return /"(?:namespaces|namespaceSelector)":/.test(JSON.stringify(spec['affinity'] ?? {}));
      default:
        // The pods of a StatefulSet cannot have a deadline, so they are never in the scope Terminating.
        return scopeName === 'NotTerminating';
    }
  });
}
