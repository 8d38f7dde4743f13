/**
 * Combines the status of a StatefulSet and its pods with each member's quorum state. The `rollout`
 * command chooses the next pod to evict from the result.
 */
import { UsageError } from '../../config/usage-error.ts';
import type { PodObject, StatefulSetObject } from '../../kubernetes/objects.ts';
import type { QuorumRule } from '../../model/profile.ts';
import type { ServerStatus } from '../../model/server-status.ts';
import {
  type ClusterQuorumState,
  checkQuorumIfMembersStop,
  computeClusterQuorumState,
  type MemberState,
  type QuorumAfterStopResult,
} from '../../quorum/ensemble/quorum-model.ts';
import type { DiagnosedMember, EnsembleDiagnosis } from '../diagnose/analyze/schema.ts';
import type { EnsembleKubernetesObjects } from '../diagnose/collect/locate.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';

interface PodStatus {
  readonly uid: string;
  readonly lifecycle: 'present' | 'terminating' | 'missing';
  /** True if the pod's ordinal is outside the StatefulSet's range, as during a scale-down. */
  readonly isSurplus: boolean;
  readonly isOutdated: boolean;
  /** True if the pod was created before the template's restart annotation last changed. */
  readonly awaitsRestart: boolean;
  readonly isReady: boolean;
}

interface MemberStatus extends Pick<MemberState, 'state' | 'isLeader' | 'isVoter'> {
  readonly isRunning: boolean;
  /**
   * The pod names of the voting members according to this member, or `null` if they are unknown.
   */
  readonly voters: readonly string[] | null;
  /** What happens to the quorum if this member stops. */
  readonly quorumWithout: QuorumAfterStopResult['outcome'];
  /** A short description of what is wrong with the member. */
  readonly problem: string | null;
}

export interface RolloutPod extends PodStatus, MemberStatus {
  readonly name: string;
  /**
   * The reason, reported by the server in this pod, why stopping it is unsafe even if a majority
   * remains. `null` means that the server reported no such risk.
   */
  readonly stopRisk: string | null;
}

export interface RolloutState {
  readonly namespace: string;
  /** The pods in ordinal order, including those that the controller has yet to create. */
  readonly pods: readonly RolloutPod[];
  readonly isOnDelete: boolean;
  readonly isOrdered: boolean;
  /** False until the StatefulSet's status reflects its latest spec. */
  readonly isObserved: boolean;
  /** True if every ready pod has been ready for `minReadySeconds`. */
  readonly areReadyPodsAvailable: boolean;
  /**
   * True if at least one server has responded to a status request. Otherwise the rollout relies on
   * TCP connections alone, and cannot distinguish a member that is still syncing from a working
   * one.
   */
  readonly hasServerStatus: boolean;
  /** Describes a split brain or the risk of one, with its remedy. */
  readonly splitBrain: string | null;
  readonly summary: string;
  /**
   * A snapshot of the StatefulSet's generation and the pods' UIDs, readiness and restart counts.
   * The rollout compares it again just before an eviction to detect that this state is stale.
   */
  readonly fingerprint: string;
}

export const RESTARTED_AT_ANNOTATION = 'kubectl.kubernetes.io/restartedAt';
const REVISION_LABEL = 'controller-revision-hash';

const SPLIT_BRAIN_CODES = ['split-brain', 'split-brain-risk'];
/**
 * The codes of the faults that `diagnose` detects by comparing socket snapshots, while the servers
 * may still count the affected member in the quorum.
 */
const EARLY_FAULT_CODES = ['hung', 'partition', 'partial-partition', 'one-way-loss'];

/**
 * Builds the state from which the rollout chooses the next pod to evict. If `requiresStatus` is
 * true, a member counts as working only if its server has responded to a status request.
 */
export function buildRolloutState(
  { located, collection, diagnosis }: EnsembleInspectionResult,
  rule: QuorumRule,
  requiresStatus: boolean,
): RolloutState {
  const { set, namespace } = located;
  if (set === null || namespace === null) {
    throw new UsageError(
      `cannot read ${diagnosis.target}; request the RBAC permission to get statefulsets`,
    );
  }
  const { spec, status, metadata } = set;
  const model =
    diagnosis.ensemble === null ? null : computeClusterQuorumState(diagnosis.ensemble, rule);
  const withoutStatus = collection.pods
    .filter(({ server }) => server === null)
    .map(({ facts }) => facts.name);
  const hasServerStatus = requiresStatus || withoutStatus.length < collection.pods.length;
  const suspects = [...listUnreliableMembers(diagnosis), ...(hasServerStatus ? withoutStatus : [])];
  const splitBrain = diagnosis.causes.find(({ code }) => SPLIT_BRAIN_CODES.includes(code));
  const pods = collection.pods.map(({ facts: { name, addresses }, server }) => ({
    name,
    stopRisk: server?.status.stopRisk ?? null,
    ...readPodStatus(
      name,
      located.pods.find((pod) => pod.metadata.name === name),
      set,
    ),
    ...readMemberStatus(name, diagnosis, model, suspects),
    ...(server !== null && reportsItselfAsLeader(server.status, addresses) && { isLeader: true }),
  }));
  return {
    namespace,
    pods,
    isOnDelete: spec.updateStrategy?.type === 'OnDelete',
    isOrdered: spec.podManagementPolicy !== 'Parallel',
    isObserved: (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0),
    // The controller's `availableReplicas` shows whether `minReadySeconds` has passed. Timestamps
    // are not compared, because this machine's clock may differ from those of the nodes.
    areReadyPodsAvailable:
      (spec.minReadySeconds ?? 0) === 0 ||
      (status?.availableReplicas ?? 0) >= pods.filter(({ isReady }) => isReady).length,
    hasServerStatus,
    splitBrain:
      splitBrain === undefined
        ? null
        : `${splitBrain.code}: ${splitBrain.summary} ${splitBrain.remedy}`,
    summary: diagnosis.summary,
    fingerprint: fingerprintStatefulSetAndPods(located),
  };
}

