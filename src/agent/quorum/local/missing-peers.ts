/** Reads from the table of peers which members are connected, and how many voters are missing. */
import type { Link } from '../../../common/model/link.ts';
import {
  getElectionPort,
  getQuorumPort,
  needsMajority,
  type PortSpec,
  type Profile,
  requiresConnectionInEachDirection,
} from '../../../common/model/profile.ts';
import type { PeerReport } from '../../../common/model/report.ts';
import { getPeerStatusFromConnections, type PeerStatus } from '../connections/connection-status.ts';
import { includesProxyInboundSockets } from '../connections/identify-peers.ts';
import {
  isConnectionSeenInTwoScans,
  isPeerConnectionUsable,
  isPendingConnect,
} from '../connections/peer-connections.ts';
import type { NeededPeers } from '../connections/peer-endings.ts';
import { findHiddenPeer, type Peer, type QuorumRuleInput } from '../connections/peer-table.ts';
import { evaluateReachability } from '../connections/reachability.ts';
import type { Member } from '../members/resolve-members.ts';
import { getConnectedVoterCount, isConnectionListComplete } from './in-quorum.ts';
import { getPeerReport } from './peer-report.ts';
import type { QuorumStatus } from './quorum-status.ts';
import { isLostPeerUnreplaced } from './rules/gossip.ts';

/**
 * Another member from the member list, and the status of the local server's connections with it.
 */
export type ConfiguredPeer = Omit<PeerReport, 'vitals'>;

/**
 * Computes the connection status of every other member. The status refers to the election port
 * while the local member is looking for a leader, and to the quorum port otherwise.
 */
export function evaluateConfiguredPeers(
  input: QuorumRuleInput,
  quorumStatus: QuorumStatus,
): ConfiguredPeer[] {
  const spec = getPeerPortForCurrentRole(input.settings.profile, quorumStatus);
  return input.members
    .filter(({ self }) => !self)
    .map((member) => ({
      name: member.name,
      addresses: [...member.addresses],
      status: spec === null ? 'unknown' : readStatus(input, quorumStatus, spec, member),
      reach: evaluateReachability(input, member),
    }));
}

/**
 * Returns the port on which the local server should currently be connected to other members: the
 * election port during a leader election, and otherwise the quorum port. Returns null if no
 * connections are expected or the role is unknown.
 */
export function getPeerPortForCurrentRole(
  profile: Profile,
  { role }: QuorumStatus,
): PortSpec | null {
  if (role === 'looking') return getElectionPort(profile);
  return role === 'leader' || role === 'learner' || role === 'member'
    ? getQuorumPort(profile)
    : null;
}

export function lacksWorkingLink({ status }: ConfiguredPeer): boolean {
  return status !== 'linked' && status !== 'unknown';
}

export function describeNeededPeers(
  { settings }: QuorumRuleInput,
  quorumStatus: QuorumStatus,
  peers: readonly ConfiguredPeer[],
): NeededPeers {
  const missing = peers.filter(lacksWorkingLink);
  return {
    isRunning: quorumStatus.role !== 'absent',
    isOut: quorumStatus.inQuorumByLinks.kind === 'out',
    port: getPeerPortForCurrentRole(settings.profile, quorumStatus),
    missing: new Set(missing.flatMap(({ addresses }) => addresses)),
  };
}

