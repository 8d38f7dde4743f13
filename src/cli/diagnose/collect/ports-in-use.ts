/**
 * Finds the ports on which the servers really run. A server reads its configuration only when it
 * starts, so a ConfigMap can name other ports than those that a running pod uses.
 */

import { portOverrideOptionType } from '../../../common/input/values.ts';
import { overridePorts, type PortSpec, type Profile } from '../../../common/model/profile.ts';
import { isLoopback, isWildcard, type SocketTable } from '../../../common/model/socket.ts';
import { PROFILES } from '../../../systems/index.ts';
import { findAdminServer } from '../../../systems/shared/status/hosts.ts';
import type { DetectionOverrides } from '../request.ts';
import type { CollectedPod, DetectedProfile, PodProcSnapshot } from './collection.ts';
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

/** Returns the two peer ports of a system in which only the leader listens on one of them. */
export function findSwappablePorts({ quorum: rule, ports }: Profile) {
  if (rule.kind !== 'hub') return null;
  const quorum = ports.find(({ role }) => role === rule.port);
  const election = ports.find(({ role }) => role === rule.election);
  if (quorum?.ports.length !== 1 || election?.ports.length !== 1) return null;
  const seemSwapped = (open: readonly number[]): boolean =>
    quorum.ports.some((port) => open.includes(port)) &&
    !election.ports.some((port) => open.includes(port));
  return { quorum, election, seemSwapped };
}

/**
 * Lists the serving pods if they use the two peer ports in the opposite roles. Only a follower shows
 * that, because the leader listens on both ports in either case.
 */
export function findSwappedPorts(
  pods: readonly CollectedPod[],
  profile: Profile,
  overrides: DetectionOverrides,
): PortDifference[] {
  const roles = findSwappablePorts(profile);
  if (roles === null) return [];
  const { quorum, election, seemSwapped } = roles;
  if (overrides.ports?.has(quorum.role) || overrides.ports?.has(election.role)) return [];
  const followers = pods.filter(
    ({ server, reads }) => server?.status.role === 'follower' && reads[0].kind === 'read',
  );
  const areSwapped =
    followers.length > 0 &&
    followers.every(({ reads }) => seemSwapped([...listListeningPorts(reads[0])]));
  if (!areSwapped) return [];
  // A pod whose status is missing may serve too, unless its listeners fit the configuration.
  return pods
    .filter(
      ({ server, reads }) =>
        server?.status.state === 'serving' ||
        quorum.ports.some((port) => listListeningPorts(reads[0]).has(port)),
    )
    .flatMap(({ facts: { name } }) => [
      { pod: name, configured: quorum, inUse: election.ports },
      { pod: name, configured: election, inUse: quorum.ports },
    ]);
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

/**
 * Lists the pods that connect to each other on ports that the profile does not know. Those
 * connections may be a working quorum. A member that can accept writes by itself needs no peers, so its
 * listener on such a port is enough. `isIgnored` selects the ports of the sidecars.
 */
export function listPodsOnUnknownPorts(
  pods: readonly CollectedPod[],
  profile: Profile,
  isIgnored: (port: number) => boolean,
  mayServeAlone: (name: string, port: number) => boolean,
): string[] {
  const known = new Set(profile.ports.flatMap(({ ports }) => ports));
  const listening = pods.map(({ reads }) => listListeningPorts(reads[1]));
  const unknown = [...new Set(listening.flatMap((ports) => [...ports]))].filter(
    (port) => !known.has(port) && !isIgnored(port),
  );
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
    .filter(({ facts }, at) => {
      const ports = unknown.filter(
        (port) => used.includes(port) || mayServeAlone(facts.name, port),
      );
      return dialed[at]?.length || ports.some((port) => listening[at]?.has(port));
    })
    .map(({ facts }) => facts.name);
}

/**
 * Returns the address to which a port is bound, if the port is closed on loopback. Most container
 * runtimes connect a port-forward only to loopback (kubernetes/kubernetes#72488).
 */
export function findAddressUnreachableByPortForward(
  read: PodProcSnapshot,
  port: number,
): string | undefined {
  const addresses = (parseSockets(read, [])?.listeners ?? [])
    .filter(({ local }) => local.port === port)
    .map(({ local }) => local.address);
  return addresses.some((one) => isWildcard(one) || isLoopback(one)) ? undefined : addresses[0];
}

/** Returns the port of the server's HTTP interface for administration, if a port-forward can reach it. */
export function findForwardableAdminPort(
  read: PodProcSnapshot,
  profile: Profile,
): number | undefined {
  const listeners = (parseSockets(read, [])?.listeners ?? []).map(({ local, owner }) => ({
    ...local,
    owner,
  }));
  const port = findAdminServer(profile, { listeners, localAddresses: [] })?.port;
  return port === undefined || findAddressUnreachableByPortForward(read, port) ? undefined : port;
}

export function listListeningPorts(read: PodProcSnapshot): ReadonlySet<number> {
  return new Set(parseSockets(read, [])?.listeners.map(({ local }) => local.port));
}

function parseSockets(read: PodProcSnapshot, peer: readonly number[]): SocketTable | null {
  const watched = { counted: [], peer, capture: [], markers: [] };
  return read.kind === 'read' ? parseSocketTable(read.files, watched) : null;
}