/** Returns a value that changes if the StatefulSet's spec changes, or if a pod is replaced, restarts or changes readiness. */
export function fingerprintStatefulSetAndPods({ set, pods }: EnsembleKubernetesObjects): string {
  const states = pods.map(({ metadata, status }) => [
    metadata.uid,
    metadata.deletionTimestamp,
    status.containerStatuses?.map(({ ready, restartCount }) => [ready, restartCount]),
  ]);
  return JSON.stringify([set?.metadata.generation, states]);
}

/**
 * Returns true if a server's status names that server as the leader. The sockets do not identify
 * the leader in a system where every member connects to every other member.
 */
function reportsItselfAsLeader(
  { role, leader }: Pick<ServerStatus, 'role' | 'leader'>,
  addresses: readonly string[],
): boolean {
  return role === 'leader' || (leader !== null && addresses.includes(leader));
}

function readPodStatus(
  name: string,
  pod: PodObject | undefined,
  { spec, status }: StatefulSetObject,
): PodStatus {
  if (pod === undefined) {
    return {
      uid: '',
      lifecycle: 'missing',
      isSurplus: false,
      isOutdated: false,
      awaitsRestart: false,
      isReady: false,
    };
  }
  const { uid, deletionTimestamp, labels, annotations } = pod.metadata;
  const index = Number(name.split('-').at(-1)) - (spec.ordinals?.start ?? 0);
  const restartedAt = spec.template?.metadata?.annotations?.[RESTARTED_AT_ANNOTATION];
  return {
    uid: uid ?? '',
    lifecycle: deletionTimestamp ? 'terminating' : 'present',
    isSurplus: index < 0 || index >= (spec.replicas ?? 1),
    isOutdated: labels?.[REVISION_LABEL] !== status?.updateRevision,
    awaitsRestart:
      restartedAt !== undefined && annotations?.[RESTARTED_AT_ANNOTATION] !== restartedAt,
    isReady: pod.status.conditions?.find(({ type }) => type === 'Ready')?.status === 'True',
  };
}

/**
 * Lists the members that are hung, affected by a network fault, or could not be inspected. A
 * rollout must not rely on their votes, even if the other members still count them in the quorum.
 */
function listUnreliableMembers({ causes, members }: EnsembleDiagnosis): string[] {
  const faulty = causes
    .filter(({ code }) => EARLY_FAULT_CODES.includes(code))
    .flatMap((cause) => cause.members);
  const unread = members.filter(({ seenBy }) => seenBy === 'nothing');
  return [...faulty, ...unread.map(({ name }) => name)];
}

function readMemberStatus(
  name: string,
  diagnosis: EnsembleDiagnosis,
  model: ClusterQuorumState | null,
  suspects: readonly string[],
): MemberStatus {
  const member = diagnosis.members.find((each) => each.name === name);
  const modeled = model?.members.find((each) => each.name === name);
  const report = member?.report ?? member?.probe;
  const isRunning = report
    ? report.role !== 'absent'
    : member?.phase === 'Running' && member.troubles.length === 0;
  // Fall back to the pod's own quorum state if the pod is missing from the ensemble-wide `model`.
  // That happens after a scale-up, until the leader has the new voter list.
  const ownState = toMemberState(isRunning ? report?.inQuorum : false);
  const state = modeled?.state ?? ownState;
  const quorumWithout =
    model === null ? 'unknown' : checkQuorumIfMembersStop(model, [name, ...suspects]).outcome;
  // Treat the member's state as unknown if the evidence conflicts. That is the case if a working
  // member is suspected of a fault. It is also the case if the quorum may depend on a non-working
  // member whose own data does not confirm the failure, because the rollout may evict a failed
  // member even if no quorum remains.
  // A server that runs on other ports than expected may still vote.
  const mayVote = ownState !== 'out' || member?.report?.quorum.fault === 'port-closed';
  const hasConflictingEvidence =
    state === 'working' ? suspects.includes(name) : mayVote && quorumWithout !== 'kept';
  return {
    state: hasConflictingEvidence ? 'unknown' : state,
    isLeader: modeled?.isLeader ?? false,
    isVoter: modeled?.isVoter ?? false,
    isRunning,
    voters: member?.voters ?? null,
    quorumWithout,
    problem: member === undefined ? null : describeProblem(member, diagnosis),
  };
}

function toMemberState(inQuorum: boolean | null | undefined): MemberState['state'] {
  if (inQuorum === true) return 'working';
  return inQuorum === false ? 'out' : 'unknown';
}

function describeProblem(
  { name, troubles, unread }: DiagnosedMember,
  { causes, gaps }: EnsembleDiagnosis,
): string | null {
  const cause = causes.find(
    // Skip `voter-lists-differ`, because that problem is expected while voters are being added or
    // removed, and does not explain why this member is unhealthy.
    ({ code, members, severity }) =>
      severity !== 'info' && code !== 'voter-lists-differ' && members.includes(name),
  );
  return (
    troubles[0] ??
    cause?.headline ??
    unread ??
    gaps.find((gap) => gap.startsWith(`${name}:`)) ??
    null
  );
}
