/**
 * Tracks the addresses that the local server uses although no member has them. The time runs for each
 * address and not for each socket, because servers give up an attempt after seconds and dial again.
 */
import { isAddress } from '../../../common/model/names.ts';
import type { Address } from '../../../common/model/socket.ts';
import { isOneShotScan } from '../conditions.ts';
import { getSocketAge, isConnectionSeenInTwoScans } from '../connections/peer-connections.ts';
import type { QuorumRuleInput } from '../connections/peer-table.ts';
import {
  type AddressHistory,
  findFormerAddressOwner,
  findMemberByAddress,
  type Member,
  resolveMembers,
} from '../members/resolve-members.ts';
import type { ConfiguredPeer } from './missing-peers.ts';
import { getPeerReport } from './peer-report.ts';
import type { QuorumStatus } from './quorum-status.ts';
import { getFreshServerStatus } from './server-faults.ts';

/**
 * What shows that the server uses an address.
 * - `sockets`: it is connected, or tries to connect, to that address on a peer port.
 * - `member-list`: its own list has the address.
 * - `replication`: its replica is configured to follow a primary at that address.
 */
type AddressUse = { readonly address: Address; readonly sinceMs: number } & (
  | { readonly source: 'sockets'; readonly port: number }
  | { readonly source: 'member-list' | 'replication' }
);

export type OldAddress = AddressUse & { readonly lastSeenMs: number };

type OldAddressInput = QuorumRuleInput & {
  readonly quorumStatus: QuorumStatus;
  readonly peers: readonly ConfiguredPeer[];
  readonly addressHistory: AddressHistory;
};

/** Servers wait up to a minute between two attempts. */
const RETENTION_MS = 75_000;
const MAX_OLD_ADDRESSES = 256;

export function updateOldAddresses(
  previous: readonly OldAddress[],
  input: OldAddressInput,
): readonly OldAddress[] {
  // A member whose name does not resolve could have any address.
  if (!areAllAddressesKnown(input.members) || input.quorumStatus.role === 'absent') return [];
  const { nowMs } = input.history;
  const toKey = (use: AddressUse): string =>
    `${use.address} ${'port' in use ? use.port : use.source}`;
  const startTimes = new Map(previous.map((old) => [toKey(old), old.sinceMs]));
  const current = [...listDialedAddresses(input), ...listStatedAddresses(input)].map(
    (use): OldAddress => ({
      ...use,
      sinceMs: startTimes.get(toKey(use)) ?? use.sinceMs,
      lastSeenMs: nowMs,
    }),
  );
  const all = [...previous.filter((old) => mayDialAgain(old, input)), ...current];
  return [...new Map(all.map((old) => [toKey(old), old])).values()].slice(-MAX_OLD_ADDRESSES);
}

/**
 * Returns true if the server has served over connections to addresses that no member has. Its members
 * then announce the addresses of a Service or of NAT, so its list never matches their pods.
 */
export function usesTranslatedAddresses(input: OldAddressInput): boolean {
  const { observation, sockets, members, history } = input;
  const isServing = getFreshServerStatus(observation)?.status.state === 'serving';
  return isServing && areAllAddressesKnown(members)
    ? sockets.links.some(
        ({ direction, state, peer }) =>
          direction === 'outbound' &&
          state === 'up' &&
          peer !== null &&
          !belongsToMember(input, members, peer),
      )
    : history.flags.has('translated-addresses');
}

function areAllAddressesKnown(members: readonly Member[]): boolean {
  return (
    members.length > 0 &&
    members.every(({ literal, self, answer }) => literal || self || answer?.kind === 'published')
  );
}

function belongsToMember(
  { sockets }: OldAddressInput,
  members: readonly Member[],
  address: Address,
): boolean {
  return (
    sockets.podAddresses.includes(address) || findMemberByAddress(members, address) !== undefined
  );
}

