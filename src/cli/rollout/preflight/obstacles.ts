/**
 * Finds the obstacles that are known before the first eviction, also in a dry run. `admission-guard.ts`
 * repeats the checks of the new pod before each eviction, and those in `refusals.ts` run before every step.
 */

import {
  formatPolicyCommand,
  formatPolicyRemoval,
} from '../../../common/problems/policy-command.ts';
import { formatRefusalRemedy } from '../../../common/problems/refusal-remedies.ts';
import { isAccepted } from '../../../common/problems/rollout-risks.ts';
import type { HandoverObstacle } from '../../../systems/shared/failover.ts';
import { explainObstacle, findBlockingObstacle } from '../handover/obstacles.ts';
import type { Refusal } from '../refusals.ts';
import { isLeftOut, listPodsToReplace, type RolloutPodSelection } from '../selection.ts';
import type { RolloutState } from '../state.ts';
import { getNextPodSpec, type PreflightFacts } from './collect.ts';
import { findSeparateDataServers } from './handovers.ts';
import { getAdmittedPod } from './next-pod.ts';
import { listQuotaShortfalls, type QuotaShortfall } from './quota.ts';

export interface Preflight {
  /** The name of the StatefulSet. */
  readonly name: string;
  readonly state: RolloutState;
  readonly selection: RolloutPodSelection;
  readonly facts: PreflightFacts;
  readonly handoverObstacles: readonly HandoverObstacle[];
}

const CHECKS: readonly ((preflight: Preflight) => Refusal | null)[] = [
  checkLayout,
  findRejection,
  checkHandovers,
];

/** Returns the first obstacle whose risk the user has not accepted. */
export function findObstacle(preflight: Preflight): Refusal | null {
  const obstacles = CHECKS.flatMap((check) => check(preflight) ?? []);
  return obstacles.find(({ risk }) => !isAccepted(preflight.selection, risk)) ?? null;
}

/** A missing permission is a usage error instead of a refusal, as it is if the request itself is denied. */
export function describeMissingPermission(
  { name, state, facts }: Preflight,
  startsRestart: boolean,
): string | null {
  if (startsRestart && state.isOnDelete && facts.isPatchDenied)
    return `cannot patch statefulset/${name}; --restart needs the RBAC permission to patch statefulsets`;
  return facts.isEvictionDenied
    ? `cannot evict the pods of statefulset/${name}; request the RBAC permission to create pods/eviction`
    : null;
}

function checkLayout({ state, facts }: Preflight): Refusal | null {
  return findSeparateDataServers(state, facts.pods);
}

function checkHandovers({ handoverObstacles, selection }: Preflight): Refusal | null {
  const obstacle = findBlockingObstacle(handoverObstacles, selection.failover);
  return obstacle === undefined ? null : explainObstacle(obstacle);
}

/** Explains why the API server would not admit the replacement of an evicted pod. */
export function findRejection(preflight: Preflight): Refusal | null {
  const { admission } = preflight.facts;
  const refuse = (reason: string, remedy: string): Refusal => ({
    risk: 'pod-rejected',
    text: `An evicted pod could not return, because ${reason}. ${remedy}`,
  });
  if (admission.kind === 'rejected')
    return refuse(
      `the API server rejects a dry run of its replacement (${admission.reason})`,
      admission.isTemporary
        ? 'Restore the webhook or the controller that the error names. The pod template needs no change.'
        : `${formatRefusalRemedy('pod-rejected')}${describePolicyRemedy(preflight)}`,
    );
  const shortfalls = findQuotaShortfalls(preflight).filter(({ isCertain }) => isCertain);
  if (shortfalls.length === 0) return null;
  return refuse(
    shortfalls.map(({ text }) => text).join(', and '),
    `Raise the quota or lower the resources of the pods.${describePolicyRemedy(preflight)}`,
  );
}

export function findQuotaShortfalls({ state, selection, facts }: Preflight): QuotaShortfall[] {
  const { admission, quotas, pods } = facts;
  const next = getNextPodSpec(facts);
  if (next === null) return [];
  const returning = state.pods.filter(
    (pod) => pod.lifecycle !== 'present' && !pod.isSurplus && !isLeftOut(pod, selection),
  );
  const oldPods = [...returning, ...listPodsToReplace(state, selection)].map(
    ({ name }) => pods.find(({ metadata }) => metadata.name === name) ?? null,
  );
  return listQuotaShortfalls(quotas ?? [], {
    next,
    isAdmitted: getAdmittedPod(admission) !== null,
    exceeded: admission.kind === 'over-quota' ? admission : null,
    oldPods,
  });
}

function describePolicyRemedy({ name, state, facts: { policy } }: Preflight): string {
  if (policy === null) return '';
  const options = 'OPTIONS --sidecar-resources requests.cpu=REQUEST,limits.cpu=LIMIT';
  const update = formatPolicyCommand(options, state.namespace, name);
  return ` The admission policy ${policy.name}${policy.isConfirmed ? '' : ', if it exists,'} adds the sidecar to that pod. If the sidecar's resources are the cause, update the policy with your earlier OPTIONS and with values that fit: \`${update}\`. To let pods start without the sidecar, run \`${formatPolicyRemoval(policy.name)}\`.`;
}
