import { stripDomain } from '../../../common/model/member-names.ts';
import type { DnsAnswer, DnsAnswers } from '../../../common/model/names.ts';
import { needsMajority, type PortSpec, type Profile } from '../../../common/model/profile.ts';
import type {
  ConfiguredEnsembleMember,
  Ensemble,
  EvaluationSettings,
  QuorumVerifier,
} from '../../../common/model/settings.ts';
import type { Address } from '../../../common/model/socket.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';

/** A configured cluster member and its current IP addresses. */
export interface Member {
  readonly name: string;
  readonly addresses: readonly Address[];
  readonly observer: boolean;
  readonly self: boolean;
  /**
   * The latest DNS result for the member's name. Null if the member is configured by IP address or
   * its name has not been looked up yet.
   */
  readonly answer: DnsAnswer | null;
  readonly literal: boolean;
}

/**
 * Combines the configured members with their IP addresses from DNS, and marks the member that runs
 * in this pod. The list is empty if no member list is configured.
 */
export function resolveMembers(
  ensemble: Ensemble,
  names: DnsAnswers,
  podName: string,
  podAddresses: readonly Address[],
): Member[] {
  if (ensemble.kind !== 'members') return [];
  const members = ensemble.members.map((member) => resolve(member, names));
  const ownLabel = toPodName(podName);
  const byName = members.filter(({ name, literal }) => !literal && toPodName(name) === ownLabel);
  const podHas = new Set(podAddresses);
  const byAddress = members.filter(({ addresses }) => addresses.some((one) => podHas.has(one)));
  // Prefer the member that matches this pod by both name and address, because members in two
  // Kubernetes clusters can have the same pod name.
  const byBoth = byName.filter((member) => byAddress.includes(member));
  const own = new Set([byBoth, byName, byAddress].find(({ length }) => length > 0));
  return members.map((member) => ({ ...member, self: own.has(member) }));
}

function resolve(member: ConfiguredEnsembleMember, names: DnsAnswers): Member {
  const hosts = [member, ...(member.also ?? [])];
  return {
    name: member.name,
    addresses: hosts.flatMap(({ name, literal }) =>
      literal ? [name] : (names.get(name)?.addresses ?? []),
    ),
    observer: member.observer,
    self: false,
    answer: names.get(member.name) ?? null,
    literal: hosts.every(({ literal }) => literal),
  };
}

const byAddress = memoizeByObject(
  (members: readonly Member[]): ReadonlyMap<Address, Member> =>
    // Reverse the entries so that the map keeps the first member if several share an address.
    new Map(
      members
        .flatMap((member) => member.addresses.map((address) => [address, member] as const))
        .reverse(),
    ),
);

export function findMemberByAddress(
  members: readonly Member[],
  address: Address,
): Member | undefined {
  return byAddress(members).get(address);
}

/**
 * Returns the names of the non-voting members. The local member is listed by its pod name, because
 * the sidecar's report uses that name.
 */
export function listObserverNames(
  members: readonly Member[],
  podName: string,
): ReadonlySet<string> {
  const observers = members.filter(({ observer }) => observer);
  return new Set(observers.map(({ name, self }) => (self ? podName : name)));
}

/** Returns the addresses of all members, or null if there is no member list. */
export function listMemberAddresses(
  ensemble: Ensemble,
  names: DnsAnswers,
): ReadonlySet<Address> | null {
  if (ensemble.kind !== 'members') return null;
  return new Set(ensemble.members.flatMap((member) => resolve(member, names).addresses));
}

/**
 * Extracts the pod name, which is the first label of a DNS name. The result is lowercase because
 * DNS names are case-insensitive.
 */
function toPodName(name: string): string {
  return stripDomain(name).toLowerCase();
}

/**
 * Returns the members' host names that need a DNS lookup. Members that are configured by IP address
 * are skipped.
 */
export function listNamesToResolve(ensemble: Ensemble): string[] {
  if (ensemble.kind !== 'members') return [];
  return ensemble.members
    .flatMap((member) => [member, ...(member.also ?? [])])
    .filter(({ literal }) => !literal)
    .map(({ name }) => name);
}

/**
 * Returns true if the leader is configured to serve client requests, which is the default. The
 * command-line option takes precedence over the server configuration file given with
 * `--members-file`.
 */
export function doesLeaderServeClients({
  leaderServes: given,
  ensemble,
}: Pick<EvaluationSettings, 'leaderServes' | 'ensemble'>): boolean {
  return given ?? (ensemble.kind === 'members' ? ensemble.leaderServes : undefined) ?? true;
}

/**
 * Returns the custom quorum definition, which uses either weighted votes or an external tiebreaker
 * (an oracle). Returns null if a simple majority forms the quorum.
 */
export function getCustomQuorumDefinition(ensemble: Ensemble): QuorumVerifier | null {
  return ensemble.kind === 'members' ? (ensemble.verifier ?? null) : null;
}

/**
 * Returns the number of voting members, or null if neither a member list nor a cluster size is
 * configured.
 */
export function countVoters(ensemble: Ensemble): number | null {
  if (ensemble.kind === 'size') return ensemble.voters;
  return ensemble.kind === 'unset' ? null : ensemble.members.filter((one) => !one.observer).length;
}

