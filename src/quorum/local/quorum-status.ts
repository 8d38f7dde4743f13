import type { Link } from '../../model/link.ts';
import {
  getElectionPort,
  getQuorumPort,
  isPeerPort,
  needsMajority,
  type PortSpec,
  type Profile,
  requiresConnectionInEachDirection,
} from '../../model/profile.ts';
import type { PeerReport } from '../../model/report.ts';
import { includesAllListenersOnPort } from '../../model/socket.ts';
import type { ServerFault } from '../../model/vocabulary.ts';
import { groupBy } from '../../util/pure/collections.ts';
import { getPeerStatusFromConnections, type PeerStatus } from '../connections/connection-status.ts';
import {
  getConnectionsByPortName,
  isConnectionSeenInTwoScans,
  isPeerConnectionUsable,
  isPendingConnect,
} from '../connections/peer-connections.ts';
import { getReceiveQueueKey, isQueueStuck, MIN_BACKLOG_BYTES } from '../connections/queues.ts';
import {
  includesProxyInboundSockets,
  listConnectionsOfPeers,
  type QuorumRuleInput,
} from '../connections/quorum-peers.ts';
import { evaluateReachability } from '../connections/reachability.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import {
  findMemberByAddress,
  listPortsRequiredToServe,
  type Member,
} from '../members/resolve-members.ts';
import {
  createUnknownMembership,
  getConnectedVoterCount,
  getListenerState,
  isConnectionListComplete,
  type ListenerState,
  markUnknownIfScanIncomplete,
  OUT_OF_QUORUM,
  type QuorumMembership,
  type RoleAndQuorumMembership,
} from './in-quorum.ts';
import { evaluateNetworkIsolation, type NetworkIsolationStatus } from './isolation.ts';
import { evaluateQuorumFromConnections } from './rules/index.ts';
import { detectServerFault } from './server-faults.ts';

/**
 * The local member's role and whether it is in a quorum, based on its connections, its listening
 * ports and the server's own status.
 */
export type QuorumStatus = RoleAndQuorumMembership & {
  /**
   * Whether the member is in a quorum according to its TCP connections alone, without regard to the
   * server's own status.
   */
  readonly inQuorumByLinks: QuorumMembership;
  /**
   * Whether the local server listens on all ports that it needs in order to work. One closed port
   * makes the value `closed`.
   */
  readonly serving: ListenerState;
  /**
   * Whether a network partition isolates this pod, judged by timeouts of requests to the other
   * members' sidecars. These timeouts can reveal a partition before the server's sockets do.
   */
  readonly isolation: NetworkIsolationStatus;
  /**
   * A problem of the local server, such as being hung or still syncing. A member with a fault is
   * out of the quorum even if its connections look healthy.
   */
  readonly fault: ServerFault | null;
};

/**
 * Determines the local member's role and whether it is in a quorum. The connections give the
 * initial result. A closed port, a server fault or a network partition then overrides it.
 */
export function evaluateQuorumStatus(input: QuorumRuleInput): QuorumStatus {
  const { sockets } = input;
  const result = markUnknownIfTimersMissing(
    input,
    markUnknownIfScanIncomplete(
      input,
      markUnknownIfPeersAmbiguous(input, evaluateQuorumFromConnections(input)),
    ),
  );
  // Trust the connections as evidence of a quorum only if they belong to the local server, and not
  // possibly to another process in the pod.
  const isOwned = sockets.owner.kind !== 'unproven' || sockets.owner.trusted;
  const serving = checkServingPorts(input);
  const isKnown = serving === 'closed' || isOwned || result.inQuorum.kind === 'out';
  const inQuorumByLinks = isKnown ? result.inQuorum : createUnknownMembership('owner');
  const isolation = evaluateNetworkIsolation(input, result);
  const isIsolated = inQuorumByLinks.kind === 'in' && isolation.kind === 'isolated';
  const fault = detectServerFault(input, result, serving);
  const inQuorum =
    (fault !== null && fault !== 'not-running') || serving === 'closed' || isIsolated
      ? OUT_OF_QUORUM
      : inQuorumByLinks;
  return { ...result, inQuorum, inQuorumByLinks, serving, isolation, fault };
}

/**
 * Returns true if the member's ports and connections are healthy, and it is out of the quorum only
 * because its server has a fault, such as still syncing.
 */
export function isServerFaultTheOnlyProblem({
  fault,
  inQuorumByLinks,
  serving,
  isolation,
}: QuorumStatus): boolean {
  return (
    fault !== null &&
    inQuorumByLinks.kind === 'in' &&
    serving === 'open' &&
    isolation.kind === 'connected'
  );
}

