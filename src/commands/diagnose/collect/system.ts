import { Problem } from '../../../config/problem.ts';
import { blaming } from '../../../config/sources.ts';
import { builtIn, checkPorts, portOverride } from '../../../config/values.ts';
import type { PodObject } from '../../../kubernetes/objects.ts';
import { settingsOfServers } from '../../../kubernetes/server-settings.ts';
import type { Profile } from '../../../model/profile.ts';
import { saidPorts } from '../../../profiles/from-settings.ts';
import { type PortOverride, portsText, withPorts } from '../../../profiles/index.ts';
import {
  MESH_CONTAINERS,
  recogniseContainers,
  recogniseListeners,
  showsSystem,
  TELLING_PORTS,
} from '../../../profiles/recognise.ts';
import type { GivenByHand } from '../arguments.ts';
import type { KnownProfile, PodRead } from './collection.ts';
import type { Located } from './locate.ts';
import { declaredPorts, isProbeContainer, runningContainers, serverContainer } from './pods.ts';
import { tableIn } from './read-pod.ts';

/** The system of the pods, by their images, commands and ports. */
export function systemOf({ pods, configMaps }: Pick<Located, 'pods' | 'configMaps'>): KnownProfile {
  const containers = pods.flatMap((pod) =>
    runningContainers(pod)
      .filter((one) => !isProbeContainer(one) && !MESH_CONTAINERS.has(one.name))
      .map(serverContainer),
  );
  const found = recogniseContainers(containers);
  if (found.kind === 'known') {
    const { profile: name, by } = found;
    return known(name, by, portsShown(pods, configMaps, name));
  }
  const reason =
    found.kind === 'several'
      ? `the pods may run ${found.profiles.join(' or ')}`
      : 'no image, command or port of the pods names a known system';
  return { kind: 'unknown', reason };
}

function known(name: string, by: string, ports: PortOverride): KnownProfile {
  const text = portsText(ports);
  return { kind: 'known', name, by, ...(text === null ? {} : { ports: text }) };
}

/** The ports that the settings and declared ports of the pods' servers say, where they are not the profile's. */
function portsShown(
  pods: Located['pods'],
  configMaps: Located['configMaps'],
  name: string,
): PortOverride {
  const profile = builtIn(name);
  const servers = pods
    .flatMap(runningContainers)
    .filter((one) => showsSystem(name, serverContainer(one)));
  const [own, files] = settingsOfServers(servers, configMaps, configMaps);
  return saidPorts(profile, [own, files], servers.flatMap(declaredPorts)).ports;
}

/** The system of the pods by the ports that listen in them. */
export function systemByListeners(
  reads: readonly PodRead[],
  ports: PortOverride | null,
): KnownProfile {
  const counted = [...TELLING_PORTS, ...[...(ports?.values() ?? [])].flat()];
  const watched = { counted, peer: [], capture: [], markers: [] };
  const hosts = reads.flatMap((read) =>
    read.kind === 'read' ? [tableIn(read.files, watched).listeners] : [],
  );
  if (hosts.length === 0) {
    const [why] = reads.flatMap((read) => (read.kind === 'failed' ? [read.reason] : []));
    return { kind: 'unknown', reason: `no pod's sockets can be read: ${why ?? 'there is none'}` };
  }
  const found = recogniseListeners(hosts, ports ?? undefined);
  if (found.kind === 'known') return known(found.name, found.by, found.ports ?? new Map());
  const reason =
    found.kind === 'unclear'
      ? `in the pods ${found.why}: it may be ${found.profiles.join(' or ')}`
      : 'nothing listens on a port of a known system in the pods';
  return { kind: 'unknown', reason };
}

/**
 * The profile that was given, or else the one of the system that the pods show, with the ports that they show and those
 * that were given. Throws a Problem where there is none.
 */
export function profileFor(shown: KnownProfile, given: GivenByHand): Profile {
  if (given.profile === null && shown.kind === 'unknown') {
    throw new Problem(`the system is not known: ${shown.reason}; give --profile`);
  }
  const profile = given.profile ?? builtIn(shown.kind === 'known' ? shown.name : '');
  const isShown = shown.kind === 'known' && shown.name === profile.name;
  const own =
    isShown && shown.ports !== undefined
      ? withPorts(profile, portOverride.parse(shown.ports))
      : profile;
  const { ports } = given;
  if (ports === null) return own;
  blaming('--ports', () => checkPorts(own, ports));
  return withPorts(own, ports);
}

export interface ProxyAdmin {
  readonly container: string;
  readonly port: number;
}

/** The container of the pod's mesh proxy and its admin port; `null` where there is none that is understood. */
export function proxyOf(pod: PodObject): ProxyAdmin | null {
  const [proxy] = runningContainers(pod).flatMap(({ name }) => {
    const port = MESH_CONTAINERS.get(name) ?? null;
    return port === null ? [] : [{ container: name, port }];
  });
  return proxy ?? null;
}

/**
 * Where the probe of the pod answers that watches this system, or that does not name one; `null` where there
 * is none.
 */
export function probePortOf(pod: PodObject, profile: Profile): number | null {
  const probes = runningContainers(pod).filter(isProbeContainer);
  const probe =
    probes.find((one) => watchedSystem(one) === profile.name) ??
    probes.find((one) => watchedSystem(one) === null);
  return probe === undefined ? null : (probe.ports?.[0]?.containerPort ?? PROBE_PORT);
}

function watchedSystem({ env }: ReturnType<typeof runningContainers>[number]): string | null {
  return (env ?? []).find(({ name }) => name === 'QUORUM_PROBE_PROFILE')?.value ?? null;
}

const PROBE_PORT = 4_888;
