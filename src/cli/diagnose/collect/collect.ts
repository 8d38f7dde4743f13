import { quote, UsageError } from '../../../common/input/usage-error.ts';
import {
  formatStrategyPatchCommand,
  hasParallelPodManagement,
  mayRecreatePodsFromOldTemplate,
  ROLLING_UPDATE,
} from '../../kubectl/stateful-set.ts';
import { type DetectionOverrides, type DiagnoseTarget, formatTarget } from '../request.ts';
import type { PolicyCheckMemory } from './closed-ports.ts';
import type { ClusterResources } from './cluster-resources.ts';
import {
  type CollectedEnsembleData,
  type CollectedPod,
  MIN_SOCKET_SNAPSHOT_INTERVAL_MS,
  type PodProcSnapshot,
  SIZE_OVERRIDES,
} from './collection.ts';
import {
  detectProfileFromListeners,
  detectProfileFromPods,
  resolveProfile,
} from './detect-profile.ts';
import { findLoggedDivergence } from './divergence-log.ts';
import { listPublishedAddresses, listPublishedNames } from './endpoints.ts';
import { fetchClusterResources } from './fetch-resources.ts';
import { collectOrReportGap } from './gaps.ts';
import type { KubeletRequests } from './kubelet-requests.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';
import { resolveMemberLists } from './member-lists.ts';
import { fetchNodes } from './nodes.ts';
import {
  createMissingPodPlaceholder,
  extractPodStatusAndConfig,
  summarizePodStatus,
} from './pod-details.ts';
import { findPortDifferences, replacePorts } from './ports-in-use.ts';
import { EMPTY_POD_STATUS_RESPONSES, queryPodStatusEndpoints } from './query-pod.ts';
import {
  createPodSocketReader,
  type DataCollectionDependencies,
  isPodRunning,
} from './read-pod.ts';

export interface DataCollectionOptions {
  readonly target: DiagnoseTarget;
  readonly overrides: DetectionOverrides;
  readonly debugImage: string | null;
  /** If false, only the quorum state and the obstacles to rejoining are collected, without logs and events. */
  readonly explain: boolean;
  /** If true, the explanation of a failure includes the changes to the pods and their ConfigMaps. */
  readonly findsChanges?: boolean;
  /** Lets repeated inspections share their test connections, and notice a port that a replacement has closed. */
  readonly policyMemory?: PolicyCheckMemory;
}

/**
 * Extra waiting time between the two snapshots of a pod's sockets. A timer can fire slightly early,
 * and snapshots that are too close together cannot be compared.
 */
const TIMER_MARGIN_MS = 50;

/**
 * Collects the data for a diagnosis: two socket snapshots of each pod and the status of each
 * server. Rejects with a UsageError if it is unknown which system the pods run. All other failures
 * are recorded in the result. `addResourceChecks` then judges the returned Kubernetes objects.
 */
