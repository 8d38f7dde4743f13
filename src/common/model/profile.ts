import type * as z from 'zod';
// This import is type-only because loading zod would add 3 MiB to the sidecar's heap.
import type { profileSchema } from './profile-schema.ts';
import type { Immutable } from './vocabulary.ts';

/** The content of a valid profile file. The fields are documented in profile-schema.ts. */
export type ProfileFile = Immutable<z.infer<typeof profileSchema>>;
/** Describes a clustered system. */
export interface Profile extends Omit<ProfileFile, 'ownWord'> {
  readonly dataCheck: NonNullable<ProfileFile['dataCheck']>;
}
export type PortSpec = Profile['ports'][number];
/** The number of connections between two healthy members. */
type PairLinks = Extract<PortSpec['links'], { kind: 'hub' }>['perPair'];
export type StatusQuery = NonNullable<Profile['status']>;
export type HttpStatusQuery = Extract<StatusQuery, { protocol: 'http' }>;
export type QuorumRule = Profile['quorum'];
/**
 * System-specific phrases, such as the name of a setting, that are inserted into the explanations
 * of diagnosed problems.
 */
export type TroubleshootingAdvice = Profile['advice'];
/** The system's default heartbeat interval and timeout between idle members. */
export type Heartbeat = NonNullable<PortSpec['heartbeat']>;

/** Whether members use this port to connect to each other. */
export function isPeerPort({ links }: PortSpec): boolean {
  return links.kind !== 'clients';
}

/**
 * Returns true if each member opens its own connection to every other member on this port. The
 * outbound connections alone then identify all peers.
 */
export function requiresConnectionInEachDirection({ links }: PortSpec): boolean {
  return links.kind === 'pairwise' && links.bothWays;
}

/**
 * Returns the minimum and the usual number of connections between two healthy members on a port.
 * Returns null for client ports and for ports with short-lived connections.
 */
export function getConnectionsPerMemberPair({ links }: PortSpec): PairLinks | null {
  return 'perPair' in links ? links.perPair : null;
}

/** Whether the followers connect to the leader and pull the replicated log. Only the leader then knows their lag. */
export function doFollowersFetch(rule: QuorumRule): boolean {
  return rule.kind === 'star' && rule.dials === 'followers';
}

/**
 * Whether the system needs a majority. If it does not, both sides of a network partition keep
 * serving.
 */
export function needsMajority({ kind }: { readonly kind: QuorumRule['kind'] }): boolean {
  return kind !== 'gossip' && kind !== 'none';
}

/** Returns the port whose connections form the quorum, or null if the system has no quorum. */
export function getQuorumPort(profile: Profile): PortSpec | null {
  const { quorum } = profile;
  return quorum.kind === 'none' ? null : getPortSpec(profile, quorum.port);
}

/** Returns the port for leader elections. In most systems it is the quorum port. */
export function getElectionPort(profile: Profile): PortSpec | null {
  const { quorum } = profile;
  return quorum.kind === 'hub' ? getPortSpec(profile, quorum.election) : getQuorumPort(profile);
}

export function listPeerPorts({ ports }: Profile): number[] {
  return ports.filter(isPeerPort).flatMap((spec) => spec.ports);
}

/** Lists the numbers of the first client port. The list is empty if the system has none. */
export function listClientPorts({ ports }: Profile): readonly number[] {
  return ports.find((spec) => !isPeerPort(spec))?.ports ?? [];
}

/**
 * Returns true if the profile was tested against real servers. Only a tested profile may be used to
 * control a pod's readiness.
 */
export function isTestedAgainstRealServers({ checkedAgainst }: Profile): boolean {
  return checkedAgainst !== null;
}

/** Returns the port with the given role. Throws if the profile has no such role. */
export function getPortSpec(profile: Profile, role: string): PortSpec {
  const spec = profile.ports.find((candidate) => candidate.role === role);
  if (spec === undefined)
    throw new Error(`the profile ${profile.name} has no port with the role ${role}`);
  return spec;
}

