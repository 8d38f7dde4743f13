import {
  detectSystemFromListeningPorts,
  KNOWN_SYSTEM_PORTS,
} from '../../../agent/config/listening-ports.ts';
import { getBuiltInProfile } from '../../../agent/config/profile-names.ts';
import { withErrorContext } from '../../../agent/config/sources.ts';
import { UsageError } from '../../../common/input/usage-error.ts';
import { portOverrideOptionType, validatePortOverrides } from '../../../common/input/values.ts';
import {
  formatPorts,
  overridePorts,
  type PortOverride,
  type Profile,
} from '../../../common/model/profile.ts';
import { PROFILES } from '../../../systems/index.ts';
import { addBuiltInLogRules } from '../../../systems/logs.ts';
import type { ContainerObject, PodObject } from '../../kubectl/objects.ts';
import {
  isQuorumProbeContainer,
  listDeclaredPorts,
  listLongRunningContainers,
  summarizeContainer,
} from '../../kubectl/pods.ts';
import { readServerSettings } from '../../kubectl/server-settings.ts';
import { selectUsedConfigMaps } from '../../kubectl/used-config-maps.ts';
import {
  ADMIN_PORT_BY_MESH_CONTAINER,
  type ContainerSummary,
  detectSystemFromContainers,
  isContainerRunningDataServer,
  isContainerRunningSystem,
} from '../../shared/containers.ts';
import { readDeclaredPorts } from '../../shared/declared-ports.ts';
import type { DetectionOverrides } from '../request.ts';
import type { DetectedProfile, PodProcSnapshot } from './collection.ts';
import { type ConfiguredPodSpec, type EnsembleKubernetesObjects, listPodSpecs } from './locate.ts';
import { parseSocketTable } from './read-pod.ts';

/** Detects which clustered system the pods run from their images, commands and container ports. */
export function detectProfileFromPods({
  configMaps,
  set = null,
  pendingTemplate,
  ...located
}: Pick<EnsembleKubernetesObjects, 'pods' | 'configMaps'> &
  Partial<Pick<EnsembleKubernetesObjects, 'set' | 'pendingTemplate'>>): DetectedProfile {
  const pods = listPodSpecs({ pods: located.pods, set });
  const containers = pods.flatMap((pod) =>
    listLongRunningContainers(pod)
      .filter((one) => !isQuorumProbeContainer(one) && !ADMIN_PORT_BY_MESH_CONTAINER.has(one.name))
      .map(summarizeContainer),
  );
  const found = detectSystemFromContainers(containers);
  if (found.kind === 'known') {
    const { profile: name, by } = found;
    const ports = detectNextPorts(pods, configMaps, pendingTemplate, name);
    const others = listPortsInPodSpecs(pods, configMaps, name).filter(
      (text) => text !== formatPorts(ports),
    );
    return {
      ...createDetectedProfile(name, by, ports),
      ...(others.length > 0 && { portsInPodSpecs: others }),
    };
  }
  const reason =
    found.kind === 'several'
      ? `the pods may run ${found.profiles.join(' or ')}`
      : explainUnknownContainers(containers);
  return { kind: 'unknown', reason };
}

function explainUnknownContainers(containers: readonly ContainerSummary[]): string {
  const profile = [...PROFILES.values()].find(({ name }) =>
    containers.some((container) => isContainerRunningDataServer(name, container)),
  );
  return profile === undefined
    ? 'the images, commands and ports of the pods do not match any supported system'
    : `they seem to run data servers without ${profile.title}, and data servers in a StatefulSet of their own are not supported. If they do run a clustered system, its name is needed`;
}

function createDetectedProfile(name: string, by: string, ports: PortOverride): DetectedProfile {
  const text = formatPorts(ports);
  return { kind: 'known', name, by, ...(text === null ? {} : { ports: text }) };
}

/** Returns the ports of a pod that starts now. `findPortDifferences` compares them with those in use. */
function detectNextPorts(
  pods: readonly Pick<PodObject, 'spec'>[],
  configMaps: ConfiguredPodSpec['configMaps'],
  template: ConfiguredPodSpec | undefined,
  name: string,
): PortOverride {
  // A template with an unrecognized image would seem to have the default ports.
  if (template?.spec.containers.some((one) => isServerContainer(one, name)))
    return detectPorts([template], template.configMaps, name);
  return detectPorts(
    pods,
    pods.flatMap(({ spec }) => selectUsedConfigMaps(spec, configMaps)),
    name,
  );
}

/** A sidecar's settings name the system too, but its ports are not the server's. */
function isServerContainer(container: ContainerObject, name: string): boolean {
  return (
    !isQuorumProbeContainer(container) &&
    isContainerRunningSystem(name, summarizeContainer(container))
  );
}

/**
 * Returns the non-default ports that the servers use, according to their configuration and their
 * declared container ports.
 */
function detectPorts(
  pods: readonly Pick<PodObject, 'spec'>[],
  configMaps: EnsembleKubernetesObjects['configMaps'],
  name: string,
): PortOverride {
  const profile = getBuiltInProfile(name);
  const servers = pods
    .flatMap(listLongRunningContainers)
    .filter((one) => isServerContainer(one, name));
  const [own, files] = readServerSettings(servers, configMaps, configMaps);
  return readDeclaredPorts(profile, [own, files], servers.flatMap(listDeclaredPorts)).ports;
}

