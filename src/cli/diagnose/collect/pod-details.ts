import { listDataServerPorts } from '../../../agent/evidence/server/stop-requirements.ts';
import { listClientPorts, type Profile } from '../../../common/model/profile.ts';
import { quoteUntrustedLine } from '../../../common/util/secrets.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { listSecretNames } from '../../kubectl/key-references.ts';
import type { ContainerObject, PodObject } from '../../kubectl/objects.ts';
import {
  isQuorumProbeContainer,
  listConfigMapNames,
  listLongRunningContainers,
  summarizeContainer,
} from '../../kubectl/pods.ts';
import { readServerSettings } from '../../kubectl/server-settings.ts';
import { REVISION_LABEL } from '../../kubectl/stateful-set.ts';
import {
  ADMIN_PORT_BY_MESH_CONTAINER,
  isContainerRunningDataServer,
  isContainerRunningSystem,
} from '../../shared/containers.ts';
import { readDeclaredVoters, readDeclaredWeights } from '../../shared/declared-voters.ts';
import { declaresQuorumTls } from '../../shared/from-settings.ts';
import { findAdmittedSidecar, measureSidecarRequests } from './admitted-sidecar.ts';
import type {
  CollectedPod,
  ContainerState,
  PodFailureDetails,
  PodStatusSummary,
} from './collection.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';
import { listPersistentMounts } from './volumes.ts';

/**
 * `diagnose` ignores a running container's previous exit after this time. The value is twice the
 * kubelet's maximum restart backoff of 5 minutes.
 */
const RECENT_EXIT_MS = 600_000;

const MAX_FINALIZERS = 8;
const MAX_SECRETS = 8;

export const EMPTY_POD_DETAILS: PodFailureDetails = {
  containers: [],
  isTerminating: false,
  unreadyMs: 0,
  events: [],
};

/**
 * Returns the container that runs the monitored server. If no container is recognized, the function
 * returns the first one that is neither quorum-probe nor a mesh proxy.
 */
export function findServerContainer({ spec }: PodObject, profileName: string) {
  const candidates = spec.containers.filter(({ name }) => !isKnownSidecar(name));
  return (
    candidates.find((container) =>
      isContainerRunningSystem(profileName, summarizeContainer(container)),
    ) ?? candidates[0]
  );
}

/** Returns the container that holds the clients' data. It can be the voter's own. */
export function findDataContainer(pod: PodObject, profile: Profile): ContainerObject | undefined {
  const voter = findServerContainer(pod, profile.name);
  if (voter === undefined) return undefined;
  const others = pod.spec.containers.filter((one) => one !== voter && !isKnownSidecar(one.name));
  const candidates =
    listDataServerPorts(profile).length > 0 ? [...others, voter] : [voter, ...others];
  const clientPorts = listClientPorts(profile);
  return (
    candidates.find(({ ports }) =>
      ports?.some(({ containerPort }) => clientPorts.includes(containerPort)),
    ) ??
    candidates.find((one) => isContainerRunningDataServer(profile.name, summarizeContainer(one))) ??
    candidates[0]
  );
}

/** `findDataContainer` falls back to any container, such as an exporter, but this one needs a match. */
function findSeparateDataContainer(pod: PodObject, profile: Profile): ContainerObject | undefined {
  const container = findDataContainer(pod, profile);
  if (container === undefined || container === findServerContainer(pod, profile.name))
    return undefined;
  const summary = summarizeContainer(container);
  const dataPorts = listDataServerPorts(profile);
  const isMatch =
    summary.ports.some((port) => dataPorts.includes(port)) ||
    isContainerRunningDataServer(profile.name, summary);
  return isMatch ? container : undefined;
}

export function isKnownSidecar(name: string): boolean {
  return isQuorumProbeContainer({ name }) || ADMIN_PORT_BY_MESH_CONTAINER.has(name);
}

/** Creates the entry for a member whose pod does not exist. */
export function createMissingPodPlaceholder(name: string): CollectedPod {
  const read = { kind: 'failed', why: 'not-running', reason: 'the pod does not exist' } as const;
  return {
    facts: { ...MISSING_POD_STATUS, name },
    details: EMPTY_POD_DETAILS,
    configuredMembers: null,
    revision: null,
    isSurplus: false,
    reads: [read, read],
    log: null,
    server: null,
    srvr: null,
    envoy: null,
    report: null,
  };
}

