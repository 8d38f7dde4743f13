/**
 * Prevents a deadlock between quorum-based readiness and the StatefulSet controller (the
 * missing-pod rule). An OrderedReady StatefulSet creates a missing pod only while all pods with
 * lower ordinals are ready, so a member without a quorum must sometimes report ready to get its
 * peers back. That is safe while the controller waits for the pod, because it updates no pod
 * meanwhile.
 *
 * The controller does not wait for a pod that a scale-down removed, but DNS returns NXDOMAIN for
 * that pod too. The rule therefore ignores a pod that stayed missing while this member was ready,
 * unless too few voters exist for a quorum or the pod of a lost shard is missing.
 *
 * Only NXDOMAIN shows that a pod is missing. A timeout or SERVFAIL does not, because a partitioned
 * member gets those results for pods that exist.
 */
import { compareNames } from '../../../common/model/member-names.ts';
import type { DnsAnswer } from '../../../common/model/names.ts';
import type { PodManagementPolicy } from '../../../common/model/settings.ts';

interface SiblingPod {
  readonly name: string;
  readonly isVoter: boolean;
  readonly dns: DnsAnswer | null;
  /**
   * True if the pod responds on any port, which proves that it exists even if its DNS name does not
   * resolve.
   */
  readonly isReachable: boolean;
  /** Whether the pod is in a quorum according to its own sidecar, or `null` if that is unknown. */
  readonly inQuorum: boolean | null;
}

export interface MissingPodInput {
  /** The local member's name, in the same form as the names of its siblings. */
  readonly name: string;
  readonly podManagementPolicy?: PodManagementPolicy | undefined;
  readonly siblings: readonly SiblingPod[];
  /** The number of votes that a quorum needs, or `null` if it is unknown. */
  readonly majority: number | null;
  /** Whether the pod of a lost shard is missing. Undefined if no shard is known to be lost. */
  readonly lacksShardPod?: boolean | undefined;
  readonly everInQuorum: boolean;
  readonly nowMs: number;
}

export interface MissingPodState {
  /**
   * The time since which the local member has continuously been both ready and in a quorum. Null if
   * it is not now.
   */
  readonly readySinceMs: number | null;
  /**
   * The pods that stayed missing while this member was ready, for example after a scale-down.
   * Reporting this member as ready would not make the StatefulSet controller create them.
   */
  readonly ignoredPods: readonly string[];
}

export const INITIAL_MISSING_POD_STATE: MissingPodState = { readySinceMs: null, ignoredPods: [] };

/**
 * How long a pod must be ready before the StatefulSet controller creates the next pod. The value is
 * the `minReadySeconds` used with quorum-based readiness, plus a margin.
 */
const AVAILABLE_AFTER_MS = 30_000;
/**
 * How long DNS must return NXDOMAIN for a pod before the pod counts as missing. A single response
 * is not enough, because DNS publishes a new pod with a short delay.
 */
const MIN_NXDOMAIN_DURATION_MS = 2_000;
const MAX_NXDOMAIN_AGE_MS = 10_000;
/**
 * A member without a quorum may report ready so that the StatefulSet controller creates a missing
 * pod. This time limit applies if the other pods can form a quorum without this member.
 */
const SPARE_MEMBER_TIMEOUT_MS = 120_000;
/**
 * A member that lost its quorum may report ready so that the StatefulSet controller creates a
 * missing pod. This time limit applies if the other pods need this member for a majority.
 */
const NEEDED_MEMBER_TIMEOUT_MS = 300_000;

/**
 * Records the pods that stay missing even though the local pod is ready, for example after a
 * scale-down. Such pods are later ignored, because the StatefulSet controller is evidently not
 * waiting for the local pod in order to create them.
 */
export function updateMissingPodState(
  previous: MissingPodState,
  { siblings, nowMs }: MissingPodInput,
  isReadyInQuorum: boolean,
): MissingPodState {
  const readySinceMs = isReadyInQuorum ? (previous.readySinceMs ?? nowMs) : null;
  const isAvailable = readySinceMs !== null && nowMs - readySinceMs >= AVAILABLE_AFTER_MS;
  const alreadyIgnored = new Set(previous.ignoredPods);
  const ignoredPods = siblings
    .filter(({ name, dns, isReachable }) => {
      if (isReachable || dns?.kind === 'published') return false;
      return alreadyIgnored.has(name) || (isAvailable && dns?.kind === 'unpublished');
    })
    .map(({ name }) => name);
  return { readySinceMs, ignoredPods };
}

/**
 * Returns the name of a missing pod that the StatefulSet controller may create only after this
 * member is ready, or `null` if there is none. The caller then reports the member as ready without
 * a quorum, to avoid a deadlock.
 */
export function findMissingPodBlockedByReadiness(
  input: MissingPodInput,
  state: MissingPodState,
): string | null {
  // A Parallel StatefulSet creates its pods whether or not the others are ready.
  if (input.podManagementPolicy === 'Parallel') return null;
  const { siblings, majority, nowMs } = input;
  const missing = siblings.flatMap((pod) => {
    const sinceMs = getMissingSinceMs(pod, nowMs);
    return sinceMs === null ? [] : [{ ...pod, sinceMs }];
  });
  // The controller creates a pod with a lower ordinal whether or not this one is ready.
  const later = missing.filter(({ name }) => compareNames(name, input.name) > 0);
  // The pod may be in `ignoredPods`, because the members stay ready until they detect the loss.
  if (input.lacksShardPod !== undefined)
    return input.lacksShardPod ? (later[0]?.name ?? null) : null;
  const otherVoters = countVoters(siblings) - countVoters(missing);
  // No timeout applies if too few pods exist to form a quorum, because there is then no quorum that
  // a wrongly ready pod could endanger.
  if (majority !== null && otherVoters + 1 < majority) return later[0]?.name ?? null;
  const timeoutMs = chooseTimeoutMs(input, majority !== null && otherVoters < majority);
  const ignored = new Set(state.ignoredPods);
  const awaited = later.find(
    ({ name, sinceMs }) => !ignored.has(name) && nowMs - sinceMs < timeoutMs,
  );
  return awaited?.name ?? null;
}

function chooseTimeoutMs({ siblings, everInQuorum }: MissingPodInput, isNeeded: boolean): number {
  if (everInQuorum) return isNeeded ? NEEDED_MEMBER_TIMEOUT_MS : SPARE_MEMBER_TIMEOUT_MS;
  if (isNeeded) return Number.POSITIVE_INFINITY;
  const responses = siblings.flatMap(({ inQuorum }) => inQuorum ?? []);
  if (responses.length === 0) return SPARE_MEMBER_TIMEOUT_MS;
  // If a quorum exists, this new pod must join the quorum before it becomes ready. If no quorum
  // exists, the pod may stay ready indefinitely, because some systems need all pods for their first
  // start.
  return responses.includes(true) ? 0 : Number.POSITIVE_INFINITY;
}

function countVoters(pods: readonly SiblingPod[]): number {
  return pods.filter(({ isVoter }) => isVoter).length;
}

/** Returns the time since which a pod is known not to exist, or `null` if it may exist. */
function getMissingSinceMs({ dns, isReachable }: SiblingPod, nowMs: number): number | null {
  if (isReachable || dns?.kind !== 'unpublished' || dns.deniedSinceMs === null) return null;
  const isConfirmed = dns.atMs - dns.deniedSinceMs >= MIN_NXDOMAIN_DURATION_MS;
  return isConfirmed && nowMs - dns.atMs <= MAX_NXDOMAIN_AGE_MS ? dns.deniedSinceMs : null;
}
