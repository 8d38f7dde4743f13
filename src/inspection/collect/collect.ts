import { quote, UsageError } from '../../config/usage-error.ts';
import { type DetectionOverrides, type DiagnoseTarget, formatTarget } from '../request.ts';
import {
  type CollectedEnsembleData,
  MIN_SOCKET_SNAPSHOT_INTERVAL_MS,
  SIZE_OVERRIDES,
} from './collection.ts';
import {
  detectProfileFromListeners,
  detectProfileFromPods,
  resolveProfile,
} from './detect-profile.ts';
import { findLoggedDivergence } from './divergence-log.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';
import { resolveMemberLists } from './member-lists.ts';
import { createMissingPodPlaceholder, extractPodStatusAndConfig } from './pod-details.ts';
import { findPortDifferences, replacePorts } from './ports-in-use.ts';
import { EMPTY_POD_STATUS_RESPONSES, queryPodStatusEndpoints } from './query-pod.ts';
import {
  createPodSocketReader,
  type DataCollectionDependencies,
  isPodRunning,
} from './read-pod.ts';
import { findKubernetesMisconfigurations } from './resource-checks.ts';
import { fetchZonesByNode } from './zones.ts';

export interface DataCollectionOptions {
  readonly target: DiagnoseTarget;
  readonly overrides: DetectionOverrides;
  readonly debugImage: string | null;
  /** If false, only the quorum state is collected, without logs, events and related Kubernetes objects. */
  readonly explain: boolean;
}

/**
 * Extra waiting time between the two snapshots of a pod's sockets. A timer can fire slightly early,
 * and snapshots that are too close together cannot be compared.
 */
const TIMER_MARGIN_MS = 50;

/**
 * Collects the data for a diagnosis: two socket snapshots of each pod and the status of each
 * server. Rejects with a UsageError if it is unknown which system the pods run. All other failures
 * are recorded in the result.
 */
export async function collectEnsembleData(
  located: EnsembleKubernetesObjects,
  { target, overrides, debugImage, explain }: DataCollectionOptions,
  dependencies: DataCollectionDependencies,
): Promise<CollectedEnsembleData> {
  const { kubectl, onProgress, wallClock, clock, delay } = dependencies;
  const at = wallClock().toISOString();
  const names = selectMembers(located, overrides.members);
  const fromPods = detectProfileFromPods(located);
  // `resolveProfile` throws if it is unknown which system the pods run. Check that before any
  // `kubectl exec`, unless `--profile=auto` may still detect the system from listening ports.
  if (!overrides.auto) resolveProfile(fromPods, overrides);
  onProgress(`reading ${names.length} pods`);
  const members = await Promise.all(
    names.map(async (name) => {
      const pod = located.pods.find(({ metadata }) => metadata.name === name);
      const read = await createPodSocketReader(dependencies, pod, debugImage);
      return { name, pod, read, first: await read() };
    }),
  );
  const firstReads = members.map(({ first }) => first);
  const detected =
    overrides.auto && fromPods.kind === 'unknown'
      ? detectProfileFromListeners(firstReads, overrides.ports)
      : fromPods;
  const profile = resolveProfile(detected, overrides);
  const lastMs = Math.max(...firstReads.map((read) => (read.kind === 'read' ? read.endMs : 0)));
  const interval = delay(
    Math.max(0, lastMs + MIN_SOCKET_SNAPSHOT_INTERVAL_MS + TIMER_MARGIN_MS - clock()),
  );
  const collecting = Promise.all(
    members.map(async ({ name, pod, read, first }) => {
      // The status requests are sent between the two socket snapshots, so that the responses and
      // the sockets describe the same period.
      const [{ gaps, ...responses }, second, divergenceLine] = await Promise.all([
        isPodRunning(pod)
          ? queryPodStatusEndpoints({
              ...dependencies,
              pod,
              profile: replacePorts(
                profile,
                findPortDifferences(name, first, profile, detected, overrides),
              ),
              serverClient: overrides.serverClient,
            })
          : EMPTY_POD_STATUS_RESPONSES,
        // Skip the second socket snapshot if the first one failed, because another attempt would
        // probably wait for the same timeout.
        interval.then(() => (first.kind === 'failed' ? first : read())),
        explain && isPodRunning(pod) ? findLoggedDivergence(kubectl, pod, profile) : null,
      ]);
      const described =
        pod === undefined
          ? createMissingPodPlaceholder(name)
          : extractPodStatusAndConfig(pod, located, profile, at);
      return {
        gaps,
        collected: {
          ...described,
          ...responses,
          ...(divergenceLine !== null && { divergenceLine }),
          reads: [first, second] as const,
        },
      };
    }),
  );
  const countVoters = async (): Promise<number | null> => {
    const declared = overrides.size ?? overrides.members?.length;
    if (declared !== undefined) return declared - overrides.observers.length;
    const collected = (await collecting).map((pod) => pod.collected);
    const list = resolveMemberLists(collected, profile)?.reference;
    if (list !== undefined) return list.voters.length + list.externalVoters;
    return located.size.kind === 'known' ? located.size.members - overrides.observers.length : null;
  };
  const [pods, resources, zones] = await Promise.all([
    collecting,
    explain
      ? findKubernetesMisconfigurations(kubectl, located, profile, countVoters())
      : { surroundings: [], gaps: [] },
    explain ? fetchZonesByNode(kubectl, located.pods) : null,
  ]);
  return {
    at,
    target: formatTarget(target),
    namespace: located.namespace,
    profile: detected,
    size:
      overrides.members === null
        ? located.size
        : { kind: 'known', members: overrides.members.length, by: SIZE_OVERRIDES.members },
    pods: pods.map(({ collected }) => {
      const zone = zones?.get(collected.facts.node ?? '');
      return zone === undefined ? collected : { ...collected, facts: { ...collected.facts, zone } };
    }),
    surroundings: resources.surroundings,
    gaps: [...located.gaps, ...pods.flatMap(({ gaps }) => gaps), ...resources.gaps],
    damage: [],
  };
}

/**
 * Returns the pod names from `--members`, or all pod names if the flag is not set. Throws a
 * UsageError if a name is neither an existing nor an expected pod.
 */
function selectMembers(
  { names }: EnsembleKubernetesObjects,
  selected: readonly string[] | null,
): readonly string[] {
  if (selected === null) return names;

  const unknown = selected.find((name) => !names.includes(name));
  if (unknown === undefined) return selected;
  throw new UsageError(
    `--members: ${quote(unknown)} is not among the pods found: ${names.join(', ')}`,
  );
}

/**
 * Replaces the detected system and member count with the values from the command line, such as
 * `--profile` and `--ensemble-size`.
 */
export function applyDetectionOverrides(
  collection: CollectedEnsembleData,
  { profile, size }: DetectionOverrides,
): CollectedEnsembleData {
  const detected = collection.profile;
  const matching = detected.kind === 'known' && detected.name === profile?.name ? detected : {};
  return {
    ...collection,
    profile:
      profile === null
        ? detected
        : { ...matching, kind: 'known', name: profile.name, by: '--profile' },
    size:
      size === null
        ? collection.size
        : { kind: 'known', members: size, by: SIZE_OVERRIDES.ensembleSize },
  };
}