/**
 * Changes "in quorum" to `unknown` if the input is `ss` or `netstat` output and the quorum depends
 * on connections with queued data. Without TCP timer information, queued data can mean either a
 * stall or normal traffic.
 */
function markUnknownIfTimersMissing(
  { sockets, quorumPeers, majority, history, settings }: QuorumRuleInput,
  result: RoleAndQuorumMembership,
): RoleAndQuorumMembership {
  if (sockets.coverage.kind !== 'listing' || result.inQuorum.kind !== 'in') return result;
  const readsOften = settings.profile.quorum.kind === 'pairwise';
  const linked = quorumPeers.members.filter(({ status }) => status === 'linked');
  const waiting = linked.filter(({ links }) =>
    links.some(
      (link) =>
        (readsOften && isQueueStuck(history, getReceiveQueueKey(link))) ||
        link.rows.some(
          ({ timer, txQueueBytes }) => timer === 'none' && txQueueBytes >= MIN_BACKLOG_BYTES,
        ),
    ),
  ).length;
  const mayBeStalled = waiting > 0 && 1 + linked.length - waiting < (majority ?? 2);
  return mayBeStalled ? { ...result, inQuorum: createUnknownMembership('waiting') } : result;
}

/**
 * Changes "out of quorum" to `unknown` if some connections could come from either members or
 * clients, and counting them as members could produce a quorum.
 */
function markUnknownIfPeersAmbiguous(
  { quorumPeers, majority, settings }: QuorumRuleInput,
  result: RoleAndQuorumMembership,
): RoleAndQuorumMembership {
  const { ambiguousCount } = quorumPeers;
  if (result.inQuorum.kind !== 'out' || ambiguousCount === 0) return result;
  const { quorum } = settings.profile;
  const votes = getConnectedVoterCount(result) ?? 1;
  const isLed = quorum.kind === 'star' && quorum.dials === 'leader';
  if (majority !== null && !isLed && votes + ambiguousCount < majority) return result;
  const inQuorum = createUnknownMembership('who-connects');
  return result.role === 'leader' || result.role === 'member'
    ? { ...result, inQuorum, votes: null }
    : { role: 'unknown', inQuorum, basis: 'none' };
}

/**
 * Checks that the local server listens on all ports that it needs in order to work. A port for
 * other members counts as closed if they cannot reach it because it is bound to loopback.
 */
