import { setTimeout as delay } from 'node:timers/promises';
import { getStopRequirements } from '../../agent/evidence/server/stop-requirements.ts';
import { isPeerPort } from '../../common/model/profile.ts';
import { acceptsConnectionsAt } from '../../common/model/socket.ts';
import { createKubectl } from '../kubectl/kubectl.ts';
import { isAmbientPod } from '../kubectl/mesh-redirection.ts';
import {
  analyzeEnsemble,
  type EnsembleAnalysis,
  type ParsedEnsembleData,
} from './analyze/analyze.ts';
import { addResourceChecks } from './checks/resource-checks.ts';
import { fetchSidecarPolicy } from './collect/admitted-sidecar.ts';
import { deriveChangeHistory, fetchChangeHistory } from './collect/changes.ts';
import {
  checkNetworkPolicies,
  createPolicyCheckMemory,
  fetchNetworkPolicies,
  type ListedNetworkPolicies,
  type ObservedMember,
} from './collect/closed-ports.ts';
import {
  applyDetectionOverrides,
  collectEnsembleData,
  type DataCollectionOptions,
} from './collect/collect.ts';
import type { CollectedEnsembleData, NetworkPolicyCheck } from './collect/collection.ts';
import { resolveProfile } from './collect/detect-profile.ts';
import { collectOrReportGap } from './collect/gaps.ts';
import { type KubeletRequests, trackKubeletRequests } from './collect/kubelet-requests.ts';
import {
  addReleasedPods,
  type EnsembleKubernetesObjects,
  fetchEnsembleKubernetesObjects,
} from './collect/locate.ts';
import type { GivenLogin } from './collect/login-advice.ts';
import { listMemberHostNames, usesHostNames } from './collect/member-hosts.ts';
import { fetchMeshResources } from './collect/mesh-resources.ts';
import type { DataCollectionDependencies } from './collect/read-pod.ts';
import { parseCollectedData } from './decode.ts';
import { addLogsAndEvents } from './logs-and-events.ts';
import { type DetectionOverrides, formatTarget } from './request.ts';

/** The current state of an ensemble: its Kubernetes objects, the collected data and their analysis. */
export interface EnsembleInspectionResult extends EnsembleAnalysis {
  readonly login?: GivenLogin;
  readonly located: EnsembleKubernetesObjects;
  readonly collection: CollectedEnsembleData;
  readonly parsed: ParsedEnsembleData;
}

/**
 * The maximum number of kubectl processes that run in parallel. Each process mostly waits for the
 * network, but takes about 60 MB of memory.
 */
const MAX_KUBECTL_PROCESSES = 12;

/**
 * Collects data from an ensemble's pods through kubectl and diagnoses the ensemble. Rejects with a
 * UsageError if the pods cannot be found, or if it is unknown which system they run.
 */
export async function inspectEnsemble(
  request: DataCollectionOptions,
  dependencies: DataCollectionDependencies,
): Promise<EnsembleInspectionResult> {
  const kubelets = trackKubeletRequests(dependencies.kubectl, dependencies.kubeletTimeouts);
  try {
    return await collectAndAnalyze(request, kubelets, dependencies);
  } finally {
    kubelets.end();
  }
}

async function collectAndAnalyze(
  request: DataCollectionOptions,
  kubelets: KubeletRequests,
  dependencies: DataCollectionDependencies,
): Promise<EnsembleInspectionResult> {
  const { target, overrides } = request;
  dependencies.onProgress(`looking up ${formatTarget(target)}`);
  const owned = await fetchEnsembleKubernetesObjects(dependencies.kubectl, target);
  // A rollout must not evict a pod that the StatefulSet does not own, so only a diagnosis includes it.
  const located = request.explain ? await addReleasedPods(dependencies.kubectl, owned) : owned;
  const [{ collection, resources }, policies] = await Promise.all([
    collectEnsembleData(located, request, kubelets, dependencies),
    fetchNetworkPolicies(dependencies.kubectl),
  ]);
  const collected = await addResourceChecks(collection, resources);
  const analyze = (data: CollectedEnsembleData): EnsembleInspectionResult => ({
    located,
    login: overrides,
    collection: data,
    ...analyzeCollectedData(data, overrides),
  });
  const inspection = analyze(applyDetectionOverrides(collected, overrides));
  const explained = await addExplanations(inspection, policies, request, kubelets, dependencies);
  const gaps = [...explained.gaps];
  const networkPolicies = await collectOrReportGap<NetworkPolicyCheck | null>(
    (message) => gaps.push(message),
    'the NetworkPolicies',
    { listError: 'an internal error occurred in quorum-probe' },
    () =>
      checkNetworkPolicies(policies, {
        located,
        profile: inspection.parsed.settings.profile,
        peerPorts: listPeerPortsInUse(inspection.parsed),
        members: listObservedMembers(inspection),
        kubectl: dependencies.kubectl,
        kubelets,
        mesh: explained.meshResources?.isAmbient ? 'istio-ambient' : inspection.diagnosis.mesh,
        usesHostNames: usesHostNames(located, collected),
        hostNames: listMemberHostNames(collected),
        memory: request.policyMemory ?? createPolicyCheckMemory(),
        nowMs: dependencies.clock(),
      }),
  );
  if (networkPolicies !== null) return analyze({ ...explained, networkPolicies, gaps });
  return explained === inspection.collection ? inspection : analyze(explained);
}

