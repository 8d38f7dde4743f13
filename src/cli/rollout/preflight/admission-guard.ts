/** Repeats the dry run before each eviction, because a rule or a quota can change during a rollout. */

import { isAccepted } from '../../../common/problems/rollout-risks.ts';
import type { RolloutDependencies } from '../engine.ts';
import { offerRisks } from '../risks.ts';
import type { RolloutPod, RolloutState } from '../state.ts';
import { listAdmissionGaps } from './notes.ts';
import { findRejection, type Preflight } from './obstacles.ts';

/** After a slower dry run, the inspection of the members is too old for an eviction. */
export const MAX_DRY_RUN_MS = 5_000;

export type AdmissionCheck =
  /** `gaps` names what could not be checked, unless the plan has said so already. */
  | { readonly kind: 'passed'; readonly gaps: readonly string[] }
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'inspect-again' };

interface AdmissionGuard {
  /** Must be called before each inspection, so that a result serves at most the one after its own. */
  beginInspection(): void;
  check(pod: RolloutPod, state: RolloutState): Promise<AdmissionCheck>;
}

export function createAdmissionGuard(
  plan: Preflight | null,
  { cluster, clock }: Pick<RolloutDependencies, 'cluster' | 'clock'>,
): AdmissionGuard {
  let inspection = 0;
  let slow: { uid: string; inspection: number; result: AdmissionCheck } | undefined;
  return {
    beginInspection() {
      inspection += 1;
    },
    async check(pod, state) {
      if (plan === null || isAccepted(plan.selection, 'pod-rejected'))
        return { kind: 'passed', gaps: [] };
      if (slow?.uid === pod.uid && slow.inspection === inspection - 1) return slow.result;
      const startMs = clock();
      const facts = { ...plan.facts, ...(await cluster.readAdmissionFacts(pod)) };
      const result = judgeAdmission({ ...plan, state, facts }, plan);
      if (result.kind !== 'passed' || clock() - startMs <= MAX_DRY_RUN_MS) return result;
      slow = { uid: pod.uid, inspection, result };
      return { kind: 'inspect-again' };
    },
  };
}

function judgeAdmission(latest: Preflight, plan: Preflight): AdmissionCheck {
  const { admission } = latest.facts;
  const wait = (reason: string): AdmissionCheck => ({
    kind: 'wait',
    reason: `${reason}; to continue anyway, ${offerRisks('pod-rejected')}`,
  });
  const rejection = findRejection(latest);
  if (rejection !== null) return wait(`pod-rejected: ${rejection.text.replace(/\.$/, '')}`);
  // A dry run that has never worked is no reason to wait, because it may never work.
  const hasWorked = plan.facts.admission.kind !== 'unchecked';
  if (admission.kind === 'unchecked' && admission.isTemporary && hasWorked)
    return wait(`the dry run of the next pod has failed (${admission.reason})`);
  const known = listAdmissionGaps(plan);
  return { kind: 'passed', gaps: listAdmissionGaps(latest).filter((gap) => !known.includes(gap)) };
}
