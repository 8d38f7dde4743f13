import { isPeerPort, type PortSpec } from '../../../common/model/profile.ts';
import { includesAllListenersOnPort } from '../../../common/model/socket.ts';
import type { ServerFault } from '../../../common/model/vocabulary.ts';
import type { QuorumRuleInput } from '../connections/peer-table.ts';
import { getReceiveQueueKey, isQueueStuck, MIN_BACKLOG_BYTES } from '../connections/queues.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { listPortsRequiredToServe } from '../members/resolve-members.ts';
import {
  createUnknownMembership,
  getConnectedVoterCount,
  getListenerState,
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
  { sockets, peerTable, majority, history, settings }: QuorumRuleInput,
  result: RoleAndQuorumMembership,
): RoleAndQuorumMembership {
  if (sockets.coverage.kind !== 'listing' || result.inQuorum.kind !== 'in') return result;
  const readsOften = settings.profile.quorum.kind === 'pairwise';
  const linked = peerTable.rows.filter(({ status }) => status === 'linked');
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
  { peerTable, majority, settings }: QuorumRuleInput,
  result: RoleAndQuorumMembership,
): RoleAndQuorumMembership {
  const { ambiguousCount } = peerTable;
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
