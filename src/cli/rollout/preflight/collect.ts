/** Reads what decides whether evicted pods can return. Every request is optional, and none changes anything. */
import * as z from 'zod';
import { formatPolicyName } from '../../../model/policy-command.ts';
import type { DataCollectionDependencies } from '../../inspection/collect/read-pod.ts';
import { listTerminatingClaims } from '../../kubernetes/claims.ts';
import { DEFAULT_KUBECTL_LIMITS, getObjects, type Kubectl } from '../../kubernetes/kubectl.ts';
import type { PodObject, StatefulSetObject } from '../../kubernetes/objects.ts';
import { isQuorumProbeContainer, listLongRunningContainers } from '../../kubernetes/pods.ts';
import { readPodTraits } from '../pod-traits.ts';
import { type Admission, requestAdmission } from './next-pod.ts';
import { parseQuotas, type Quota } from './quota.ts';

export interface PreflightFacts {
  readonly template: PodObject['spec'] | null;
  readonly pods: readonly PodObject[];
  readonly admission: Admission;
  /** Null if the quotas cannot be read. */
  readonly quotas: readonly Quota[] | null;
  /** The admission policy that adds the sidecar. It is unconfirmed if the policies cannot be read. */
  readonly policy: { readonly name: string; readonly isConfirmed: boolean } | null;
  /** The names of the PersistentVolumeClaims that are being deleted. Null if the claims cannot be read. */
  readonly terminatingClaims: readonly string[] | null;
  readonly isEvictionDenied: boolean;
  readonly isPatchDenied: boolean;
}

/** The API server loads changed admission policies once a second. */
const POLICY_REFRESH_MS = 1_000;
const MAX_POLICY_RETRIES = 3;

const policySchema = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ matchConditions: z.array(z.object({ expression: z.string() })) }),
});

export async function collectPreflightFacts(
  { kubectl, delay }: Pick<DataCollectionDependencies, 'kubectl' | 'delay'>,
  set: StatefulSetObject,
  pods: readonly PodObject[],
  podName: string,
): Promise<PreflightFacts> {
  const [firstAnswer, quotas, policy, terminatingClaims, isEvictionDenied, isPatchDenied] =
    await Promise.all([
      requestAdmission(kubectl, set, podName),
      getObjects(kubectl, ['resourcequotas'], parseQuotas),
      findSidecarPolicy(kubectl, set),
      listTerminatingClaims(kubectl, pods),
      isDenied(kubectl, ['create', `pods/${podName}`, '--subresource=eviction']),
      isDenied(kubectl, ['patch', `statefulsets.apps/${set.metadata.name}`]),
    ]);
  let admission = firstAnswer;
  // A policy that was applied a moment ago can miss the dry run, and still change the real pod.
  for (
    let retry = 0;
    policy?.isConfirmed && lacksSidecar(admission) && retry < MAX_POLICY_RETRIES;
    retry += 1
  ) {
    await delay(POLICY_REFRESH_MS);
    admission = await requestAdmission(kubectl, set, podName);
  }
  return {
    template: set.spec.template?.spec ?? null,
    pods,
    admission,
    quotas: quotas.failure === null ? quotas.objects : null,
    policy,
    terminatingClaims,
    isEvictionDenied,
    isPatchDenied,
  };
}

function lacksSidecar(admission: Admission): boolean {
  return admission.kind === 'admitted' && readPodTraits(admission.pod).sidecar === null;
}

/** kubectl exits with 1 after both a denial and a failed request, so only its output tells them apart. */
async function isDenied(kubectl: Kubectl, request: readonly string[]): Promise<boolean> {
  const { out } = await kubectl.run(['auth', 'can-i', ...request], DEFAULT_KUBECTL_LIMITS);
  return /^no(?:$| - )/.test(out.toString().trim());
}

async function findSidecarPolicy(
  kubectl: Kubectl,
  set: StatefulSetObject,
): Promise<PreflightFacts['policy']> {
  const spec = set.spec.template?.spec;
  if (!spec || listLongRunningContainers({ spec }).some(isQuorumProbeContainer)) return null;
  const { name: owner, namespace = null } = set.metadata;
  const name = formatPolicyName(namespace, owner);
  const { objects, failure } = await getObjects(
    kubectl,
    ['mutatingadmissionpolicies'],
    (policies) => policies.flatMap((policy) => policySchema.safeParse(policy).data ?? []),
  );
  if (failure !== null) return failure.why === 'no-such-kind' ? null : { name, isConfirmed: false };
  // kustomize can add a prefix or a suffix to the name.
  const found = objects.find(
    ({ metadata, spec: { matchConditions } }) =>
      (metadata.name.includes(name) || metadata.name === formatPolicyName(null, owner)) &&
      matchConditions.some(({ expression }) => expression.includes(JSON.stringify(owner))),
  );
  return found === undefined ? null : { name: found.metadata.name, isConfirmed: true };
}