/** Returns the number of voters in a majority. Returns null if it is unknown or the system does not use one. */
export function getMajoritySize({ profile, ensemble }: EvaluationSettings): number | null {
  const size = countVoters(ensemble);
  if (size === null || !needsMajority(profile.quorum)) return null;
  // No fixed number of voters forms a quorum if votes are weighted or an external tiebreaker (an
  // oracle) is configured.
  return profile.quorum.kind === 'hub' && getCustomQuorumDefinition(ensemble) !== null
    ? null
    : computeMajorityThreshold(size);
}

export function computeMajorityThreshold(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

export function countObservers(ensemble: Ensemble): number {
  if (ensemble.kind === 'size') return ensemble.observers;
  return ensemble.kind === 'unset' ? 0 : ensemble.members.filter((one) => one.observer).length;
}

/** Returns true if the local member has no vote. */
export function isLocalMemberObserver(members: readonly Member[]): boolean {
  return members.some((member) => member.self && member.observer);
}

/**
 * Returns true if the local server must listen on the port. Some ports are required on every
 * member, and others only on voting members.
 */
export function mustListenOnPort(spec: PortSpec, members: readonly Member[]): boolean {
  return (
    spec.listens === 'every-member' ||
    (spec.listens === 'voters' && !isLocalMemberObserver(members))
  );
}

export function listRequiredPorts({ ports }: Profile, members: readonly Member[]): PortSpec[] {
  return ports.filter((spec) => mustListenOnPort(spec, members));
}

/**
 * Lists the ports that must be open for the local server to count as working. The leader election
 * port is excluded, because the server can work without it between elections.
 */
export function listPortsRequiredToServe(profile: Profile, members: readonly Member[]): PortSpec[] {
  const election = profile.quorum.kind === 'hub' ? profile.quorum.election : null;
  return listRequiredPorts(profile, members).filter(({ role }) => role !== election);
}

/** The member whose DNS name resolves, or used to resolve, to an address. */
interface AddressOwner {
  readonly name: string;
  /** The time of the first lookup that no longer returned the address. Null while the address is current. */
  readonly leftMs: number | null;
}

/** Maps each current or former member IP address to the member that used the address last. */
export type AddressHistory = ReadonlyMap<Address, AddressOwner>;

const MAX_FORMER_ADDRESSES = 64;

/** Records the current addresses of the members' DNS names, and evicts the oldest former addresses. */
export function updateAddressHistory(
  before: AddressHistory,
  members: readonly Member[],
): AddressHistory {
  const named = members.filter(({ literal }) => !literal);
  const answered = new Map(named.map(({ name, answer }) => [name, answer?.atMs ?? 0]));
  const present = new Map(
    named.flatMap(({ name, addresses }) =>
      addresses.map((address): [Address, AddressOwner] => [address, { name, leftMs: null }]),
    ),
  );
  const former = [...before]
    .filter(([address]) => !present.has(address))
    .map(([address, { name, leftMs }]): [Address, AddressOwner] => [
      address,
      { name, leftMs: leftMs ?? answered.get(name) ?? 0 },
    ]);
  return new Map([...former.slice(-MAX_FORMER_ADDRESSES), ...present]);
}

/**
 * A member whose DNS name no longer resolves to an earlier IP address, typically because its pod
 * was replaced.
 */
export interface FormerAddressOwner {
  readonly member: Member;
  /** The time of the first lookup that no longer returned the old address. */
  readonly leftMs: number;
}

/** Finds the member that used to have this address. Returns null if the address is current or unknown. */
export function findFormerAddressOwner(
  named: AddressHistory,
  members: readonly Member[],
  address: Address,
): FormerAddressOwner | null {
  const { name, leftMs } = named.get(address) ?? { name: '', leftMs: null };
  const member = members.find((each) => each.name === name);
  return member === undefined || leftMs === null ? null : { member, leftMs };
}

/**
 * The delay before a second lookup confirms a changed address. By default, CoreDNS caches the records of a
 * headless Service for 5 s.
 */
export const DNS_RECHECK_DELAY_MS = 5_000;

/**
 * Returns true if it is time to repeat a DNS lookup to confirm that a member no longer has this IP
 * address. The first result may have come from a stale cache.
 */
export function isDnsRecheckDue(
  address: Address,
  named: AddressHistory,
  { askedMs, nowMs }: { readonly askedMs: number; readonly nowMs: number },
): boolean {
  const leftMs = named.get(address)?.leftMs ?? null;
  return (
    leftMs !== null &&
    nowMs - leftMs >= DNS_RECHECK_DELAY_MS &&
    askedMs < leftMs + DNS_RECHECK_DELAY_MS
  );
}

/** Lists the other members that are known by a name. The pod's own name can come from /etc/hosts. */
export function listNamedPeers(members: readonly Member[]): Member[] {
  return members.filter(({ self, literal }) => !self && !literal);
}

/** Returns true if DNS fails for a peer's name. A name that DNS denies belongs to a pod that does not exist. */
export function hasNeverResolved({ self, answer, addresses }: Member): boolean {
  return !self && answer?.kind === 'failed' && addresses.length === 0;
}
