/**
 * Combines the status of a StatefulSet and its pods with each member's quorum state. The `rollout`
 * command chooses the next pod to evict from the result.
 */

import { UsageError } from '../../common/input/usage-error.ts';
import type { CheckResult } from '../../common/model/stop-checks.ts';
import { referToProcedure } from '../../common/problems/remedy.ts';
import type { RolloutRisk } from '../../common/problems/rollout-risks.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import type { StopFacts } from '../../hold/checks/stop-facts.ts';
import type { DiagnosedProblem } from '../diagnose/analyze/schema.ts';
import type { SummaryParts } from '../diagnose/analyze/summary.ts';
import type { EnsembleKubernetesObjects } from '../diagnose/collect/locate.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import {
  computeEvictionAllowance,
  findBudgetsOfPod,
  formatBudgetLimit,
} from '../kubectl/disruption-budget.ts';
import { isManagedByFlux } from '../kubectl/field-manager.ts';
import type { DisruptionBudgetObject, PodObject, StatefulSetObject } from '../kubectl/objects.ts';
import {
  type EnsemblePods,
  findOperatorResource,
  isPodOutdated,
  readOrdinal,
} from '../kubectl/stateful-set.ts';
import { type PodTraits, readPodTraits } from './admitted-traits.ts';
import { describeDataLoss } from './data-loss.ts';
import { hasMesh } from './evidence.ts';
import { describeRolloutMembers, type RolloutMember } from './member-status.ts';
import type { RolloutMemory } from './memory.ts';
import {
  COMPLETED_RESTART_ANNOTATION,
  RESTARTED_AT_ANNOTATION,
  type RolloutRecord,
  readRestartTime,
  readRolloutRecord,
} from './record.ts';
import { listRejoinRisks, type RejoinRisk } from './rejoin-risks.ts';

interface PodStatus extends PodTraits {
  readonly uid: string;
  readonly lifecycle: 'present' | 'terminating' | 'missing';
  /** True if the pod's ordinal is outside the StatefulSet's range, as during a scale-down. */
  readonly isSurplus: boolean;
  readonly isOutdated: boolean;
  /** True if the pod was created before the latest restart began. It is then outdated too. */
  readonly awaitsRestart: boolean;
  readonly isReady: boolean;
  /** When the API server created the pod, or 0 if that is unknown. */
  readonly createdMs: number;
  /** Why the kubelet has failed repeatedly to pull one of the pod's images, or null. */
  readonly imageError: string | null;
  /** The FailedCreate event that explains why the pod is missing, or null. */
  readonly creationError: string | null;
}

export interface RolloutPod extends PodStatus, RolloutMember {
  /** A clause that says why the pod's data would be lost with the pod, or null. */
  readonly dataLoss: string | null;
}

/** A PodDisruptionBudget that selects some of the pods. */
interface Budget {
  readonly name: string;
  /** The names of the pods that it selects. */
  readonly pods: readonly string[];
  /** The budget's setting, such as `maxUnavailable: 1`. */
  readonly limit: string;
  /** The most pods that it can allow to be evicted if all are ready. */
  readonly evictable: number;
}

/** The namespace's budgets, and the ensemble's pods at the time at which the budgets were read. */
export interface BudgetSnapshot {
  readonly objects: readonly DisruptionBudgetObject[];
  readonly ensemble: EnsemblePods;
}

export interface Failure {
  /** The pod that may not stop. Null if the failure keeps the rollout from being complete. */
  readonly pod: string | null;
  /** Identifies the failure among those of the same pod, whatever its wording. */
  readonly id: string;
  /** A clause that describes the failure. */
  readonly reason: string;
  readonly risk: RolloutRisk | null;
}

export interface StandingObjection extends Failure {
  /** The titles of the lost sources, as a list in words. */
  readonly sources: string;
  /** A person can accept the failure's own risk, or all of these. */
  readonly sourceRisks: readonly RolloutRisk[];
}