/** Reads the logs, events and further objects that the first analysis calls for. */
async function addExplanations(
  inspection: EnsembleInspectionResult,
  networkPolicies: ListedNetworkPolicies,
  request: DataCollectionOptions,
  kubelets: KubeletRequests,
  dependencies: DataCollectionDependencies,
): Promise<CollectedEnsembleData> {
  const { diagnosis, located, collection } = inspection;
  const explainsFailure = request.explain && diagnosis.health !== 'healthy';
  // In ambient mode, a policy can break new connections without any sign in the pods.
  const isAmbient =
    diagnosis.mesh === 'istio-ambient' || located.pods.some((pod) => isAmbientPod(pod));
  const readsMesh = explainsFailure || isAmbient;
  // A rollout needs the policy's name too, if its sidecar may keep a pod from being scheduled.
  const readsSidecarPolicy = collection.pods.some(
    ({ facts, details }) =>
      (explainsFailure && facts.phase === 'Absent') ||
      (details.admittedSidecar && (explainsFailure || details.sidecarRequests)),
  );
  if (!readsMesh && !readsSidecarPolicy) return collection;
  dependencies.onProgress(explainsFailure ? 'reading logs and events' : 'reading the policies');
  const profile = resolveProfile(collection.profile, request.overrides);
  const gaps: string[] = [];
  const reportGap = (message: string) => gaps.push(message);
  const meshRequest = {
    observed: diagnosis.mesh,
    peerPorts: listPeerPortsInUse(inspection.parsed),
    connected: diagnosis.members.flatMap(({ name, report }) => (report?.inQuorum ? name : [])),
    explainsFailure,
    networkPolicies,
  };
  const [withLogs, sidecarPolicy, meshResources, changes] = await Promise.all([
    explainsFailure
      ? addLogsAndEvents(dependencies.kubectl, kubelets, inspection, profile)
      : collection,
    readsSidecarPolicy && fetchSidecarPolicy(dependencies.kubectl, located),
    readsMesh &&
      collectOrReportGap(reportGap, 'the mesh resources', null, () =>
        fetchMeshResources(dependencies.kubectl, located, meshRequest, reportGap),
      ),
    explainsFailure &&
      request.findsChanges &&
      collectOrReportGap(reportGap, 'the changes', deriveChangeHistory(collection), () =>
        fetchChangeHistory(
          dependencies.kubectl,
          located,
          { at: collection.at, profileName: profile.name },
          reportGap,
        ),
      ),
  ]);
  return {
    ...withLogs,
    ...(meshResources && { meshResources }),
    ...(sidecarPolicy && { sidecarPolicy }),
    ...(changes && { changes }),
    gaps: [...withLogs.gaps, ...gaps],
  };
}

function listObservedMembers({
  parsed,
  diagnosis,
}: EnsembleInspectionResult): Map<string, ObservedMember> {
  return new Map(
    parsed.members.flatMap(({ name, addresses, reads, container }) => {
      const report = diagnosis.members.find((member) => member.name === name)?.report;
      if (!report) return [];
      const listeningPorts = (reads.at(-1)?.table.listeners ?? [])
        .filter((row) =>
          addresses.slice(0, 1).some((address) => acceptsConnectionsAt(row, address)),
        )
        .map(({ local }) => local.port);
      const isMeshed = report.mesh.kind !== 'none';
      return [
        [
          name,
          { reader: container, isMeshed, isInQuorum: report.inQuorum === true, listeningPorts },
        ],
      ];
    }),
  );
}

/** A profile can list alternative and optional ports, which a policy need not allow if no member uses them. */
function listPeerPortsInUse({ members, settings: { profile } }: ParsedEnsembleData): number[] {
  const listeners = members.flatMap(({ reads }) => reads.flatMap(({ table }) => table.listeners));
  // The replicas of a primary data server connect to the same port as its clients.
  const hasPrimaries = getStopRequirements(profile).handover !== 'never';
  return profile.ports
    .filter((spec) => isPeerPort(spec) || hasPrimaries)
    .flatMap(({ ports, listens }) => {
      const open = ports.filter((port) => listeners.some(({ local }) => local.port === port));
      return open.length > 0 || listens === 'optional' ? open : ports.slice(0, 1);
    });
}

export function analyzeCollectedData(
  collection: CollectedEnsembleData,
  overrides: DetectionOverrides,
): EnsembleAnalysis & { readonly parsed: ParsedEnsembleData } {
  const parsed = parseCollectedData(collection, overrides);
  return { ...analyzeEnsemble(parsed), parsed };
}

/**
 * Creates the production dependencies for collecting data: the kubectl on the PATH and the real
 * clocks. The caller must call `kubectl.end()` to kill any remaining kubectl processes.
 */
export function createDataCollectionDependencies(
  flags: readonly string[],
  onProgress: (text: string) => void,
): DataCollectionDependencies {
  return {
    kubectl: createKubectl({ program: 'kubectl', flags, concurrency: MAX_KUBECTL_PROCESSES }),
    clock: () => performance.now(),
    wallClock: () => new Date(),
    delay: (ms) => delay(ms),
    onProgress,
  };
}