/**
 * Extracts a pod's status, container states, revision and configured member list from the Pod
 * object and its ConfigMaps. Durations are measured up to the timestamp `at`.
 */
export function extractPodStatusAndConfig(
  pod: PodObject,
  { configMaps, surplus, set, pods }: EnsembleKubernetesObjects,
  profile: Profile,
  at: string,
) {
  const server = findServerContainer(pod, profile.name);
  const mounted = configMaps.filter(({ metadata }) =>
    listConfigMapNames(pod).includes(metadata.name),
  );
  const settings = readServerSettings(
    server === undefined ? [] : [server],
    mounted,
    mounted,
  ).flat();
  const { listed, isComplete } = readDeclaredVoters(profile.name, settings);
  const weights = readDeclaredWeights(profile.name, settings);
  const members = listed.map(({ host, otherHosts, isObserver }) => ({
    hosts: [host, ...otherHosts],
    voter: !isObserver,
    self: false,
    ...(weights.has(host) && { weight: weights.get(host) }),
  }));
  const missingLabels = Object.entries(set?.spec.selector?.matchLabels ?? {})
    .filter(([key, value]) => pod.metadata.labels?.[key] !== value)
    .map((pair) => sanitizeLine(pair.join('=')));
  const volumes = listPersistentMounts(pod, server);
  const admittedSidecar = findAdmittedSidecar(pod, set);
  const sidecarRequests = measureSidecarRequests(pod, pods);
  return {
    facts: summarizePodStatus(pod),
    details: {
      ...readPodDetails(pod, profile, Date.parse(at)),
      ...(missingLabels.length > 0 && { missingLabels }),
      ...(declaresQuorumTls(profile.name, settings) && { hasQuorumTls: true as const }),
      ...(volumes.length > 0 && { volumes }),
      ...(admittedSidecar && { admittedSidecar }),
      ...(sidecarRequests && { sidecarRequests }),
    },
    configuredMembers: isComplete ? members : null,
    revision: pod.metadata.labels?.[REVISION_LABEL] ?? null,
    isSurplus: surplus.includes(pod.metadata.name),
    log: null,
  };
}

function readPodDetails(pod: PodObject, profile: Profile, nowMs: number): PodFailureDetails {
  const { metadata, spec, status } = pod;
  const findFailedCondition = (type: string) =>
    status.conditions?.find((condition) => condition.type === type && condition.status === 'False');
  const unready = findFailedCondition('Ready');
  // The pod status also shows scheduling failures, evictions and readiness gates. Unlike the
  // corresponding events, the status does not expire and needs no further RBAC permission.
  const events = [
    { reason: 'FailedScheduling', message: findFailedCondition('PodScheduled')?.message },
    { reason: status.reason, message: status.message },
    ...(unready?.reason === 'ReadinessGatesNotReady' ? [unready] : []),
  ];
  const ageMs = measureMs(metadata.creationTimestamp, nowMs);
  return {
    containers: readContainerStates(pod, profile, nowMs),
    ...(ageMs !== null && { ageMs }),
    isTerminating: Boolean(metadata.deletionTimestamp),
    ...(metadata.deletionTimestamp && {
      finalizers: (metadata.finalizers ?? [])
        .slice(0, MAX_FINALIZERS)
        .map((one) => sanitizeLine(one)),
    }),
    ...(!spec.nodeName && spec.schedulerName && { scheduler: sanitizeLine(spec.schedulerName) }),
    unreadyMs: getAgeMs(unready?.lastTransitionTime, nowMs),
    events: events.flatMap(({ reason, message }) =>
      reason && message
        ? [{ reason: sanitizeLine(reason), message: quoteUntrustedLine(message) }]
        : [],
    ),
  };
}