/** Tells whether a member is connected to the local server on one port. */
function readStatus(
  input: QuorumRuleInput,
  quorumStatus: QuorumStatus,
  spec: PortSpec,
  { name, addresses, literal, observer }: Member,
): PeerStatus {
  const { sockets, history, peerTable, size } = input;
  const { rows } = peerTable;
  const listLinks = (peer: Peer | undefined): Link[] =>
    peer?.allLinks.filter(({ role }) => role === spec.role) ?? [];
  // Filtered or truncated socket data could have omitted the connection.
  const missing = isConnectionListComplete(sockets, spec) ? 'missing' : 'unknown';
  const own = rows.filter(({ address }) => addresses.includes(address ?? ''));
  const links = own.flatMap(listLinks);
  if (links.length > 0) {
    const status = getPeerStatusFromConnections(input, links, spec);
    return status === 'missing' ? missing : status;
  }
  // A follower or observer connects only to its leader.
  if (quorumStatus.role === 'learner') return 'unknown';
  if (observer && quorumStatus.role === 'leader' && mayUseRelay(input, name)) return 'unknown';
  if (input.hasServiceAddresses && rows.some((row) => !row.member && listLinks(row).length > 0))
    return size !== null && getConnectedVoterCount(quorumStatus) === size && !observer
      ? 'linked'
      : 'unknown';
  const absent = addresses.length === 0 && !literal ? 'unknown' : missing;
  // A server that dials every peer has a connection that shows the peer's address, even behind a mesh proxy.
  if (requiresConnectionInEachDirection(spec)) return absent;
  const hidden = listLinks(findHiddenPeer(rows)).filter((link) =>
    isPeerConnectionUsable(link, history),
  ).length;
  const [status] = own.flatMap(({ proxyStatus }) => proxyStatus ?? []);
  if (status === undefined)
    return hidden > 0 && !includesProxyInboundSockets(sockets) ? 'unknown' : absent;
  if (status !== 'linked') return status === 'missing' ? missing : status;
  if (hidden === 0) return missing;
  // The sockets do not show which peers are forwarded if the proxy forwards only some of them.
  return hidden >= countPeersAtProxy(rows, 'linked') ? 'linked' : 'unknown';
}

export function countPeersAtProxy(peers: readonly Peer[], status: PeerStatus): number {
  return peers.filter(({ proxyStatus }) => proxyStatus === status).length;
}

/** Returns true if an observer may replicate from a follower, in which case it needs no connection to the leader. */
function mayUseRelay({ settings, observation }: QuorumRuleInput, name: string): boolean {
  const { quorum } = settings.profile;
  const reportsQuorum = getPeerReport(observation, name)?.inQuorum === true;
  return quorum.kind === 'hub' && (quorum.relayPort !== undefined || reportsQuorum);
}

/**
 * Counts the voters that have no connection with the local server. The count needs only the cluster
 * size, not the member names. A voter with a stalled or pending connection does not count as missing.
 */
export function countMissingVoters(input: QuorumRuleInput, quorumStatus: QuorumStatus): number {
  const { sockets, history, settings, size, peerTable } = input;
  const { rows, ambiguousCount } = peerTable;
  const { profile } = settings;
  const spec = getQuorumPort(profile);
  if (spec === null || !isConnectionListComplete(sockets, spec)) return 0;
  if (!needsMajority(profile.quorum) && quorumStatus.role === 'member') {
    // Without a count of votes, peers are known to be missing only if none is connected.
    if (rows.some(({ status }) => status !== 'missing')) return 0;
    return ambiguousCount === 0 && size !== null ? size - 1 : Number(isLostPeerUnreplaced(input));
  }
  const votes = getConnectedVoterCount(quorumStatus);
  if (votes === null || size === null) return 0;
  // Under the rule `star`, a follower that the leader is still dialing has no vote, so it counts as failing.
  const isDialed = (link: Link): boolean =>
    profile.quorum.kind === 'star' &&
    isPendingConnect(link) &&
    isConnectionSeenInTwoScans(link, history);
  const present = rows.filter(
    ({ address, links, status }) =>
      address !== null && (status !== 'missing' || links.some(isDialed)),
  );
  const working = present.filter(
    ({ links, status }) => status === 'linked' && !links.some(isDialed),
  ).length;
  // The hidden connections that gave no vote may belong to the peers that have stalled at the proxy.
  const hidden = requiresConnectionInEachDirection(spec)
    ? 0
    : (findHiddenPeer(rows)?.links.length ?? 0);
  const stalled = Math.min(
    countPeersAtProxy(rows, 'stalled'),
    Math.max(0, hidden - (votes - 1 - working)),
  );
  return Math.max(0, size - votes - (present.length - working) - stalled);
}
