/**
 * Finds the ports on which the servers really run. A server reads its configuration only when it
 * starts, so a ConfigMap can name other ports than those that a running pod uses.
 */

import { portOverrideOptionType } from '../../config/values.ts';
import { isPeerPort, type PortSpec, type Profile } from '../../model/profile.ts';
import { isLoopback, type SocketTable } from '../../model/socket.ts';
import { overridePorts, PROFILES } from '../../profiles/index.ts';
import { joinWithAnd } from '../../util/terminal.ts';
import type { DetectionOverrides } from '../request.ts';
import { createResourceFinding } from './cluster-resources.ts';
import type {
  CollectedPod,
  DetectedProfile,
  KubernetesResourceProblem,
  PodProcSnapshot,
} from './collection.ts';
import { parseSocketTable } from './read-pod.ts';

/** A pod that listens on other ports than the configuration names for one purpose. */
export interface PortDifference {
  readonly pod: string;
  readonly configured: PortSpec;
  readonly inUse: readonly number[];
}

/**
 * Compares a pod's listeners with the configured ports. If the pod listens on none of the ports for
 * one purpose, the function tries the ports that the pod specs declare, and then the defaults.
 */
export function findPortDifferences(
  pod: string,
  read: PodProcSnapshot,
  profile: Profile,
  detected: DetectedProfile,
  overrides: DetectionOverrides,
): PortDifference[] {
  const base = overrides.profile ?? PROFILES.get(profile.name) ?? profile;
  const declared = detected.kind === 'known' && detected.name === profile.name ? detected : null;
  const alternatives = [
    ...(declared?.portsInPodSpecs ?? []).map((text) =>
      overridePorts(base, portOverrideOptionType.parse(text)),
    ),
    base,
  ];
  const open = listListeningPorts(read);
  const configuredPorts = profile.ports.flatMap(({ ports }) => ports);
  return profile.ports.flatMap((configured) => {
    const { role, ports } = configured;
    if (overrides.ports?.has(role) || ports.some((port) => open.has(port))) return [];
    const inUse = alternatives
      .map((other) => other.ports.find((spec) => spec.role === role)?.ports ?? [])
      .map((numbers) => numbers.filter((port) => !configuredPorts.includes(port)))
      .find((numbers) => numbers.some((port) => open.has(port)));
    return inUse === undefined ? [] : [{ pod, configured, inUse }];
  });
}

/** Returns the profile with the ports of one pod in place of the configured ones. */
export function replacePorts(profile: Profile, differences: readonly PortDifference[]): Profile {
  const ports = differences.map(({ configured, inUse }) => [configured.role, inUse] as const);
  return ports.length === 0 ? profile : overridePorts(profile, new Map(ports));
}

/** Returns the profile with the ports of all pods in addition to the configured ones. */
export function addPorts(profile: Profile, differences: readonly PortDifference[]): Profile {
  const ports = profile.ports.map((spec) => {
    const own = differences.filter(({ configured }) => configured.role === spec.role);
    return { ...spec, ports: [...new Set([...own.flatMap(({ inUse }) => inUse), ...spec.ports])] };
  });
  return { ...profile, ports };
}

/** Reports ports that will change when the pods restart. Returns null if there are none. */
export function describePortChange(
  differences: readonly PortDifference[],
): KubernetesResourceProblem | null {
  if (differences.length === 0) return null;
  const pods = joinWithAnd([...new Set(differences.map(({ pod }) => pod))]);
  const evidence = differences.map(
    ({ pod, configured, inUse }) =>
      `${pod}: the ${configured.title} is ${inUse.join(' or ')}, but the configuration says ${configured.ports.join(' or ')}`,
  );
  if (!differences.some(({ configured }) => isPeerPort(configured))) {
    return createResourceFinding({
      code: 'client-port-changed',
      headline: `the client port of ${pods} will change at the next restart`,
      evidence,
      cause: 'The configuration changed after these servers had started.',
      remedy: 'Change the Services, the readiness checks and the clients together with the pods.',
    });
  }
  return createResourceFinding({
    code: 'peer-ports-changed',
    headline: `the peer ports of ${pods} will change at the next restart`,
    summary: `The configuration names other peer ports than those of ${pods}, so a restarted member cannot join the running ones.`,
    evidence,
    cause: 'The configuration changed after these servers had started.',
    remedy:
      'Restore the previous ports. If they must change, plan a short outage and delete all pods together, because no order of restarts keeps the quorum.',
  });
}

/**
 * Lists the pods that connect to each other on ports that the profile does not know. Those
 * connections may be a working quorum. A single pod has no peers, so a listener on such a port is
 * enough. `ignored` holds the ports of the sidecars.
 */
export function listPodsOnUnknownPorts(
  pods: readonly CollectedPod[],
  profile: Profile,
  ignored: readonly number[],
): string[] {
  const known = new Set([...ignored, ...profile.ports.flatMap(({ ports }) => ports)]);
  const listening = pods.map(({ reads }) => listListeningPorts(reads[1]));
  const unknown = [...new Set(listening.flatMap((ports) => [...ports]))].filter(
    (port) => !known.has(port),
  );
  if (pods.length === 1 && unknown.length > 0) return pods.map(({ facts }) => facts.name);
  const dialed = pods.map(({ facts, reads }) =>
    (parseSockets(reads[1], unknown)?.connections ?? [])
      .filter(({ state, remote }) => state === 'established' && unknown.includes(remote.port))
      .filter(
        ({ remote }) => !isLoopback(remote.address) && !facts.addresses.includes(remote.address),
      )
      .map(({ remote }) => remote.port),
  );
  const used = dialed.flat();
  return pods
    .filter((_, at) => dialed[at]?.length || used.some((port) => listening[at]?.has(port)))
    .map(({ facts }) => facts.name);
}

function listListeningPorts(read: PodProcSnapshot): ReadonlySet<number> {
  return new Set(parseSockets(read, [])?.listeners.map(({ local }) => local.port));
}

function parseSockets(read: PodProcSnapshot, peer: readonly number[]): SocketTable | null {
  const watched = { counted: [], peer, capture: [], markers: [] };
  return read.kind === 'read' ? parseSocketTable(read.files, watched) : null;
}