export async function collectEnsembleData(
  located: EnsembleKubernetesObjects,
  { target, overrides, debugImage, explain, findsChanges = false }: DataCollectionOptions,
  kubelets: KubeletRequests,
  dependencies: DataCollectionDependencies,
): Promise<{ readonly collection: CollectedEnsembleData; readonly resources: ClusterResources }> {
  const { kubectl, onProgress, wallClock, clock, delay } = dependencies;
  const at = wallClock().toISOString();
  const names = selectMembers(located, overrides.members);
  const fromPods = detectProfileFromPods(located);
  // `resolveProfile` throws if it is unknown which system the pods run. Check that before any
  // `kubectl exec`, unless `--profile=auto` may still detect the system from listening ports.
  if (!overrides.auto) resolveProfile(fromPods, overrides);
  onProgress(`reading ${names.length} pods`);
  const gaps: string[] = [];
  const fetchingNodes = collectOrReportGap(
    (message) => gaps.push(message),
    'the nodes',
    [],
    async () => {
      const nodes = explain ? await fetchNodes(kubectl, located.pods) : [];
      for (const { name, isLost } of nodes) if (isLost) kubelets.skipLostNode(name);
      return nodes;
    },
  );
  const members = names.map((name) =>
    startPodCollection(name, located, debugImage, kubelets, dependencies),
  );
  const firstReads = Promise.all(members.map(({ first }) => first));
  const detected =
    overrides.auto && fromPods.kind === 'unknown'
      ? detectProfileFromListeners(await firstReads, overrides.ports)
      : fromPods;
  const profile = resolveProfile(detected, overrides);
  const interval = firstReads.then((reads) => {
    const lastMs = Math.max(...reads.map((read) => (read.kind === 'read' ? read.endMs : 0)));
    return delay(Math.max(0, lastMs + MIN_SOCKET_SNAPSHOT_INTERVAL_MS + TIMER_MARGIN_MS - clock()));
  });
  const collecting = Promise.all(
    members.map(async (member) => {
      const { name, pod, read, attempt } = member;
      const first = await member.first;
      // A diagnosis queries each pod without waiting for one that hangs. An eviction needs the most
      // recent status of all members, so a rollout queries them together.
      if (!explain) await firstReads;
      const isReachable = isPodRunning(pod) && !kubelets.isUnreachable(pod);
      // The status requests are sent between the two socket snapshots, so that the responses and
      // the sockets describe the same period.
      const [{ gaps: statusGaps, ...responses }, second, divergenceLine] = await Promise.all([
        isReachable
          ? attempt('the ports in use', EMPTY_POD_STATUS_RESPONSES, () =>
              queryPodStatusEndpoints({
                ...dependencies,
                kubectl: kubelets.getClient(pod),
                pod,
                profile: replacePorts(
                  profile,
                  findPortDifferences(name, first, profile, detected, overrides),
                ),
                serverClient: overrides.serverClient,
                login: overrides,
                sockets: first,
                readsHistory: findsChanges,
              }),
            )
          : EMPTY_POD_STATUS_RESPONSES,
        // Skip the second socket snapshot if the first one failed, because another attempt would
        // probably wait for the same timeout.
        interval.then(() => (first.kind === 'failed' ? first : read())),
        explain && isReachable
          ? attempt("the server's log", null, () =>
              findLoggedDivergence(kubelets.getClient(pod), pod, profile),
            )
          : null,
      ]);
      const placeholder = createMissingPodPlaceholder(name);
      const described =
        pod === undefined
          ? placeholder
          : await attempt<Omit<CollectedPod, 'srvr' | 'server' | 'envoy' | 'report' | 'reads'>>(
              "the pod's configuration",
              { ...placeholder, facts: summarizePodStatus(pod) },
              () => extractPodStatusAndConfig(pod, located, profile, at),
            );
      return {
        gaps: [...member.gaps, ...statusGaps],
        collected: {
          ...described,
          ...responses,
          // A rollout causes short-lived findings itself, and needs only the one that explains a refusal.
          ...(!explain && {
            sidecarState: undefined,
            sidecarFindings: responses.sidecarFindings?.filter(
              ({ code }) => code === 'quorum-at-risk',
            ),
          }),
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
  const [pods, { resources, unreadKinds, gaps: resourceGaps }, nodes] = await Promise.all([
    collecting,
    fetchClusterResources(kubectl, located, profile, countVoters, explain ? 'all' : 'rejoin'),
    fetchingNodes,
  ]);
  const dnsNames = listPublishedNames(resources);
  const publishedAddresses = listPublishedAddresses(resources);
  const collection: CollectedEnsembleData = {
    at,
    target: formatTarget(target),
    namespace: located.namespace,
    profile: detected,
    size:
      overrides.members === null
        ? located.size
        : { kind: 'known', members: overrides.members.length, by: SIZE_OVERRIDES.members },
    pods: pods.map(({ collected }) => {
      const { facts } = collected;
      const zone = nodes.find(({ name }) => name === facts.node)?.zone;
      const dnsName = dnsNames.get(facts.name);
      const published = facts.addresses.filter((one) => publishedAddresses.includes(one));
      const isPartlyPublished = published.length > 0 && published.length < facts.addresses.length;
      return {
        ...collected,
        facts: {
          ...facts,
          ...(zone && { zone }),
          ...(dnsName && { dnsName }),
          ...(isPartlyPublished && { publishedAddresses: published }),
        },
      };
    }),
    isParallel: located.set !== null && hasParallelPodManagement(located.set),
    ...(located.set !== null &&
      mayRecreatePodsFromOldTemplate(located.set) && {
        strategyPatch: formatStrategyPatchCommand(located.set, ROLLING_UPDATE),
      }),
    surroundings: [],
    ...(unreadKinds.length > 0 && { unreadKinds }),
    clientServices: [],
    gaps: [...located.gaps, ...pods.flatMap((pod) => pod.gaps), ...resourceGaps, ...gaps],
    damage: [],
  };
  return { collection, resources };
}

const FAILED_SNAPSHOT: PodProcSnapshot = {
  kind: 'failed',
  why: 'unreadable',
  reason: 'an internal error occurred in quorum-probe',
};

/** Starts the first snapshot of a pod's sockets, and returns the means to read its other sources. */
function startPodCollection(
  name: string,
  { pods }: EnsembleKubernetesObjects,
  debugImage: string | null,
  kubelets: KubeletRequests,
  dependencies: DataCollectionDependencies,
) {
  const pod = pods.find(({ metadata }) => metadata.name === name);
  const gaps: string[] = [];
  const attempt = <T>(source: string, unknown: T, collect: () => T | Promise<T>): Promise<T> =>
    collectOrReportGap((message) => gaps.push(message), `${name}: ${source}`, unknown, collect);
  const reader = createPodSocketReader(dependencies, kubelets, pod, debugImage);
  const read = () => attempt('the sockets', FAILED_SNAPSHOT, async () => (await reader)());
  return { name, pod, gaps, attempt, read, first: read() };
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
