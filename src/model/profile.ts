import type * as z from 'zod';
// Its type alone: the agent never reads a profile's file, and the schema builder would take 3 MiB of its heap.
import type { profileSchema } from './profile-schema.ts';
import type { Immutable } from './vocabulary.ts';

/** A clustered system, as data for the one engine; the schema describes each field. */
export type Profile = Immutable<z.infer<typeof profileSchema>>;
export type PortSpec = Profile['ports'][number];
/** How many links a healthy pair has. */
type PairLinks = Extract<PortSpec['links'], { kind: 'hub' }>['perPair'];
export type StatusQuery = NonNullable<Profile['status']>;
export type HttpStatusQuery = Extract<StatusQuery, { protocol: 'http' }>;
export type QuorumRule = Profile['quorum'];
/** The system's own settings, as findings name them; each a clause that fits into a sentence. */
export type Advice = Profile['advice'];
/** How members that have nothing else to say keep speaking to each other, by the system's own defaults. */
export type Heartbeat = NonNullable<PortSpec['heartbeat']>;

/** Whether a port's links are between members. */
export function isPeerPort({ links }: PortSpec): boolean {
  return links.kind !== 'clients';
}

/** Whether each end of a pair dials the other, so that the link that goes out shows the peer by its address. */
export function dialsBothWays({ links }: PortSpec): boolean {
  return links.kind === 'pairwise' && links.bothWays;
}

/** `null` where links do not come in pairs of members: those of clients and short-lived ones. */
export function getLinksPerPair({ links }: PortSpec): PairLinks | null {
  return 'perPair' in links ? links.perPair : null;
}

/** Whether a majority of its members makes a quorum; without one, each half of a divided system serves on. */
export function needsMajority({ kind }: { readonly kind: QuorumRule['kind'] }): boolean {
  return kind !== 'gossip' && kind !== 'none';
}

/** The port whose links make the quorum; `null` in a system without one. */
export function getQuorumPort(profile: Profile): PortSpec | null {
  const { quorum } = profile;
  return quorum.kind === 'none' ? null : getPortSpec(profile, quorum.port);
}

/** The port on which the members choose a leader, where they do: the same one in most systems. */
export function getElectionPort(profile: Profile): PortSpec | null {
  const { quorum } = profile;
  return quorum.kind === 'hub' ? getPortSpec(profile, quorum.election) : getQuorumPort(profile);
}

/** The numbers of the ports between members. */
export function listPeerPorts({ ports }: Profile): number[] {
  return ports.filter(isPeerPort).flatMap((spec) => spec.ports);
}

/** The first number of the clients' port; `null` where the system has none. */
export function getClientPort({ ports }: Profile): number | null {
  return ports.find((spec) => !isPeerPort(spec))?.ports[0] ?? null;
}

/** Whether the profile was checked against real servers; one that was not is no base for a readiness gate. */
export function isTestedProfile({ checkedAgainst }: Profile): boolean {
  return checkedAgainst !== null;
}

/** The profile's port of a role. */
export function getPortSpec(profile: Profile, role: string): PortSpec {
  const spec = profile.ports.find((candidate) => candidate.role === role);
  if (spec === undefined) throw new Error(`the profile ${profile.name} has no port ${role}`);
  return spec;
}

/** Returns the ports on which the server may report its status, in order of preference. Empty if it reports none. */
export function listStatusPorts(profile: Profile): readonly number[] {
  const port = profile.status?.port;
  if (port === undefined) return [];
  return typeof port === 'number' ? [port] : getPortSpec(profile, port).ports;
}