/** Returns the ports on which the server may report its status, in order of preference. Empty if it reports none. */
export function listStatusPorts(profile: Profile): readonly number[] {
  const port = profile.status?.port;
  if (port === undefined) return [];
  return typeof port === 'number' ? [port] : getPortSpec(profile, port).ports;
}

/** Returns true if the server expects TLS on this port by convention. */
export function isTlsPort({ ports }: Profile, port: number): boolean {
  return ports.some(({ tlsPorts }) => tlsPorts?.includes(port));
}

/**
 * The key in `--ports` for the port on which followers relay commits to observers, as in `--ports
 * observer-master=2191`.
 */
export const OBSERVER_RELAY_PORT_ROLE = 'observer-master';

/** Returns the port on which followers relay commits to observers, or null if observers connect to the leader. */
export function getObserverRelayPort(rule: QuorumRule): number | null {
  return rule.kind === 'hub' ? (rule.relayPort ?? null) : null;
}

/**
 * Lists the ports that the user can override with `--ports`. The observer relay port is listed
 * separately from the quorum ports, so that the user can override it on its own.
 */
export function listConfigurablePorts({
  ports,
  quorum,
}: Profile): Pick<PortSpec, 'role' | 'ports'>[] {
  if (quorum.kind !== 'hub' || ports.some(({ role }) => role === OBSERVER_RELAY_PORT_ROLE))
    return [...ports];
  const { relayPort } = quorum;
  return [
    ...ports.map((spec) => ({ ...spec, ports: spec.ports.filter((port) => port !== relayPort) })),
    { role: OBSERVER_RELAY_PORT_ROLE, ports: relayPort === undefined ? [] : [relayPort] },
  ];
}

/** Returns true if a member without a vote may hold the only other copy of a voter's data. */
export function holdsShards(rule: QuorumRule): boolean {
  return rule.kind === 'pairwise' && rule.voters === 'moving';
}

/**
 * Lists the ports of a data server that only some pods run beside the voter. The list is empty if
 * every member holds data.
 */
export function listOptionalDataPorts({ ports }: Profile): number[] {
  const clients = ports.filter((spec) => !isPeerPort(spec));
  return clients.every(({ listens }) => listens === 'optional')
    ? clients.flatMap((spec) => spec.ports)
    : [];
}

/**
 * Port numbers that replace a system's defaults, keyed by the port's purpose (role), such as
 * `client`.
 */
export type PortOverride = ReadonlyMap<string, readonly number[]>;

/** Formats ports as a value for `--ports`. Returns null if there are none. */
export function formatPorts(ports: PortOverride): string | null {
  const text = [...ports].map(([role, numbers]) => `${role}=${numbers.join('+')}`).join(',');
  return text === '' ? null : text;
}

/**
 * Returns a copy of the profile in which `override` replaces the default port numbers. Port names
 * (roles) that the profile does not define are ignored.
 */
export function overridePorts(profile: Profile, override: PortOverride): Profile {
  const numbers = new Map(
    listConfigurablePorts(profile).map(({ role, ports }) => [role, override.get(role) ?? ports]),
  );
  const ports = profile.ports.map((spec) => ({
    ...spec,
    ports: numbers.get(spec.role) ?? spec.ports,
  }));
  const { quorum } = profile;
  const relayPort = ports.some(({ role }) => role === OBSERVER_RELAY_PORT_ROLE)
    ? undefined
    : numbers.get(OBSERVER_RELAY_PORT_ROLE)?.[0];
  if (quorum.kind !== 'hub' || relayPort === undefined) return { ...profile, ports };
  // Followers can relay commits to observers on `observerMasterPort`. That port is
  // monitored like the leader's quorum port, because both use the same protocol and heartbeats.
  return {
    ...profile,
    quorum: { ...quorum, relayPort },
    ports: ports.map((spec) =>
      spec.role === quorum.port ? { ...spec, ports: [...spec.ports, relayPort] } : spec,
    ),
  };
}