export interface RolloutState {
  readonly namespace: string;
  /** The pods in ordinal order, including those that the controller has yet to create. */
  readonly pods: readonly RolloutPod[];
  readonly facts: StopFacts;
  /** The revision of the current pod template. */
  readonly revision: string;
  readonly record: RolloutRecord | null;
  /** When the latest restart began, or null if that is unknown. */
  readonly restartedAt: string | null;
  /** Null if the budgets cannot be read. */
  readonly budgets: readonly Budget[] | null;
  readonly isOnDelete: boolean;
  /** True if the controller has not finished rolling out the current pod template. */
  readonly isUpdatePending: boolean;
  readonly isManagedByFlux: boolean;
  readonly operatorResource?: string | undefined;
  readonly isOrdered: boolean;
  /** False until the StatefulSet's status reflects its latest spec. */
  readonly isObserved: boolean;
  /** True if every ready pod has been ready for `minReadySeconds`. */
  readonly areReadyPodsAvailable: boolean;
  /** True if a pod is so new that its server, DNS or the network plugin may not have caught up. */
  readonly hasNewPod: boolean;
  /**
   * False if the rollout relies on the TCP connections alone for any member, and so cannot distinguish
   * one that is still syncing from a working one.
   */
  readonly hasServerStatus: boolean;
  readonly hasMesh: boolean;
  /** A split brain or the risk of one. */
  readonly splitBrain: DiagnosedProblem | null;
  /** The problems that `diagnose` would print. They explain refusals and warnings. */
  readonly causes: readonly DiagnosedProblem[];
  readonly rejoinRisks: readonly RejoinRisk[];
  /** The failures that earlier inspections have shown, and whose sources cannot be read now. */
  readonly standingObjections?: readonly StandingObjection[];
  /** Whether the cluster's DNS Service has a ready pod. Absent if the members do not depend on it. */
  readonly clusterDns?: CheckResult | undefined;
  /** The kinds of objects that could not be checked for such risks. */
  readonly unreadKinds?: readonly string[] | undefined;
  /** How to move a member's data aside, as a phrase that starts with a verb. */
  readonly discardData: string;
  /** The profile's sentences about what the rollout cannot check. Each is null if it does not apply. */
  readonly advice: {
    readonly withoutStatus: string | null;
    readonly uncheckedData: string | null;
  };
  /** The title of the system, if `rollout` has not been tested with it under writes. */
  readonly untestedSystem: string | null;
  readonly summary: string;
  readonly summaryParts: SummaryParts;
  /**
   * A snapshot of the StatefulSet's generation and the pods' UIDs, readiness and restart counts.
   * The rollout compares it again just before an eviction to detect that this state is stale.
   */
  readonly fingerprint: string;
}

/** The first failed pull gives `ErrImagePull`, which is not listed because a retry may succeed. */
const LASTING_IMAGE_ERRORS = ['ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull'];

/** This time covers a server's start, and the 30 s for which DNS may cache that its name does not exist. */
const NEW_POD_MS = 120_000;

interface RolloutContext {
  readonly now: Date;
  /** What this rollout has learned so far, including from the current inspection. */
  readonly memory: RolloutMemory;
  readonly acceptedRisks: readonly RolloutRisk[];
  readonly budgets: BudgetSnapshot | null;
  /** The UIDs of the pods that a restart replaces without a change of the template. */
  readonly restartUids: readonly string[];
  /** Why the controller cannot create the missing pods, by pod name. */
  readonly creationErrors: ReadonlyMap<string, string | null>;
}

/** Builds the state from which the rollout chooses the next pod to evict. */
export function buildRolloutState(
  inspection: EnsembleInspectionResult,
  { now, memory, acceptedRisks, budgets, restartUids, creationErrors }: RolloutContext,
): RolloutState {
  const { located, diagnosis, parsed, splitBrain } = inspection;
  const { set, namespace } = located;
  if (set === null || namespace === null) {
    throw new UsageError(
      `cannot read ${diagnosis.target}; request the RBAC permission to get statefulsets`,
    );
  }
  const { spec, status, metadata } = set;
  const { advice, title, rolloutCheckedAgainst } = parsed.settings.profile;
  const { facts, members } = describeRolloutMembers(inspection, memory, { acceptedRisks });
  const { terminatingClaims } = memory;
  const storage = {
    profile: parsed.settings.profile,
    configMaps: located.configMaps,
    terminatingClaims,
  };
  const pods = members.map((member) => {
    const pod = located.pods.find((each) => each.metadata.name === member.name);
    const podStatus = readPodStatus(member.name, pod, set, creationErrors);
    const isMarked = pod !== undefined && restartUids.includes(podStatus.uid);
    const dataLoss = pod === undefined ? null : describeDataLoss(pod, storage);
    return {
      ...member,
      ...podStatus,
      dataLoss,
      ...(isMarked && { isOutdated: true, awaitsRestart: true }),
    };
  });
  // A server that is down may hold the clients' data too.
  const mayHoldData = facts.clientData !== 'absent' || pods.some(({ running }) => running !== true);
  return {
    namespace,
    pods,
    facts,
    revision: status?.updateRevision ?? '',
    record: readRolloutRecord(set),
    restartedAt: readRestartTime(set),
    budgets: budgets && listBudgets(budgets, located.pods),
    isOnDelete: spec.updateStrategy?.type === 'OnDelete',
    // Until the controller has recorded the end of an update, it can recreate a pod from the old template.
    isUpdatePending:
      located.pods.some((pod) => isPodOutdated(pod, set)) ||
      (status?.currentRevision ?? status?.updateRevision) !== status?.updateRevision,
    hasNewPod: pods.some(
      ({ createdMs }) => createdMs > 0 && now.getTime() - createdMs < NEW_POD_MS,
    ),
    isManagedByFlux: isManagedByFlux(set),
    operatorResource: findOperatorResource(set),
    isOrdered: spec.podManagementPolicy !== 'Parallel',
    isObserved: (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0),
    // The controller's `availableReplicas` shows whether `minReadySeconds` has passed. Timestamps
    // are not compared, because this machine's clock may differ from those of the nodes.
    areReadyPodsAvailable:
      (spec.minReadySeconds ?? 0) === 0 ||
      (status?.availableReplicas ?? 0) >= pods.filter(({ isReady }) => isReady).length,
    hasServerStatus:
      facts.requirements.needsStatus &&
      pods.every(
        ({ confirmation, status: own }) => confirmation !== 'not-asked' && !own?.areVotesUnread,
      ),
    hasMesh: hasMesh(inspection),
    splitBrain,
    causes: diagnosis.causes,
    rejoinRisks: listRejoinRisks(inspection),
    unreadKinds: inspection.collection.unreadKinds,
    discardData: advice.discardData ?? referToProcedure(advice.replacementGuide),
    advice: {
      withoutStatus: advice.rolloutWithoutStatus ?? null,
      uncheckedData: mayHoldData ? (advice.rolloutWithClientData ?? null) : null,
    },
    untestedSystem: rolloutCheckedAgainst ? null : title,
    summary: diagnosis.summary,
    summaryParts: inspection.summaryParts,
    fingerprint: fingerprintStatefulSetAndPods(located),
  };
}

