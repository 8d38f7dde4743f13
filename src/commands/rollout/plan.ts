/** Decides which pod to replace next. The decision depends only on the current state of the cluster. */
import type { RolloutPod, RolloutState } from './state.ts';

/** Selects the pods that a rollout replaces. */
export interface RolloutPodSelection {
  /**
   * The pod names from `--only`, to which the rollout is limited. `null` means that any pod may be
   * replaced.
   */
  readonly only: readonly string[] | null;
  /**
   * The pod from `--departing`, which is about to be removed by a scale-down. The rollout does not
   * replace this pod, so it keeps running with the old member configuration.
   */
  readonly departing: string | null;
  /** The UIDs of the pods that are replaced even if they are up to date. */
  readonly restartUids: ReadonlySet<string>;
  /** True if the ensemble had no quorum before the first pod was replaced. */
  readonly isRepair: boolean;
}

export type RolloutStep =
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'refuse'; readonly reason: string }
  | {
      readonly kind: 'evict';
      readonly pod: RolloutPod;
      /**
       * Describes a possibly transient condition on which the eviction depends, such as "db-0 is
       * not in a quorum". The rollout evicts the pod only if the condition persists. `null` means
       * that the pod can be evicted immediately.
       */
      readonly precondition: string | null;
    };

export function isPodSelected(
  { name, isSurplus }: RolloutPod,
  { only, departing }: RolloutPodSelection,
): boolean {
  return !isSurplus && name !== departing && (only === null || only.includes(name));
}

/**
 * Lists the pods that still need to be replaced, in eviction order: members outside the quorum
 * first, then followers, and the leader last.
 */
export function listPodsToReplace(
  { pods }: RolloutState,
  selection: RolloutPodSelection,
): RolloutPod[] {
  return pods
    .filter((pod) => isPodSelected(pod, selection) && pod.lifecycle === 'present')
    .filter(({ isOutdated, uid }) => isOutdated || selection.restartUids.has(uid))
    .sort((a, b) => rankPod(a) - rankPod(b));
}

function rankPod(pod: RolloutPod): number {
  if (isOutsideQuorum(pod)) return pod.isRunning ? 1 : 0;
  if (pod.isLeader) return 5;
  if (pod.state === 'unknown') return 2;
  return pod.isReady ? 4 : 3;
}

function isOutsideQuorum({ state }: RolloutPod): boolean {
  return state === 'out' || state === 'syncing';
}

export function chooseNextStep(state: RolloutState, selection: RolloutPodSelection): RolloutStep {
  if (!state.isObserved)
    return wait('the StatefulSet controller has not observed the latest spec yet');
  const pending = listPodsToReplace(state, selection);
  const refusal = state.splitBrain ?? validateVoterRemoval(state, pending, selection);
  if (refusal !== null) return { kind: 'refuse', reason: refusal };
  const terminating = state.pods.find(({ lifecycle }) => lifecycle === 'terminating');
  if (terminating !== undefined) return wait(`${terminating.name} is terminating`);

  // If the next pod is outside the quorum, the rollout does not wait for the other pods to be
  // healthy, because replacing this pod may be what repairs the ensemble.
  const [next] = pending;
  const isSuspect = (pod: RolloutPod): boolean =>
    pod.lifecycle === 'present' && !pending.includes(pod) && isOutsideQuorum(pod);
  const mayReplaceFailed = selection.isRepair || !state.pods.some(isSuspect);
  if (next !== undefined && isOutsideQuorum(next) && mayReplaceFailed)
    return replaceFailedMember(state, next);

  const unfinished = state.pods
    .filter((pod) => !pending.includes(pod) && pod.name !== selection.departing)
    .flatMap((pod) => describeBlockingPod(pod) ?? []);
  if (unfinished.length > 0) return wait(unfinished.join('; '));
  if (next === undefined) return { kind: 'done' };
  if (!state.areReadyPodsAvailable) return wait('a pod has not been ready for minReadySeconds yet');
  return replaceWorkingMember(state, next, pending);
}

function wait(reason: string): RolloutStep {
  return { kind: 'wait', reason };
}