function readContainerStates(pod: PodObject, profile: Profile, nowMs: number): ContainerState[] {
  const server = findServerContainer(pod, profile.name);
  const dataServer = findSeparateDataContainer(pod, profile);
  const longRunning = listLongRunningContainers(pod);
  const statuses = [
    ...(pod.status.initContainerStatuses ?? []),
    ...(pod.status.containerStatuses ?? []),
  ];
  return statuses.map(({ name, ready, restartCount, state, lastState }) => {
    const spec = longRunning.find((container) => container.name === name);
    const isRunning = Boolean(state?.running);
    const exit = state?.terminated ?? lastState?.terminated;
    const isRelevant = exit && (!isRunning || getAgeMs(exit.finishedAt, nowMs) < RECENT_EXIT_MS);
    // With terminationMessagePolicy FallbackToLogsOnError, the message is the end of the log, so
    // only its last line is kept.
    const exitMessage = quoteUntrustedLine(exit?.message?.trimEnd().split('\n').at(-1) ?? '');
    const message = exit?.reason === 'StartError' ? exit.message : state?.waiting?.message;
    const declared = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])].find(
      (one) => one.name === name,
    );
    const secrets = [...new Set(declared && listSecretNames(pod.spec, declared))].slice(
      0,
      MAX_SECRETS,
    );
    return {
      name: sanitizeLine(name),
      role: spec === undefined ? 'init' : spec === server ? 'server' : 'sidecar',
      ...(name === dataServer?.name && { isDataServer: true as const }),
      isRunning,
      isReady: ready ?? isRunning,
      reason: sanitizeLine((state?.waiting ?? state?.terminated)?.reason ?? ''),
      message: quoteUntrustedLine(message ?? ''),
      lastExit: isRelevant
        ? {
            reason: sanitizeLine(exit.reason ?? 'Error'),
            code: exit.exitCode ?? 0,
            ...(exitMessage !== '' && { message: exitMessage }),
          }
        : null,
      ...(isRelevant &&
        isRunning && {
          runs: {
            restarts: restartCount,
            uptimeMs: measureMs(state?.running?.startedAt ?? exit.finishedAt, nowMs),
            lastRunMs: measureMs(exit.startedAt, Date.parse(exit.finishedAt ?? '')),
            hasProbe: Boolean(spec?.['livenessProbe'] ?? spec?.['startupProbe']),
          },
        }),
      memoryLimit: spec?.resources?.limits?.memory?.toString() ?? null,
      ...(secrets.length > 0 && { secrets }),
    };
  });
}

/** Returns the milliseconds since a timestamp, or 0 if the timestamp is missing or invalid. */
function getAgeMs(timestamp: string | null | undefined, nowMs: number): number {
  return measureMs(timestamp, nowMs) ?? 0;
}

/** Returns null if a time is unknown. A container that has never started has the start of 1970 as its start time. */
function measureMs(start: string | null | undefined, endMs: number): number | null {
  const startMs = Date.parse(start ?? '');
  return startMs > 0 && !Number.isNaN(endMs) ? endMs - startMs : null;
}

/** Extracts the parts of a pod's status that a diagnosis shows and saves. */
export function summarizePodStatus({
  metadata: { name },
  spec,
  status,
}: PodObject): PodStatusSummary {
  const addresses = (status.podIPs ?? []).map(({ ip }) => ip);
  const statuses = status.containerStatuses ?? [];
  const ready = (status.conditions ?? []).find(({ type }) => type === 'Ready')?.status;
  return {
    name,
    addresses: addresses.length > 0 ? addresses : status.podIP ? [status.podIP] : [],
    node: spec.nodeName ?? null,
    hostNetwork: spec.hostNetwork === true,
    phase: sanitizeLine(status.phase),
    ready: ready === undefined ? null : ready === 'True',
    troubles: statuses.flatMap(({ name: own, state }) => {
      const reason = state?.waiting?.reason ?? state?.terminated?.reason;
      return reason ? [sanitizeLine(`${own}: ${reason}`)] : [];
    }),
    restarts: statuses.reduce((sum, { restartCount }) => sum + restartCount, 0),
  };
}

/** The status of a member whose pod does not exist. */
const MISSING_POD_STATUS: Omit<PodStatusSummary, 'name'> = {
  addresses: [],
  node: null,
  hostNetwork: false,
  phase: 'Absent',
  ready: null,
  troubles: [],
  restarts: 0,
};
