/** Ends a wait for evidence that will never arrive, because a login, a permission or a program is missing. */

import { isAboutData } from '../../common/model/stop-checks.ts';
import { isAccepted, type RolloutRisk } from '../../common/problems/rollout-risks.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { assessStop } from '../../hold/checks/assess-stop.ts';
import type { Refusal } from './refusals.ts';
import { isLeftOut, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';

/** Returns null if the rollout can continue without the evidence that it cannot read. */
export function findAccessRefusal(
  state: RolloutState,
  selection: RolloutPodSelection,
  next: RolloutPod | undefined,
): Refusal | null {
  const awaited = state.pods.filter((pod) => !isLeftOut(pod, selection));
  // A server that is starting or has failed also rejects requests, but its pod is not ready.
  const unread = awaited.filter(
    (pod) =>
      pod.accessProblem !== null &&
      pod.lifecycle === 'present' &&
      pod.isReady &&
      pod.serving !== false,
  );
  const problem = unread[0]?.accessProblem;
  if (!problem) return null;
  const { evidence, fix, cause } = problem;
  const risks = evidence === 'status' ? listRisksOfUnreadStatus(state, unread, next) : [];
  const [risk = null, ...furtherRisks] = [...new Set(risks)].filter(
    (one) => !isAccepted(selection, one),
  );
  if (evidence === 'status' && risk === null) return null;
  const names = joinWithAnd(unread.map(({ name }) => name));
  return {
    risk,
    furtherRisks,
    text: `${fix} The ${evidence} of ${names} cannot be read (${cause}), and the rollout needs that evidence.`,
    // If the same settings work for another pod, the server may only be slow to load its users.
    ...(unread.length < awaited.length && {
      condition: `the ${evidence} of ${names} cannot be read (${cause})`,
    }),
  };
}

function listRisksOfUnreadStatus(
  { facts }: RolloutState,
  unread: readonly RolloutPod[],
  next: RolloutPod | undefined,
): RolloutRisk[] {
  const dataRisks = (next === undefined ? [] : assessStop(facts, next.name))
    .filter((check) => check.kind === 'pending' && isAboutData(check))
    .flatMap(({ risk }) => risk ?? []);
  const isStatusAwaited = unread.some(
    (pod) => pod.confirmation === 'unanswered' || (pod === next && pod.status?.unreadStopRisk),
  );
  return isStatusAwaited ? ['status-unreadable', ...dataRisks] : dataRisks;
}
