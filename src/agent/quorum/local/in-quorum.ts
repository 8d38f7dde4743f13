import type { Link, ServerSockets } from '../../../common/model/link.ts';
import {
  getElectionPort,
  getQuorumPort,
  needsMajority,
  type PortSpec,
} from '../../../common/model/profile.ts';
import {
  includesAllConnectionsOnPort,
  includesAllListenersOnPort,
} from '../../../common/model/socket.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { listRequiredPorts } from '../members/resolve-members.ts';

export const UNKNOWN_SIZE_REASON = 'the ensemble size is unknown: set --members or --ensemble-size';

/** The reasons why quorum membership can be unknown, with the message for each. */
const UNKNOWN_REASONS = {
  owner:
    'the listening sockets and the connections with other members belong to different users: set --server-uid to the uid of the server',
  'ensemble-size': UNKNOWN_SIZE_REASON,
  'other-pods':
    'the server has no peer although DNS lists another pod of its StatefulSet: set --replicas, or --ensemble-size 1 if the servers are independent',
  'not-listed': 'the ss or netstat output omits sockets that this check needs',
  'shared-host':
    'this host connects to its own peer ports, so several members may run on it, and the socket table does not show which connection belongs to which member: give each server its own network namespace',
  waiting:
    'data is queued on the connections to other members, but the input has no TCP timers to show whether they are stalled: provide the output of `ss -tano`',
  truncated:
    'the socket table has more connections than the sidecar tracks, so relevant sockets may be missing',
  oracle:
    'the quorum of this two-voter ensemble depends on the tiebreaker file (oraclePath), which quorum-probe does not read',
  'who-connects':
    'connections from members cannot be distinguished from client connections on the same port: set --members',
  unresolved:
    "DNS gives no address for some members, so the connected peers cannot be identified: allow this pod's DNS queries, or list the members by address",
  'too-many':
    'more peers are connected than the ensemble has voters: check --members, --replicas, --ensemble-size or --observers',
  'assumed-voters':
    'many members are disconnected, and only the server knows whether they vote: use --ask server, with a login if the server needs one',
  'whose-votes':
    'votes have weights, and some connections cannot be attributed to a member (a mesh hides the source, or the address is unknown)',
} as const;
type UnknownReason = keyof typeof UNKNOWN_REASONS;

/**
 * Whether the local member is in a quorum, or the reason why quorum-probe cannot determine that.
 */
export type QuorumMembership =
  | { readonly kind: 'in' }
  | { readonly kind: 'out' }
  | { readonly kind: 'unknown'; readonly reason: UnknownReason };

export const IN_QUORUM: QuorumMembership = { kind: 'in' };
export const OUT_OF_QUORUM: QuorumMembership = { kind: 'out' };

export function createUnknownMembership(reason: UnknownReason): QuorumMembership {
  return { kind: 'unknown', reason };
}

export function decideQuorumFromVoteCount(
  votes: number,
  majority: number | null,
): QuorumMembership {
  if (majority === null) return createUnknownMembership('ensemble-size');
  return votes >= majority ? IN_QUORUM : OUT_OF_QUORUM;
}

/**
 * Returns true if the member is in a quorum, false if it is not, and null if that is unknown. The
 * JSON report uses this form for `inQuorum`.
 */
export function toInQuorumFlag({ kind }: QuorumMembership): boolean | null {
  return kind === 'unknown' ? null : kind === 'in';
}

export function explainUnknownQuorumStatus(reason: UnknownReason): string {
  return UNKNOWN_REASONS[reason];
}

/**
 * The local member's role, with the details that apply to that role. `votes` counts this member and
 * the voters connected to it, and is null if the voters are unknown or the system needs no
 * majority. `unmatched` is how many of those voters connect from an IP address that matches no
 * known member.
 */
type RoleDetails =
  | { readonly role: 'leader'; readonly votes: number | null; readonly unmatched: number }
  /**
   * A learner is a follower or a non-voting observer, and `leader` is its connection to the leader.
   * The value is null for an observer that replicates through a port that the sidecar does not
   * monitor.
   */
  | { readonly role: 'learner'; readonly leader: Link | null }
  | {
      readonly role: 'member';
      readonly votes: number | null;
      readonly unmatched: number;
      /** The stalled connection to the leader, if that is why the member is out of the quorum. */
      readonly lostLeader?: Link;
    }
  | { readonly role: 'looking' | 'standalone' | 'absent' | 'unknown' };

/**
 * The local member's role, such as leader, and whether it is in a quorum, as inferred from its TCP
 * connections.
 */