function listBudgets({ objects, ensemble }: BudgetSnapshot, pods: readonly PodObject[]): Budget[] {
  return objects.flatMap((budget) => {
    const selected = pods.filter((pod) => findBudgetsOfPod([budget], pod).length > 0);
    if (selected.length === 0) return [];
    return {
      name: budget.metadata.name,
      pods: selected.map(({ metadata }) => metadata.name),
      limit: formatBudgetLimit(budget),
      evictable: computeEvictionAllowance(budget, ensemble).max,
    };
  });
}

/**
 * Returns a value that changes if the StatefulSet's spec changes, if another rollout announces an
 * eviction, or if a pod is replaced, restarts or changes readiness.
 */
export function fingerprintStatefulSetAndPods({ set, pods }: EnsembleKubernetesObjects): string {
  const states = pods.map(({ metadata, status }) => [
    metadata.uid,
    metadata.deletionTimestamp,
    status.containerStatuses?.map(({ ready, restartCount }) => [ready, restartCount]),
  ]);
  return JSON.stringify([set?.metadata.generation, readRolloutRecord(set), states]);
}

/** Returns the reason and message of a container whose image cannot be pulled, or null. */
export function findImageError({ status }: PodObject): string | null {
  const waiting = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
    .map(({ state }) => state?.waiting)
    .find((state) => LASTING_IMAGE_ERRORS.includes(state?.reason ?? ''));
  return waiting
    ? sanitizeLine([waiting.reason, waiting.message].filter(Boolean).join(': '))
    : null;
}

function readPodStatus(
  name: string,
  pod: PodObject | undefined,
  set: StatefulSetObject,
  creationErrors: RolloutContext['creationErrors'],
): PodStatus {
  if (pod === undefined) {
    return {
      uid: '',
      lifecycle: 'missing',
      isSurplus: false,
      isOutdated: false,
      sidecar: null,
      qosClass: null,
      awaitsRestart: false,
      isReady: false,
      createdMs: 0,
      imageError: null,
      creationError: creationErrors.get(name) ?? null,
    };
  }
  const { spec } = set;
  const { uid, creationTimestamp, deletionTimestamp, annotations } = pod.metadata;
  const index = readOrdinal(name) - (spec.ordinals?.start ?? 0);
  const restartedAt = spec.template?.metadata?.annotations?.[RESTARTED_AT_ANNOTATION];
  return {
    uid: uid ?? '',
    lifecycle: deletionTimestamp ? 'terminating' : 'present',
    isSurplus: index < 0 || index >= (spec.replicas ?? 1),
    isOutdated: isPodOutdated(pod, set),
    ...readPodTraits(pod),
    awaitsRestart:
      restartedAt !== undefined &&
      set.metadata.annotations?.[COMPLETED_RESTART_ANNOTATION] !== restartedAt &&
      annotations?.[RESTARTED_AT_ANNOTATION] !== restartedAt,
    isReady: pod.status.conditions?.find(({ type }) => type === 'Ready')?.status === 'True',
    createdMs: Date.parse(creationTimestamp ?? '') || 0,
    imageError: findImageError(pod),
    creationError: null,
  };
}