function checkServingPorts({
  sockets,
  settings,
  members,
  size,
}: QuorumEvaluationInput): ListenerState {
  const isAlone = size === 1 || size === null;
  const { listeners, provenRoles, mesh } = sockets;
  // Other pods can reach a port that is bound to loopback only if a service mesh proxy forwards
  // their traffic to loopback.
  const isReachable = ({ role }: PortSpec): boolean =>
    mesh.inbound === 'loopback' ||
    provenRoles.has(role) ||
    listeners.some((listener) => listener.role === role && listener.reach !== 'loopback');
  const listening = listPortsRequiredToServe(settings.profile, members).map((spec) => {
    const own = getListenerState(sockets, spec);
    const isHidden = own === 'open' && !isAlone && isPeerPort(spec) && !isReachable(spec);
    if (!isHidden) return own;
    return spec.ports.every((port) => includesAllListenersOnPort(sockets.coverage, port))
      ? 'closed'
      : 'not-seen';
  });
  if (listening.includes('closed')) return 'closed';
  return listening.includes('not-seen') ? 'not-seen' : 'open';
}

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
  const readStatus =
    spec === null ? (): PeerStatus => 'unknown' : createStatusReader(input, spec, quorumStatus);
  return input.members
    .filter(({ self }) => !self)
    .map((member) => ({
      name: member.name,
      addresses: [...member.addresses],
      status: readStatus(member),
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

/**
 * Returns a function that tells whether a given member is connected to the local server on one
 * port, as a status such as `linked`, `stalled` or `missing`.
 */
function createStatusReader(
  input: QuorumRuleInput,
  spec: PortSpec,
  quorumStatus: QuorumStatus,
): (member: Member) => PeerStatus {
  const { sockets, history, quorumPeers } = input;
  const links = getConnectionsByPortName(sockets, spec.role);
  const hidden = links.filter(({ peer }) => peer === null);
  const usableHidden = hidden.filter((link) => isPeerConnectionUsable(link, history)).length;
  const captured = new Map(quorumPeers.captured.map(({ address, status }) => [address, status]));
  const behindProxy = [...captured.values()].filter((status) => status === 'linked').length;
  // A peer without a visible connection counts as missing only if the socket data is complete for
  // this port. Filtered or truncated data could have omitted the connection.
  const missing: PeerStatus = isConnectionListComplete(sockets, spec) ? 'missing' : 'unknown';
  const hasAllVotes = input.size !== null && getConnectedVoterCount(quorumStatus) === input.size;
  const hasUnknownSource = links.some(
    ({ peer }) => findMemberByAddress(input.members, peer ?? '') === undefined,
  );
  const linksByPeer = groupBy(links, ({ peer }) => peer);
  return ({ name, addresses, literal, observer }) => {
    const own = [...new Set(addresses)].flatMap((address) => linksByPeer.get(address) ?? []);
    if (own.length > 0) {
      const status = getPeerStatusFromConnections(input, own, spec);
      return status === 'missing' ? missing : status;
    }
    // A follower or observer (a `learner`) connects only to its leader, so the lack of a connection
    // says nothing about this peer.
    if (quorumStatus.role === 'learner') return 'unknown';
    if (observer && quorumStatus.role === 'leader' && mayUseRelay(input, name)) return 'unknown';
    if (input.hasServiceAddresses && hasUnknownSource)
      return hasAllVotes && !observer ? 'linked' : 'unknown';
    // Look for the peer among the mesh proxy's inbound connections. This lookup is unnecessary if
    // the local server also connects to every peer, because outbound connections show the peer's
    // address.
    const [status] = requiresConnectionInEachDirection(spec)
      ? []
      : addresses.flatMap((one) => captured.get(one) ?? []);
    if (status === undefined) {
      const mayBeHidden =
        !requiresConnectionInEachDirection(spec) &&
        usableHidden > 0 &&
        !includesProxyInboundSockets(sockets);
      return mayBeHidden || (addresses.length === 0 && !literal) ? 'unknown' : missing;
    }
    if (status !== 'linked') return status === 'missing' ? missing : status;
    if (usableHidden === 0) return missing;
    // The mesh proxy may forward only some of its connected peers to the server. The status is then
    // unknown, because the sockets do not show which peers are forwarded.
    return usableHidden >= behindProxy ? 'linked' : 'unknown';
  };
}

/**
 * Returns true if a non-voting observer may replicate from a follower, in which case it needs no
 * connection to the leader.
 */
function mayUseRelay({ settings, observation }: QuorumRuleInput, name: string): boolean {
  const { quorum } = settings.profile;
  const response = observation.asked.peers?.answer.answers.get(name);
  const reportsQuorum = response?.kind === 'answered' && response.report.inQuorum === true;
  return quorum.kind === 'hub' && (quorum.relayPort !== undefined || reportsQuorum);
}

/**
 * Counts the voters that have no connection with the local server. The count needs only the cluster
 * size, not the member names. A voter with a stalled or pending connection does not count as
 * missing.
 */
export function countMissingVoters(input: QuorumRuleInput, quorumStatus: QuorumStatus): number {
  const { sockets, history, settings, size, quorumPeers } = input;
  const { profile } = settings;
  const spec = getQuorumPort(profile);
  if (spec === null || size === null || !isConnectionListComplete(sockets, spec)) return 0;
  if (!needsMajority(profile.quorum)) {
    // This system has no vote count to compare with the cluster size, so peers are known to be
    // missing only if the local member has no connection at all.
    const isAlone =
      quorumPeers.ambiguousCount === 0 &&
      quorumPeers.members.every(({ status }) => status === 'missing');
    return quorumStatus.role === 'member' && isAlone ? size - 1 : 0;
  }
  const votes = getConnectedVoterCount(quorumStatus);
  if (votes === null) return 0;
  const named = quorumPeers.members.filter(({ address }) => address !== null);
  // In a leader-follower topology (`star`), a follower to which the leader is still trying to
  // connect does not count toward the quorum. Count it as failing instead of missing.
  const isDialled = (link: Link): boolean =>
    profile.quorum.kind === 'star' &&
    isPendingConnect(link) &&
    isConnectionSeenInTwoScans(link, history);
  const failing = named.filter(
    ({ links, status }) => (status !== 'linked' && status !== 'missing') || links.some(isDialled),
  ).length;
  const byName = named.filter(
    ({ links, status }) => status === 'linked' && !links.some(isDialled),
  ).length;
  // Count the inbound connections whose source address a mesh proxy hides. These connections are
  // ignored if outbound connections already identify every peer.
  const hidden = requiresConnectionInEachDirection(spec)
    ? 0
    : listConnectionsOfPeers(quorumPeers.members.filter(({ address }) => address === null)).length;
  const uncounted = Math.max(0, hidden - (votes - 1 - byName));
  const stalled = quorumPeers.captured.filter(({ status }) => status === 'stalled').length;
  return Math.max(0, size - votes - failing - Math.min(stalled, uncounted));
}