export type RoleAndQuorumMembership = RoleDetails & {
  readonly inQuorum: QuorumMembership;
  /**
   * Identifies how the member joined the quorum, for example as the leader or through one specific
   * connection to the leader. If the value changes, the member has rejoined, and the waiting period
   * before it becomes ready restarts.
   */
  readonly basis: string;
};

/**
 * Whether the local server listens on a port. `not-seen` means that this is unknown because the
 * socket data is incomplete, as with filtered `ss` output.
 */
export type ListenerState = 'open' | 'closed' | 'not-seen';

/**
 * Returns whether the local server listens on a port. If the socket data omits listening sockets,
 * an inbound connection also proves that the port is open.
 */
export function getListenerState(sockets: ServerSockets, { role, ports }: PortSpec): ListenerState {
  if (isListening(sockets, role)) return 'open';
  const seen = ports.every((port) => includesAllListenersOnPort(sockets.coverage, port));
  return seen ? 'closed' : 'not-seen';
}

export function isListening({ listeners, provenRoles }: ServerSockets, role: string): boolean {
  return provenRoles.has(role) || listeners.some((listener) => listener.role === role);
}

/**
 * Returns true if the socket data includes every connection on these ports. If the data was
 * filtered or truncated, a connection may exist although it is not listed.
 */
export function isConnectionListComplete(
  { coverage }: ServerSockets,
  { ports }: PortSpec,
): boolean {
  return ports.every((port) => includesAllConnectionsOnPort(coverage, port));
}

export function getIncompleteScanReason({ coverage }: ServerSockets): UnknownReason {
  if (coverage.kind === 'listing' && coverage.isSharedHost) return 'shared-host';
  return coverage.kind === 'truncated' ? 'truncated' : 'not-listed';
}

/**
 * Changes the quorum result to `unknown` if it was concluded from the absence of a socket, but the
 * socket data was filtered or truncated and could have omitted that socket.
 */
export function markUnknownIfScanIncomplete(
  { sockets, settings: { profile }, members }: QuorumEvaluationInput,
  result: RoleAndQuorumMembership,
): RoleAndQuorumMembership {
  if (sockets.coverage.kind === 'whole') return result;
  const inQuorum = createUnknownMembership(getIncompleteScanReason(sockets));
  const unknown: RoleAndQuorumMembership = { role: 'unknown', inQuorum, basis: 'none' };
  if (result.role === 'absent') {
    const required = listRequiredPorts(profile, members);
    const watched = required.length > 0 ? required : profile.ports;
    const areClosed = watched.every((spec) => getListenerState(sockets, spec) === 'closed');
    if (!areClosed) return unknown;
  }
  const [quorumSpec, electionSpec] = [getQuorumPort(profile), getElectionPort(profile)];
  if (quorumSpec === null || electionSpec === null) return result;
  // The roles below are inferred from the absence of sockets, so they are reliable only if the
  // socket data is complete for the quorum and election ports.
  if (result.role === 'looking' || result.role === 'standalone' || result.role === 'unknown') {
    const areSeen = [quorumSpec, electionSpec].every(
      (spec) =>
        getListenerState(sockets, spec) !== 'not-seen' && isConnectionListComplete(sockets, spec),
    );
    if (!areSeen) return unknown;
  }
  // An incomplete socket list can omit a working connection, so it cannot prove a lost quorum. The
  // list can also omit a failing connection, so it cannot prove that a gossip member is healthy.
  const restsOnAbsence = result.inQuorum.kind === 'out' || !needsMajority(profile.quorum);
  return restsOnAbsence && !isConnectionListComplete(sockets, quorumSpec)
    ? { ...result, inQuorum }
    : result;
}

/**
 * Returns the number of connected voters, including the local member. Returns null if the number is
 * unknown, for example on a follower, which connects only to its leader.
 */
export function getConnectedVoterCount(quorumStatus: RoleAndQuorumMembership): number | null {
  return quorumStatus.role === 'leader' || quorumStatus.role === 'member'
    ? quorumStatus.votes
    : null;
}

/**
 * Returns how many peers were counted as voters although their IP addresses match no known member,
 * as happens behind NAT.
 */
export function countVotersWithUnknownAddress(quorumStatus: RoleAndQuorumMembership): number {
  return quorumStatus.role === 'leader' || quorumStatus.role === 'member'
    ? quorumStatus.unmatched
    : 0;
}

export const SERVER_NOT_RUNNING_RESULT: RoleAndQuorumMembership = {
  role: 'absent',
  inQuorum: OUT_OF_QUORUM,
  basis: 'none',
};
export const LOOKING_FOR_LEADER_RESULT: RoleAndQuorumMembership = {
  role: 'looking',
  inQuorum: OUT_OF_QUORUM,
  basis: 'none',
};
