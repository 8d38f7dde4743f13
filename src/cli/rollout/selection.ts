/** Determines which pods a rollout replaces, and in which order. */
import { quote, UsageError } from '../../common/input/usage-error.ts';
import type { RolloutSettings } from './settings.ts';
import type { RolloutPod, RolloutState } from './state.ts';

export interface RolloutPodSelection
  extends Pick<RolloutSettings, 'only' | 'departing' | 'skip' | 'acceptedRisks' | 'failover'> {
  /** The UIDs of the pods that are replaced even if they are up to date. */
  readonly restartUids: ReadonlySet<string>;
  /** True if `--restart` continues an unfinished restart instead of starting another. */
  readonly isResuming: boolean;
}

/** Applies the command line to the pods. Throws a UsageError if it names an unknown pod. */
export function selectPods(
  { pods }: RolloutState,
  options: Pick<
    RolloutSettings,
    'name' | 'restart' | 'only' | 'departing' | 'skip' | 'acceptedRisks' | 'failover'
  >,
  mayResume = true,
): RolloutPodSelection {
  const { name, restart, only, departing, skip, acceptedRisks, failover } = options;
  const names = pods.map((pod) => pod.name);
  const unknown = [...(only ?? []), ...skip, departing].find(
    (pod) => pod !== null && !names.includes(pod),
  );
  if (typeof unknown === 'string') {
    throw new UsageError(
      `${quote(unknown)} is not a pod of statefulset/${name}; choose from ${names.join(', ')}`,
    );
  }
  const selected = pods.filter((pod) => isPodSelected(pod, options));
  const isResuming =
    mayResume && restart && only === null && selected.some((pod) => pod.awaitsRestart);
  // A resumed restart repeats the pods that failed to join, because a ConfigMap or an admission policy
  // may have been corrected since they started.
  const restarted = selected.filter((pod) => restart && (!isResuming || hasFailedToJoin(pod)));
  const restartUids = new Set(restarted.map(({ uid }) => uid));
  return { only, departing, skip, acceptedRisks, failover, restartUids, isResuming };
}

function hasFailedToJoin({ vote, imageError, lifecycle, isOutdated }: RolloutPod): boolean {
  return (vote === 'none' || imageError !== null) && lifecycle === 'present' && !isOutdated;
}

export function isPodSelected(
  pod: RolloutPod,
  selection: Pick<RolloutPodSelection, 'only' | 'departing' | 'skip'>,
): boolean {
  const { only } = selection;
  return !pod.isSurplus && !isLeftOut(pod, selection) && (only === null || only.includes(pod.name));
}

/** Returns true if the rollout neither replaces the pod nor waits for it. */
export function isLeftOut(
  { name }: Pick<RolloutPod, 'name'>,
  { departing, skip }: Pick<RolloutPodSelection, 'departing' | 'skip'>,
): boolean {
  return name === departing || skip.includes(name);
}

/**
 * Lists the pods that still need to be replaced, in eviction order: members that do not serve first,
 * then followers, and the leader or the primary data server last.
 */
export function listPodsToReplace(
  { pods }: RolloutState,
  selection: RolloutPodSelection,
): RolloutPod[] {
  return pods
    .filter((pod) => isPodSelected(pod, selection) && pod.lifecycle === 'present')
    .filter((pod) => pod.isOutdated || needsRestart(pod, selection))
    .sort((a, b) => rankPod(a) - rankPod(b));
}

/** A pod that a resumed restart would repeat may only have been starting, so it can still join. */
function needsRestart(pod: RolloutPod, { restartUids, isResuming }: RolloutPodSelection): boolean {
  return restartUids.has(pod.uid) && (!isResuming || hasFailedToJoin(pod));
}

/** Returns the position of the first rule that applies to the pod. */
function rankPod(pod: RolloutPod): number {
  const { vote, serving, isLeader, isOutdated } = pod;
  const { role, problem } = pod.status?.replication ?? {};
  // The primary's pod is last only while its voter works, because no other pod may stop until a
  // failed voter has been repaired.
  if (role === 'primary' && serving) return Number.MAX_SAFE_INTEGER;
  return [
    // Replacing a pod that is already up to date cannot spread a broken revision.
    vote === 'none' && !isOutdated,
    vote === 'none' && !pod.running,
    vote === 'none',
    serving === false && !isLeader,
    // The other members cannot be replaced while the next election depends on this one.
    serving === false || pod.canElect === false,
    serving === null && !isLeader,
    Boolean(problem),
    !pod.isReady && !isLeader,
    !isLeader,
    true,
  ].indexOf(true);
}