const MAX_PORT_VARIANTS = 8;

/** Lists the non-default ports that each pod's spec and ConfigMaps name for its server, or pass to its sidecar. */
function listPortsInPodSpecs(
  pods: readonly Pick<PodObject, 'spec'>[],
  configMaps: ConfiguredPodSpec['configMaps'],
  name: string,
): string[] {
  const texts = pods.flatMap((pod) => [
    ...[[], selectUsedConfigMaps(pod.spec, configMaps)].flatMap(
      (maps) => formatPorts(detectPorts([pod], maps, name)) ?? [],
    ),
    ...listLongRunningContainers(pod)
      .filter(isQuorumProbeContainer)
      .flatMap(({ env }) => env?.find((one) => one.name === 'QUORUM_PROBE_PORTS')?.value ?? []),
  ]);
  return [...new Set(texts.flat())].filter(isValidPortList).slice(0, MAX_PORT_VARIANTS);
}

function isValidPortList(text: string): boolean {
  try {
    portOverrideOptionType.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Detects which clustered system the pods run from the ports on which they listen. */
export function detectProfileFromListeners(
  reads: readonly PodProcSnapshot[],
  ports: PortOverride | null,
): DetectedProfile {
  const counted = [...KNOWN_SYSTEM_PORTS, ...[...(ports?.values() ?? [])].flat()];
  const watched = { counted, peer: [], capture: [], markers: [] };
  const hosts = reads.flatMap((read) =>
    read.kind === 'read' ? [parseSocketTable(read.files, watched).listeners] : [],
  );
  if (hosts.length === 0) {
    const [why] = reads.flatMap((read) => (read.kind === 'failed' ? [read.reason] : []));
    return {
      kind: 'unknown',
      reason: `no pod's sockets can be read: ${why ?? 'no pod was found'}`,
    };
  }
  const found = detectSystemFromListeningPorts(hosts, ports ?? undefined);
  if (found.kind === 'known')
    return createDetectedProfile(found.name, found.by, found.ports ?? new Map());
  const reason =
    found.kind === 'unclear'
      ? `the pods may run ${found.profiles.join(' or ')} (${found.why})`
      : 'no pod listens on a port of a supported system';
  return { kind: 'unknown', reason };
}

/**
 * Returns the profile, which describes the ports and quorum rules of the system that the pods run.
 * `--profile` and `--ports` take precedence over detected values. Throws a UsageError if the system
 * is unknown.
 */
export function resolveProfile(
  detected: DetectedProfile,
  overrides: Pick<DetectionOverrides, 'profile' | 'ports'>,
): Profile {
  if (overrides.profile === null && detected.kind === 'unknown') {
    throw new UsageError(
      `cannot detect which system the pods run: ${detected.reason}; set --profile`,
    );
  }
  const chosen =
    overrides.profile ?? getBuiltInProfile(detected.kind === 'known' ? detected.name : '');
  const profile = addBuiltInLogRules(chosen);
  const isDetected = detected.kind === 'known' && detected.name === profile.name;
  const own =
    isDetected && detected.ports !== undefined
      ? overridePorts(profile, portOverrideOptionType.parse(detected.ports))
      : profile;
  const { ports } = overrides;
  if (ports === null) return own;
  withErrorContext('--ports', () => validatePortOverrides(own, ports));
  return overridePorts(own, ports);
}

interface MeshProxyAdminEndpoint {
  readonly container: string;
  readonly port: number;
}

/** Returns the mesh proxy's container and admin port, or null if the pod has no supported proxy. */
export function findMeshProxy(pod: PodObject): MeshProxyAdminEndpoint | null {
  const [proxy] = listLongRunningContainers(pod).flatMap(({ name }) => {
    const port = ADMIN_PORT_BY_MESH_CONTAINER.get(name) ?? null;
    return port === null ? [] : [{ container: name, port }];
  });
  return proxy ?? null;
}

/**
 * Returns the HTTP port of the pod's quorum-probe sidecar that monitors the given system, or null
 * if the pod has no such sidecar.
 */
export function findQuorumProbeSidecarPort(pod: PodObject, profile: Profile): number | null {
  return findQuorumProbeSidecar(pod, profile)?.port ?? null;
}

export function findQuorumProbeSidecar(
  pod: PodObject,
  profile: Profile,
): { readonly container: ContainerObject; readonly port: number } | null {
  const probes = listLongRunningContainers(pod).filter(isQuorumProbeContainer);
  const container =
    probes.find((one) => getProbeProfileName(one) === profile.name) ??
    probes.find((one) => getProbeProfileName(one) === null);
  return container ? { container, port: container.ports?.[0]?.containerPort ?? PROBE_PORT } : null;
}

function getProbeProfileName({ env }: ContainerObject): string | null {
  return (env ?? []).find(({ name }) => name === 'QUORUM_PROBE_PROFILE')?.value ?? null;
}

const PROBE_PORT = 4_888;