function listDialedAddresses(input: OldAddressInput): AddressUse[] {
  const { peerTable, members, addressHistory, history } = input;
  return peerTable.rows.flatMap(({ address, evidence, allLinks }) => {
    if (address === null || belongsToMember(input, members, address)) return [];
    const wasListed = findFormerAddressOwner(addressHistory, members, address) !== null;
    return allLinks.flatMap((link): AddressUse[] => {
      const {
        direction,
        port,
        state,
        rows: [row],
      } = link;
      // A working connection to an address that no member ever had probably reaches a member through a
      // ClusterIP, NAT or a mesh.
      const mayReachMember = !wasListed && (state === 'up' || evidence === 'other-network');
      if (
        direction === 'inbound' ||
        mayReachMember ||
        !row ||
        !isConnectionSeenInTwoScans(link, history)
      )
        return [];
      return [{ source: 'sockets', address, port, sinceMs: getSocketAge(history, row).sinceMs }];
    });
  });
}

/** Returns false if the server has stopped dialing the address, has found the new one, or misses no peer. */
function mayDialAgain(old: OldAddress, input: OldAddressInput): boolean {
  const { sockets, members, peers, quorumStatus, addressHistory, history } = input;
  if (old.source !== 'sockets' || history.nowMs - old.lastSeenMs > RETENTION_MS) return false;
  const links = sockets.links.filter(
    ({ direction, port }) => direction === 'outbound' && port === old.port,
  );
  const dialed = new Set(links.map(({ peer }) => peer));
  const former = findFormerAddressOwner(addressHistory, members, old.address);
  const candidates = former === null ? peers : [former.member];
  return (
    (quorumStatus.inQuorum.kind === 'out' || peers.some(({ status }) => status === 'missing')) &&
    !belongsToMember(input, members, old.address) &&
    !links.some(({ peer, state }) => peer === old.address && state === 'up') &&
    !candidates.every(({ addresses }) => addresses.some((address) => dialed.has(address)))
  );
}

/**
 * Lists the old addresses in the server's status. They leave no socket to inspect if the network rejects
 * the packets. A single scan cannot tell them from the moments after the replacement of a pod.
 */
function listStatedAddresses(input: OldAddressInput): AddressUse[] {
  if (isOneShotScan(input.history)) return [];
  return [...listOldMemberAddresses(input), ...listOldPrimaryAddresses(input)];
}

/** A server that reaches a majority learns the new addresses from it. */
function listOldMemberAddresses(input: OldAddressInput): AddressUse[] {
  const { observation, configuredEnsemble, settings, sockets, quorumStatus } = input;
  const entries = getFreshServerStatus(observation)?.status.members ?? [];
  if (quorumStatus.inQuorumByLinks.kind !== 'out' || entries.length === 0) return [];
  if (input.history.flags.has('translated-addresses') || input.hasServiceAddresses) return [];
  // The evaluation's own members include the addresses from the server's list.
  const { names } = observation;
  const pods = resolveMembers(configuredEnsemble, names, settings.podName, sockets.podAddresses);
  const listed = new Set(
    entries.flatMap(({ hosts, self }) => (self ? [] : hosts.filter(isAddress))),
  );
  const hasPodElsewhere = pods.some(
    ({ name, self, addresses }) =>
      !self &&
      !addresses.some((address) => listed.has(address)) &&
      getPeerReport(observation, name)?.role !== 'absent',
  );
  if (!areAllAddressesKnown(pods) || !hasPodElsewhere) return [];
  const connected = new Set(
    sockets.links.flatMap(({ peer, state }) => (state === 'up' ? [peer] : [])),
  );
  return entries
    .filter(({ self }) => !self)
    .map(({ hosts }) => hosts.filter(isAddress))
    .filter(
      (hosts) => !hosts.some((one) => connected.has(one) || belongsToMember(input, pods, one)),
    )
    .flatMap((hosts) =>
      hosts.map((address) => ({ source: 'member-list', address, sinceMs: observation.nowMs })),
    );
}

function listOldPrimaryAddresses(input: OldAddressInput): AddressUse[] {
  const { replication, failover } = getFreshServerStatus(input.observation)?.status ?? {};
  const address = replication?.unreachedPrimary;
  if (address === undefined || !isAddress(address)) return [];
  // The primary can have an address outside the member list, and a failover may be about to replace it.
  const isStillNamed = failover?.primaries?.some(
    (primary) => primary.address.startsWith(`${address}:`) && primary.state !== 'lost',
  );
  return isStillNamed || belongsToMember(input, input.members, address)
    ? []
    : [{ source: 'replication', address, sinceMs: input.observation.nowMs }];
}
