/**
 * The Kubernetes operations of the `rollout` command, which run through kubectl: reading the
 * members' state, setting the restart annotation, and evicting a pod.
 */
import { UsageError } from '../../config/usage-error.ts';
import { DEFAULT_KUBECTL_LIMITS, getObjects } from '../../kubernetes/kubectl.ts';
import { parsePods } from '../../kubernetes/objects.ts';
import { resolveProfile } from '../diagnose/collect/detect-profile.ts';
import { fetchEnsembleKubernetesObjects } from '../diagnose/collect/locate.ts';
import type { DataCollectionDependencies } from '../diagnose/collect/read-pod.ts';
import { inspectEnsemble } from '../diagnose/inspect.ts';
import type { RolloutSettings } from './arguments.ts';
import {
  buildRolloutState,
  fingerprintStatefulSetAndPods,
  RESTARTED_AT_ANNOTATION,
  type RolloutPod,
  type RolloutState,
} from './state.ts';

export interface RolloutClusterClient {
  /** Rejects with a UsageError if the StatefulSet or its pods cannot be read. */
  readState(): Promise<RolloutState>;
  /**
   * Sets the `restartedAt` annotation on the pod template, as `kubectl rollout restart` does, so
   * that every pod needs to be replaced.
   */
  markRestart(): Promise<void>;
  /**
   * Evicts the pod. Resolves to `null` on success, or to an error message if the caller should
   * retry later.
   */
  evict(pod: RolloutPod, state: RolloutState): Promise<string | null>;
  /** Returns true once a new pod with the same name is running. This is much cheaper than `readState`. */
  isReplaced(pod: RolloutPod): Promise<boolean>;
}

export function createRolloutClusterClient(
  { name, overrides, debugImage }: RolloutSettings,
  dependencies: DataCollectionDependencies,
): RolloutClusterClient {
  const { kubectl, wallClock } = dependencies;
  const target = { kind: 'statefulset', name } as const;
  // Once any server has responded to a status request, all later reads require such responses.
  // Otherwise failed requests would make the rollout rely on sockets alone, which do not show
  // whether a member is still syncing.
  let requiresStatus = false;
  return {
    async readState() {
      const request = { target, overrides, debugImage, explain: false };
      const inspection = await inspectEnsemble(request, dependencies);
      const { quorum } = resolveProfile(inspection.collection.profile, overrides);
      const state = buildRolloutState(inspection, quorum, requiresStatus);
      requiresStatus = state.hasServerStatus;
      return state;
    },

    async isReplaced(pod) {
      const { objects } = await getObjects(kubectl, ['pods', pod.name], parsePods);
      return objects.some(
        ({ metadata, status }) => metadata.uid !== pod.uid && status.phase === 'Running',
      );
    },

    async markRestart() {
      const annotations = { [RESTARTED_AT_ANNOTATION]: wallClock().toISOString() };
      const patch = JSON.stringify({ spec: { template: { metadata: { annotations } } } });
      const result = await kubectl.run(
        ['patch', 'statefulset', name, '--type=merge', '-p', patch],
        DEFAULT_KUBECTL_LIMITS,
      );
      if (result.kind === 'failed') {
        throw new UsageError(
          `cannot patch statefulset/${name}: ${result.reason}; --restart needs the RBAC permission to patch statefulsets`,
        );
      }
    },

    async evict(pod, { namespace, fingerprint }) {
      // Check that the pods are unchanged just before the eviction. The quorum check takes several
      // seconds, during which a node drain or a crash may have stopped another member.
      const latest = await fetchEnsembleKubernetesObjects(kubectl, target).catch(
        returnUsageErrorOrRethrow,
      );
      if (latest instanceof UsageError) return latest.message;
      if (fingerprintStatefulSetAndPods(latest) !== fingerprint)
        return 'the StatefulSet or its pods changed during the quorum check';
      const input = JSON.stringify({
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name: pod.name, namespace },
        deleteOptions: { preconditions: { uid: pod.uid } },
      });
      const path = `/api/v1/namespaces/${namespace}/pods/${pod.name}/eviction`;
      const result = await kubectl.run(['create', '--raw', path, '-f', '-'], {
        ...DEFAULT_KUBECTL_LIMITS,
        input,
      });
      if (result.kind === 'ok') return null;
      const failure = `cannot evict ${pod.name}: ${result.reason}`;
      if (result.why !== 'forbidden') return failure;
      throw new UsageError(`${failure}; request the RBAC permission to create pods/eviction`);
    },
  };
}

/** Returns a UsageError as a value. Any other error is a bug and is rethrown. */
export function returnUsageErrorOrRethrow(error: unknown): UsageError {
  if (error instanceof UsageError) return error;
  throw error;
}
