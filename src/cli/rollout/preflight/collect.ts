/** Reads what decides whether evicted pods can return. Every request is optional, and none changes anything. */
import type { DataCollectionDependencies } from '../../diagnose/collect/read-pod.ts';
import { DEFAULT_KUBECTL_LIMITS, getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import type { PodObject, StatefulSetObject } from '../../kubectl/objects.ts';
import { findSidecarPolicy, type SidecarPolicy } from '../../kubectl/sidecar-policy.ts';
import { readPodTraits } from '../admitted-traits.ts';
import { listPoliciesReadingCaller } from './caller.ts';
import {
  type Admission,
  getAdmittedPod,
  isTemporaryFailure,
  requestAdmission,
} from './next-pod.ts';
import { type NodeRoom, readNodeRoom } from './node-room.ts';
import { parseQuotas, type Quota } from './quota.ts';

/** The facts that are read again before each eviction. */
export interface AdmissionFacts {
  readonly template: PodObject['spec'] | null;
  readonly pods: readonly PodObject[];
  readonly admission: Admission;
  /** Null if the quotas cannot be read. */
  readonly quotas: readonly Quota[] | null;
}

export interface PreflightFacts extends AdmissionFacts {
  /** The admission policy that adds the sidecar. */
  readonly policy: SidecarPolicy | null;
  readonly policiesReadingCaller: readonly string[];
  /** The free resources of the nodes on which a pod would grow, by node name. */
  readonly nodeRoom: ReadonlyMap<string, NodeRoom>;
  readonly isEvictionDenied: boolean;
  readonly isPatchDenied: boolean;
}

/** The API server loads changed admission policies once a second. */
const POLICY_REFRESH_MS = 1_000;
const MAX_POLICY_RETRIES = 3;
/** The controller repeats a failed request too, so a short outage of a webhook costs no pod. */
const MAX_RETRY_MS = 30_000;
const RETRY_INTERVAL_MS = 2_000;

export async function collectAdmissionFacts(
  kubectl: Kubectl,
  set: StatefulSetObject,
  pods: readonly PodObject[],
  podName: string,
): Promise<AdmissionFacts> {
  const [admission, quotas] = await Promise.all([
    requestAdmission(kubectl, set, pods, podName),
    getObjects(kubectl, ['resourcequotas'], parseQuotas),
  ]);
  return {
    template: set.spec.template?.spec ?? null,
    pods,
    admission,
    quotas: quotas.failure === null ? quotas.objects : null,
  };
}

export async function collectPreflightFacts(
  { kubectl, clock, delay }: Pick<DataCollectionDependencies, 'kubectl' | 'clock' | 'delay'>,
  set: StatefulSetObject,
  pods: readonly PodObject[],
  podName: string,
): Promise<PreflightFacts> {
  const collect = () => collectAdmissionFacts(kubectl, set, pods, podName);
  const retryEndMs = clock() + MAX_RETRY_MS;
  const [firstAnswer, policy, isEvictionDenied, isPatchDenied] = await Promise.all([
    collect(),
    findSidecarPolicy(kubectl, set),
    isDenied(kubectl, ['create', `pods/${podName}`, '--subresource=eviction']),
    isDenied(kubectl, ['patch', `statefulsets.apps/${set.metadata.name}`]),
  ]);
  let facts = firstAnswer;
  for (let policyRetries = 0; ; facts = await collect()) {
    if (isTemporaryFailure(facts.admission) && clock() < retryEndMs) {
      await delay(RETRY_INTERVAL_MS);
      continue;
    }
    // A policy that was applied a moment ago can miss the dry run, and still change the real pod.
    if (!policy?.isConfirmed || !lacksSidecar(facts) || policyRetries === MAX_POLICY_RETRIES) break;
    policyRetries += 1;
    await delay(POLICY_REFRESH_MS);
  }
  const next = getNextPodSpec(facts);
  const hasPassed = facts.admission.kind === 'admitted' || facts.admission.kind === 'over-quota';
  const [policiesReadingCaller, nodeRoom] = await Promise.all([
    hasPassed ? listPoliciesReadingCaller(kubectl) : [],
    next === null ? new Map<string, NodeRoom>() : readNodeRoom(kubectl, next, pods),
  ]);
  return {
    ...facts,
    policy,
    policiesReadingCaller,
    nodeRoom,
    isEvictionDenied,
    isPatchDenied,
  };
}

/** Returns the spec of the admitted pod, or the template if the dry run has returned no pod. */
export function getNextPodSpec({ admission, template }: AdmissionFacts): PodObject['spec'] | null {
  return getAdmittedPod(admission)?.spec ?? template;
}

function lacksSidecar({ admission }: AdmissionFacts): boolean {
  const pod = getAdmittedPod(admission);
  return pod !== null && readPodTraits(pod).sidecar === null;
}

/** kubectl exits with 1 after both a denial and a failed request, so only its output tells them apart. */
async function isDenied(kubectl: Kubectl, request: readonly string[]): Promise<boolean> {
  const { out } = await kubectl.run(['auth', 'can-i', ...request], DEFAULT_KUBECTL_LIMITS);
  return /^no(?:$| - )/.test(out.toString().trim());
}
