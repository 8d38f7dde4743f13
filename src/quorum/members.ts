import { memoizeByObject } from '../model/collections.ts';
import type { DnsAnswer, DnsAnswers } from '../model/names.ts';
import type { PortSpec, Profile } from '../model/profile.ts';
import { needsMajority } from '../model/profile.ts';
import type {
  Ensemble,
  EvaluationSettings,
  MemberName,
  QuorumVerifier,
} from '../model/settings.ts';
import type { Address } from '../model/socket.ts';

/** A configured member with the addresses it is known by. */
export interface Member {
  readonly name: string;
  readonly addresses: readonly Address[];
  readonly observer: boolean;
  readonly self: boolean;
  /** `null` for a member given by address, and for a name not looked up yet. */
  readonly answer: DnsAnswer | null;
  readonly literal: boolean;
}

/** The configured members with their present addresses; empty where only the size is known. */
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
  // Two clusters of one ensemble have pods of the same name: the address tells them apart.
  const byBoth = byName.filter((member) => byAddress.includes(member));
  const own = new Set([byBoth, byName, byAddress].find(({ length }) => length > 0));
  return members.map((member) => ({ ...member, self: own.has(member) }));
}

function resolve(member: MemberName, names: DnsAnswers): Member {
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
    // The first of those that share an address.
    new Map(
      members
        .flatMap((member) => member.addresses.map((address) => [address, member] as const))
        .reverse(),
    ),
);

/** The first member that has the address. */
export function findMemberByAddress(
  members: readonly Member[],
  address: Address,
): Member | undefined {
  return byAddress(members).get(address);
}

/** The members without a vote; this one by its pod's name, as its report has it. */
export function listObserverNames(
  members: readonly Member[],
  podName: string,
): ReadonlySet<string> {
  const observers = members.filter(({ observer }) => observer);
  return new Set(observers.map(({ name, self }) => (self ? podName : name)));
}

/** Every address that a member is known by; `null` where members are not known by address. */
export function listMemberAddresses(
  ensemble: Ensemble,
  names: DnsAnswers,
): ReadonlySet<Address> | null {
  if (ensemble.kind !== 'members') return null;
  return new Set(ensemble.members.flatMap((member) => resolve(member, names).addresses));
}

/** Host names compare without regard to case; a pod's is the first label of its full name. */
function toPodName(name: string): string {
  return (name.split('.')[0] ?? name).toLowerCase();
}

/** The names that must be looked up to know the members' addresses. */
export function listNamesToResolve(ensemble: Ensemble): string[] {
  if (ensemble.kind !== 'members') return [];
  return ensemble.members
    .flatMap((member) => [member, ...(member.also ?? [])])
    .filter(({ literal }) => !literal)
    .map(({ name }) => name);
}

/** Whether a leader of this ensemble serves clients: as told, else as the members file has it, else it does. */
export function doesLeaderServeClients({
  leaderServes: given,
  ensemble,
}: Pick<EvaluationSettings, 'leaderServes' | 'ensemble'>): boolean {
  return given ?? (ensemble.kind === 'members' ? ensemble.leaderServes : undefined) ?? true;
}

/** What makes a quorum of an ensemble; `null` where it is a majority of heads. */
export function getQuorumVerifier(ensemble: Ensemble): QuorumVerifier | null {
  return ensemble.kind === 'members' ? (ensemble.verifier ?? null) : null;
}

/** Voters of the ensemble, or `null` where it is not known. */
export function countVoters(ensemble: Ensemble): number | null {
  if (ensemble.kind === 'size') return ensemble.voters;
  return ensemble.kind === 'unset' ? null : ensemble.members.filter((one) => !one.observer).length;
}

/** Voters that make a majority; `null` where their number is not known or does not count, and for systems without one. */
export function getMajoritySize({ profile, ensemble }: EvaluationSettings): number | null {
  const size = countVoters(ensemble);
  if (size === null || !needsMajority(profile.quorum)) return null;
  // Where votes have weights or an oracle speaks, no number of voters is a majority.
  return profile.quorum.kind === 'hub' && getQuorumVerifier(ensemble) !== null
    ? null
    : Math.floor(size / 2) + 1;
}

/** Observers of the ensemble; 0 where nothing is known. */
export function countObservers(ensemble: Ensemble): number {
  if (ensemble.kind === 'size') return ensemble.observers;
  return ensemble.kind === 'unset' ? 0 : ensemble.members.filter((one) => one.observer).length;
}

/** Whether this member is one without a vote. */
export function isObserver(members: readonly Member[]): boolean {
  return members.some((member) => member.self && member.observer);
}

/** Whether a serving member of this one's kind listens on the port. */
export function mustListen(spec: PortSpec, members: readonly Member[]): boolean {
  return spec.listens === 'every-member' || (spec.listens === 'voters' && !isObserver(members));
}

/** The ports that it listens on. */
export function listRequiredPorts({ ports }: Profile, members: readonly Member[]): PortSpec[] {
  return ports.filter((spec) => mustListen(spec, members));
}

/** Ports without which this member does not serve, election ports aside: those only choose a leader. */
export function listServingPorts(profile: Profile, members: readonly Member[]): PortSpec[] {
  const election = profile.quorum.kind === 'hub' ? profile.quorum.election : null;
  return listRequiredPorts(profile, members).filter(({ role }) => role !== election);
}

/** Whose an address is by the members' names, or was. */
interface AddressOwner {
  readonly name: string;
  /** When the name was first looked up and had the address no more; `null` while it has it. */
  readonly leftMs: number | null;
}

/** Addresses that members' names have had since the agent began, each with the member that had it last. */
export type AddressHistory = ReadonlyMap<Address, AddressOwner>;

/** Kept of addresses that no name has any more, beside as many as the names have. */
const MAX_FORMER_ADDRESSES = 64;

/** Adds the present addresses of members given by name; the oldest that nobody has any more go first. */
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

/** A member that had an address and has another one now. */
export interface FormerMember {
  readonly member: Member;
  /** When its name was first looked up and had the address no more. */
  readonly leftMs: number;
}

/** Whose address it was, where it is no member's now; `null` where no name is known to have had it. */
export function findFormerMember(
  named: AddressHistory,
  members: readonly Member[],
  address: Address,
): FormerMember | null {
  const { name, leftMs } = named.get(address) ?? { name: '', leftMs: null };
  const member = members.find((each) => each.name === name);
  return member === undefined || leftMs === null ? null : { member, leftMs };
}

/**
 * Between the lookup that gave a member another address and the one that confirms it. CoreDNS answers for a
 * headless service out of its cache for 5 s unless told otherwise.
 */
export const DNS_CONFIRMATION_MS = 5_000;

/** Whether the lookup is still to come that confirms that a member has an address no more. */
export function needsSecondLookup(
  address: Address,
  named: AddressHistory,
  { askedMs, nowMs }: { readonly askedMs: number; readonly nowMs: number },
): boolean {
  const leftMs = named.get(address)?.leftMs ?? null;
  return (
    leftMs !== null &&
    nowMs - leftMs >= DNS_CONFIRMATION_MS &&
    askedMs < leftMs + DNS_CONFIRMATION_MS
  );
}