/**
 * Returns an error message if a rollout that removes a voting member would leave a replaced pod
 * unable to rejoin. That happens if the removed member is the leader, or if it would be restarted
 * with a voter list that excludes it. Returns `null` otherwise.
 */
function validateVoterRemoval(
  { pods }: RolloutState,
  pending: readonly RolloutPod[],
  { departing, only }: RolloutPodSelection,
): string | null {
  if (pending.length > 0 && pods.some(({ name, isLeader }) => name === departing && isLeader)) {
    return `the departing member ${departing} is the leader, and members with the new voter list cannot follow it. Apply the previous manifest, run rollout with --restart --only ${departing}, and then apply the new manifest again`;
  }
  const newVoters = pods.find(({ isOutdated, voters }) => !isOutdated && voters !== null)?.voters;
  const removed = pending.find(
    ({ name, voters }) => voters?.includes(name) === true && newVoters?.includes(name) === false,
  );
  return removed === undefined || only !== null
    ? null
    : `${removed.name} is not a voter in the new configuration. Add --departing ${removed.name} to keep it running until the other members have the new voter list`;
}

/**
 * Explains why a pod that needs no replacement still blocks the rollout, for example because it is
 * not ready or is still syncing. Returns `null` if the pod is healthy.
 */
function describeBlockingPod(pod: RolloutPod): string | null {
  const { name, state, problem } = pod;
  if (pod.isSurplus) return `${name} is being removed by a scale-down`;
  if (pod.lifecycle === 'missing') return `${name} has not been created yet`;
  if (state === 'working' && pod.isReady) return null;
  const descriptions = {
    working: `${name} is not ready`,
    syncing: `${name} is syncing`,
    out: `${name} is not in the quorum`,
    unknown: `the state of ${name} is unknown`,
  };
  return problem === null || state === 'syncing'
    ? descriptions[state]
    : `${descriptions[state]} (${problem})`;
}

function replaceFailedMember({ pods }: RolloutState, pod: RolloutPod): RolloutStep {
  if (pod.quorumWithout === 'kept') return { kind: 'evict', pod, precondition: null };
  // Look for an already replaced pod whose server has not started, so that the rollout can wait for
  // it. Without a quorum, even healthy members appear to have failed, and replacing them with a
  // broken template would prolong the outage.
  const starting = pods.find(
    // With OrderedReady, the controller may not create a missing pod until the eviction candidate
    // (`pod`) is ready. To avoid a deadlock, wait for a missing pod only if the candidate is ready.
    ({ lifecycle, isOutdated, isRunning }) =>
      lifecycle === 'missing' ? pod.isReady : !isOutdated && !isRunning,
  );
  // A ready pod is treated as running even if no server was detected in it, because the server may
  // listen on ports that quorum-probe does not know.
  if ((pod.isRunning || pod.isReady) && starting !== undefined && starting !== pod)
    return wait(`there is no quorum, and the server in ${starting.name} is not running`);
  return { kind: 'evict', pod, precondition: `${pod.name} is not in a quorum` };
}

function replaceWorkingMember(
  state: RolloutState,
  next: RolloutPod,
  pending: readonly RolloutPod[],
): RolloutStep {
  // An OrderedReady StatefulSet would not recreate the pod while one with a lower ordinal is unready.
  const lowerPods = state.isOrdered ? state.pods.slice(0, state.pods.indexOf(next)) : [];
  const blocker = lowerPods.find(({ isReady }) => !isReady);
  const pod = blocker ?? next;
  let precondition: string | null = null;
  if (blocker !== undefined) {
    precondition = `${blocker.name} is not ready, so the controller would not recreate ${next.name}`;
    if (!pending.includes(blocker)) return wait(precondition);
  } else if (pod.state === 'unknown') {
    precondition = describeBlockingPod(pod);
  } else if (!state.hasServerStatus) {
    precondition = 'the members are connected';
  }
  if (pod.stopRisk !== null) return wait(`${pod.name} cannot stop safely: ${pod.stopRisk}`);
  if (pod.quorumWithout === 'kept') return { kind: 'evict', pod, precondition };
  const outcome = pod.quorumWithout === 'lost' ? 'would be lost' : 'might be lost';
  return wait(`the quorum ${outcome} without ${pod.name}: ${state.summary}`);
}
