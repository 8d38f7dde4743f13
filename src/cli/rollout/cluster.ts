/**
 * The Kubernetes operations of the `rollout` command, which run through kubectl: reading the
 * members' state, setting the restart annotation, and evicting a pod.
 */

import { UsageError } from '../../common/input/usage-error.ts';
import type { HandoverObstacle, HandoverOutcome } from '../../systems/shared/failover.ts';
import { fetchEnsembleKubernetesObjects } from '../diagnose/collect/locate.ts';
import type { DataCollectionDependencies } from '../diagnose/collect/read-pod.ts';
import { FIELD_MANAGER_FLAG } from '../kubectl/field-manager.ts';
import {
  DEFAULT_KUBECTL_LIMITS,
  deleteWithoutPrompt,
  getObjects,
  type KubectlResult,
} from '../kubectl/kubectl.ts';
import { parsePods } from '../kubectl/objects.ts';
import { findRedundancyToRestore } from './data-plan.ts';
import {
  checkHandovers,
  formatHandoverCommand,
  type HandoverEnvironment,
  runHandover,
} from './handover/run.ts';
import {
  type AdmissionFacts,
  collectAdmissionFacts,
  collectPreflightFacts,
  type PreflightFacts,
} from './preflight/collect.ts';
import {
  COMPLETED_RESTART_ANNOTATION,
  RECORD_ANNOTATION,
  RESTART_ANNOTATION,
  RESTART_REMOVAL,
  RESTART_TIME_ANNOTATION,
  RESTARTED_AT_ANNOTATION,
  type RolloutRecord,
  readRestartUids,
  readRolloutRecord,
} from './record.ts';
import { isRepairing } from './revision-guard.ts';
import { isPodSelected } from './selection.ts';
import type { RolloutSettings } from './settings.ts';
import { askSidecarAboutStop, type SidecarAnswer } from './sidecar-veto.ts';
import { trackSidecarObjections } from './standing-objections.ts';
import {
  findImageError,
  fingerprintStatefulSetAndPods,
  type RolloutPod,
  type RolloutState,
} from './state.ts';
import { createStateReader, type OwnClaim } from './state-reader.ts';
import type { Handover } from './step.ts';

/** Why a pod was not evicted. The caller may retry later. */
interface EvictionRejection {
  readonly reason: string;
  readonly isByBudget: boolean;
}

export interface RolloutClusterClient {
  /** Rejects with a UsageError if the StatefulSet or its pods cannot be read. */
  readState(): Promise<RolloutState>;
  /** Asks the API server whether the pod may be evicted and could return. This changes nothing. */
  readPreflightFacts(pod: RolloutPod): Promise<PreflightFacts>;
  /** Asks only whether the pod could return, and does not retry. This changes nothing. */
  readAdmissionFacts(pod: RolloutPod): Promise<AdmissionFacts>;
  /**
   * Records that every selected pod needs to be replaced. With OnDelete, it sets the `restartedAt` annotation
   * on the pod template, as `kubectl rollout restart` does. Otherwise it leaves the spec unchanged.
   */
  markRestart(state: RolloutState): Promise<void>;
  /** Ends a restart that has skipped pods, so that the next `--restart` does not continue it. */
  completeRestart(state: RolloutState): Promise<void>;
  /**
   * Evicts the pod, and resolves to `null` on success. With `ignoresBudget`, the pod is deleted
   * instead, which no PodDisruptionBudget prevents.
   */
  evict(
    pod: RolloutPod,
    state: RolloutState,
    ignoresBudget?: boolean,
  ): Promise<EvictionRejection | null>;
  /** Asks the servers whether the handovers could start now. This changes nothing. */
  checkHandovers(handovers: readonly Handover[]): Promise<HandoverObstacle[]>;
  handOver(handover: Handover, state: RolloutState): Promise<HandoverOutcome>;
  /** Returns the lines of the command with which a person can carry out the handover. */
  formatHandover(handover: Handover): string[];
  /** Asks the pod's sidecar whether the server may stop. Resolves to null if the pod has none. */
  askSidecar(pod: RolloutPod): Promise<SidecarAnswer | null>;
  /** Replaces the rollout's record on the StatefulSet, or removes it. */
  saveRecord(record: RolloutRecord | null): Promise<void>;
  /**
   * Returns true once a new pod with the same name is running, has failed to pull its image, or
   * cannot be created or scheduled. This is much cheaper than `readState`.
   */
  isReplaced(pod: RolloutPod): Promise<boolean>;
}

