/** Decides whether `--restart` may continue an unfinished restart, and says what that leaves out. */
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import { hasSameSidecar, type PodTraits } from './admitted-traits.ts';
import { isPodSelected, listPodsToReplace, type RolloutPodSelection } from './selection.ts';
import type { RolloutPod, RolloutState } from './state.ts';

/** Returns true if a resumed restart would leave a pod with another sidecar than new pods get now. */
export function isRestartOutdated(
  state: RolloutState,
  selection: RolloutPodSelection,
  planned: PodTraits | null,
): boolean {
  return (
    selection.isResuming &&
    planned !== null &&
    listOmittedPods(state, selection).some((pod) => !hasSameSidecar(pod, planned))
  );
}

export function describeResumedRestart(
  state: RolloutState,
  selection: RolloutPodSelection,
): string {
  const { restartedAt } = state;
  const lead = `Continuing the restart that ${restartedAt === null ? 'is in progress' : `began at ${restartedAt}`}.`;
  const names = listOmittedPods(state, selection).map(({ name }) => name);
  return names.length === 0
    ? lead
    : `${lead} This run does not restart ${joinWithAnd(names)}. If the configuration has changed since the restart began, run rollout again afterwards with --restart --only ${quoteShellArgument(names.join())}.`;
}

function listOmittedPods(state: RolloutState, selection: RolloutPodSelection): RolloutPod[] {
  const pending = listPodsToReplace(state, selection);
  return state.pods.filter(
    (pod) => isPodSelected(pod, selection) && pod.lifecycle === 'present' && !pending.includes(pod),
  );
}