interface InterruptibleClient extends RolloutClusterClient {
  /** Prevents further evictions and handovers. Returns the running handover, which could lose writes if it ended halfway. */
  interrupt(): Promise<HandoverOutcome> | null;
}

export function createRolloutClusterClient(
  settings: RolloutSettings,
  dependencies: DataCollectionDependencies,
  deferSignals = (work: () => Promise<HandoverOutcome>) => work(),
): InterruptibleClient {
  const { name } = settings;
  const { kubectl, wallClock } = dependencies;
  const target = { kind: 'statefulset', name } as const;
  const addEarlierObjections = trackSidecarObjections();
  let own: OwnClaim | undefined;
  let runningHandover: Promise<HandoverOutcome> | null = null;
  let ownRestartUids: readonly string[] = [];
  let isInterrupted = false;
  const { readState, getInspection, findCreationError, hasReported } = createStateReader(
    settings,
    dependencies,
    () => ({ claim: own, restartUids: ownRestartUids }),
  );

  function getSetAndPods() {
    const { set, pods } = getInspection().located;
    if (set === null) throw new Error('the StatefulSet has not been read');
    return [set, pods] as const;
  }

  function patchStatefulSet(patch: object): Promise<KubectlResult> {
    return kubectl.run(
      [
        'patch',
        'statefulset',
        name,
        FIELD_MANAGER_FLAG,
        '--type=merge',
        '-p',
        JSON.stringify(patch),
      ],
      DEFAULT_KUBECTL_LIMITS,
    );
  }

  function hasRestartFinished(): boolean {
    const { set, pods } = getInspection().located;
    const uids = readRestartUids(set);
    return uids.length > 0 && !pods.some(({ metadata }) => uids.includes(metadata.uid ?? ''));
  }

  /** Returns false if the StatefulSet has changed since `resourceVersion`. */
  async function saveRecord(
    record: RolloutRecord | null,
    resourceVersion?: string,
  ): Promise<boolean> {
    const annotations = {
      [RECORD_ANNOTATION]: record && JSON.stringify(record),
      ...(hasRestartFinished() && RESTART_REMOVAL),
    };
    const result = await patchStatefulSet({ metadata: { resourceVersion, annotations } });
    if (result.kind === 'failed' && result.why === 'conflict') return false;
    own = { record, isSaved: result.kind === 'ok' };
    return true;
  }

  /**
   * Checks that nothing has changed since `state` was read, and announces the eviction to other
   * rollouts. The quorum check takes several seconds, during which a node drain, a crash or another
   * rollout may have stopped another member. Returns an error message on failure.
   */
  async function claimEviction(pod: RolloutPod, state: RolloutState): Promise<string | null> {
    const latest = await fetchEnsembleKubernetesObjects(kubectl, target).catch(
      returnUsageErrorOrRethrow,
    );
    if (latest instanceof UsageError) return latest.message;
    const record = {
      revision: state.revision,
      evicting: pod.uid,
      isRepair: isRepairing(state),
      redundancy: findRedundancyToRestore(state),
    };
    const isUnchanged =
      fingerprintStatefulSetAndPods(latest) === state.fingerprint &&
      (await saveRecord(record, latest.set?.metadata.resourceVersion ?? undefined));
    if (isInterrupted) return 'the rollout was interrupted';
    return isUnchanged ? null : 'the StatefulSet or its pods changed during the quorum check';
  }

  /** Spares the next rollout the wait for an eviction that will not happen. Another rollout's claim is kept. */
  async function withdrawClaim({ uid }: RolloutPod, { record }: RolloutState): Promise<void> {
    if (own?.record?.evicting !== uid) return;
    const latest = await fetchEnsembleKubernetesObjects(kubectl, target).catch(
      returnUsageErrorOrRethrow,
    );
    if (latest instanceof UsageError || readRolloutRecord(latest.set)?.evicting !== uid) return;
    await saveRecord(
      record && { ...record, evicting: '' },
      latest.set?.metadata.resourceVersion ?? undefined,
    );
  }

  function getHandoverEnvironment(): HandoverEnvironment {
    return {
      ...dependencies,
      inspection: getInspection(),
      settings,
      isInterrupted: () => isInterrupted,
    };
  }

  async function claimAndHandOver(
    handover: Handover,
    state: RolloutState,
  ): Promise<HandoverOutcome> {
    const conflict = await claimEviction(handover.primary, state);
    const outcome: HandoverOutcome =
      conflict === null
        ? await runHandover(handover, getHandoverEnvironment())
        : { kind: 'postponed', reason: conflict };
    if (isInterrupted || (conflict === null && outcome.kind !== 'moved'))
      await withdrawClaim(handover.primary, state);
    return outcome;
  }

  return {
    readState,

    readPreflightFacts: (pod) => collectPreflightFacts(dependencies, ...getSetAndPods(), pod.name),

    readAdmissionFacts: (pod) => collectAdmissionFacts(kubectl, ...getSetAndPods(), pod.name),

    async askSidecar({ name: podName, uid }) {
      const pod = { name: podName, hasReported: hasReported(uid) };
      const answer = await askSidecarAboutStop(kubectl, getInspection(), pod);
      return answer && addEarlierObjections(uid, answer);
    },

    checkHandovers: (handovers) => checkHandovers(handovers, getHandoverEnvironment()),

    handOver(handover, state) {
      runningHandover = deferSignals(() => claimAndHandOver(handover, state)).finally(() => {
        runningHandover = null;
      });
      return runningHandover;
    },

    formatHandover: (handover) => formatHandoverCommand(handover, getInspection(), settings),

    interrupt() {
      isInterrupted = true;
      return runningHandover;
    },

    async isReplaced(pod) {
      const { objects, failure } = await getObjects(kubectl, ['pods', pod.name], parsePods);
      if (failure?.why === 'not-found') return (await findCreationError(pod.name)) !== null;
      return objects.some(
        (other) =>
          other.metadata.uid !== pod.uid &&
          (other.status.phase === 'Running' ||
            findImageError(other) !== null ||
            other.status.conditions?.some(({ reason }) => reason === 'Unschedulable')),
      );
    },

    async saveRecord(record) {
      await saveRecord(record);
    },

    async markRestart({ isOnDelete, pods }) {
      if (!isOnDelete) {
        ownRestartUids = pods
          .filter((pod) => isPodSelected(pod, settings))
          .flatMap(({ uid }) => uid || []);
        // Without the permission to patch, the restart works too, but a second run cannot resume it.
        await patchStatefulSet({
          metadata: {
            annotations: {
              [RESTART_ANNOTATION]: ownRestartUids.join(),
              [RESTART_TIME_ANNOTATION]: wallClock().toISOString(),
            },
          },
        });
        return;
      }
      const annotations = { [RESTARTED_AT_ANNOTATION]: wallClock().toISOString() };
      const result = await patchStatefulSet({ spec: { template: { metadata: { annotations } } } });
      if (result.kind === 'failed') {
        throw new UsageError(
          `cannot patch statefulset/${name}: ${result.reason}; --restart needs the RBAC permission to patch statefulsets`,
        );
      }
    },

    async completeRestart({ isOnDelete, restartedAt }) {
      const annotations = {
        ...RESTART_REMOVAL,
        ...(isOnDelete && { [COMPLETED_RESTART_ANNOTATION]: restartedAt }),
      };
      await patchStatefulSet({ metadata: { annotations } });
    },

    async evict(pod, state, ignoresBudget = false) {
      const conflict = await claimEviction(pod, state);
      if (conflict !== null) return { reason: conflict, isByBudget: false };
      const { args, body, permission } = buildRemovalRequest(pod, state.namespace, ignoresBudget);
      const input = JSON.stringify(body);
      const limits = { ...DEFAULT_KUBECTL_LIMITS, input };
      const result = await (ignoresBudget
        ? deleteWithoutPrompt(kubectl, args, limits)
        : kubectl.run(args, limits));
      if (result.kind === 'ok') return null;
      const reason = `cannot evict ${pod.name}: ${result.reason}`;
      if (result.why !== 'forbidden')
        return { reason, isByBudget: result.why === 'disruption-budget' };
      throw new UsageError(`${reason}; request the RBAC permission to ${permission}`);
    },
  };
}

/** Builds the request that evicts or deletes a pod, provided that it has not been replaced already. */
function buildRemovalRequest({ name, uid }: RolloutPod, namespace: string, isDeletion: boolean) {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
  const deleteOptions = { preconditions: { uid } };
  return isDeletion
    ? {
        args: ['delete', '--raw', path, '-f', '-'],
        body: { apiVersion: 'v1', kind: 'DeleteOptions', ...deleteOptions },
        permission: 'delete pods',
      }
    : {
        args: ['create', '--raw', `${path}/eviction`, '-f', '-'],
        body: {
          apiVersion: 'policy/v1',
          kind: 'Eviction',
          metadata: { name, namespace },
          deleteOptions,
        },
        permission: 'create pods/eviction',
      };
}

/** Returns a UsageError as a value. Any other error is a bug and is rethrown. */
export function returnUsageErrorOrRethrow(error: unknown): UsageError {
  if (error instanceof UsageError) return error;
  throw error;
}
