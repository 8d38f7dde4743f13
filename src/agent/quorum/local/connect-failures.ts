import type { Link } from '../../../common/model/link.ts';
import type { Address, Endpoint, Socket, SocketTable } from '../../../common/model/socket.ts';
import { getConditionAge, hasConditionLasted } from '../conditions.ts';
import {
  getSocketAge,
  isConnectUnanswered,
  isPendingConnect,
} from '../connections/peer-connections.ts';
import { isOpenAtPeer, MAX_HANDSHAKE_MS } from '../connections/peer-endings.ts';
import type { QuorumRuleInput } from '../connections/peer-table.ts';
import { evaluateReachability } from '../connections/reachability.ts';
import type { LastConnectedTimeByMember } from '../connections/traffic.ts';
import { type ConfiguredPeer, getPeerPortForCurrentRole } from './missing-peers.ts';
import { getPeerReport } from './peer-report.ts';
import type { QuorumStatus } from './quorum-status.ts';

/** A recent failure to connect to a peer. */
export interface ConnectFailure {
  /** `timeout`: a SYN got no response. `handshake`: connections open and then close immediately. */
  readonly kind: 'timeout' | 'handshake';
  readonly address: Address;
  readonly port: number;
  readonly lastSeenMs: number;
}

type FailureInput = QuorumRuleInput & {
  readonly table: SocketTable;
  readonly quorumStatus: QuorumStatus;
  readonly peers: readonly ConfiguredPeer[];
  readonly lastStableLinks: LastConnectedTimeByMember;
};

/**
 * How long the sidecar remembers a connection failure. Servers wait up to a minute between
 * attempts, so this time covers two retries. Failures must expire because a refused retry leaves no
 * socket to inspect.
 */
const RETENTION_MS = 150_000;
const MAX_FAILURES = 256;

/**
 * The number of recently closed connections with one peer that indicates a failing handshake.
 * Elections and peer restarts also close connections, but fewer than this.
 */
export const MIN_CLOSED_CONNECTIONS = 5;
const MIN_CLOSED_WITH_HEALTHY_PEER = 3;
export const CLOSED_WINDOW_MS = 60_000;
/**
 * The time that a restarted server gets to rejoin before it is considered stuck. Peers that run on
 * a JVM cache DNS results, so they can keep connecting to its old address for this long.
 */
const REJOIN_MS = 30_000;

/**
 * Returns the connection failures that this scan found, plus the earlier ones that still apply.
 * Failures must be remembered because the socket table shows one only during a connection attempt,
 * which can be as little as five seconds per minute.
 */
export function updateConnectFailures(
  previous: readonly ConnectFailure[],
  input: FailureInput,
): readonly ConnectFailure[] {
  const retained = previous.filter((failure) => isStillValid(failure, input));
  const failures = [...retained, ...findHandshakeFailures(retained, input), ...findTimeouts(input)];
  const latest = new Map(
    failures.map((failure) => [`${failure.address} ${failure.port}`, failure]),
  );
  return [...latest.values()].slice(-MAX_FAILURES);
}

function findTimeouts({ sockets, history }: FailureInput): ConnectFailure[] {
  return sockets.links.flatMap((link) =>
    link.peer !== null && isPendingConnect(link) && isConnectUnanswered(link, history)
      ? { kind: 'timeout', address: link.peer, port: link.port, lastSeenMs: history.nowMs }
      : [],
  );
}

function findHandshakeFailures(
  retained: readonly ConnectFailure[],
  input: FailureInput,
): ConnectFailure[] {
  const { sockets, settings, quorumStatus, peers, history } = input;
  const spec = getPeerPortForCurrentRole(settings.profile, quorumStatus);
  // Closed connections do not indicate a failed handshake in a service mesh, because the proxy also
  // accepts and then closes a connection if the peer is simply down.
  if (sockets.mesh.kind !== 'none' || spec === null) return [];
  const known = new Set(
    retained.filter(({ kind }) => kind === 'handshake').map(({ address }) => address),
  );
  return peers
    .filter((peer) => isDisconnected(peer) && mayBeReachable(input, peer))
    .flatMap((peer) =>
      peer.addresses.flatMap((address) =>
        spec.ports.flatMap((port): ConnectFailure[] => {
          const target = { address, port };
          const isFailing = known.has(address)
            ? countClosedConnections(input, target) > 0
            : hasRepeatedDisconnects(input, peer, target);
          return isFailing && !hasOpenLink(input, target, 0)
            ? [{ kind: 'handshake', address, port, lastSeenMs: history.nowMs }]
            : [];
        }),
      ),
    );
}

/**
 * Returns true if so many connections with a peer have closed recently that their handshakes must
 * be failing. An election or a restart of the peer closes fewer connections.
 */
function hasRepeatedDisconnects(
  input: FailureInput,
  { name }: ConfiguredPeer,
  target: Endpoint,
): boolean {
  const { history, quorumStatus, lastStableLinks, observation } = input;
  const isStuck =
    quorumStatus.inQuorum.kind === 'out' &&
    hasConditionLasted(history, 'server-running', REJOIN_MS) &&
    hasConditionLasted(history, `role ${quorumStatus.role}`, history.persistMs);
  if (isStuck && getPeerReport(observation, name)?.inQuorum === true) {
    return countClosedConnections(input, target) >= MIN_CLOSED_WITH_HEALTHY_PEER;
  }
  const lastStableMs = lastStableLinks.get(name) ?? Number.NEGATIVE_INFINITY;
  const hasRestartedSince =
    isStuck && lastStableMs < getConditionAge(history, 'server-running').sinceMs;
  const windowStartMs = history.nowMs - CLOSED_WINDOW_MS;
  return (
    (hasRestartedSince || lastStableMs <= windowStartMs) &&
    countRejected(input.table, target, windowStartMs) >= MIN_CLOSED_CONNECTIONS
  );
}

function isStillValid(failure: ConnectFailure, input: FailureInput): boolean {
  const { history, quorumStatus, peers, table, observation } = input;
  if (quorumStatus.role === 'absent' || history.nowMs - failure.lastSeenMs > RETENTION_MS)
    return false;
  const peer = peers.find(({ addresses }) => addresses.includes(failure.address));
  const hasMoved = peer === undefined && peers.length > 0;
  if (hasMoved || getPeerReport(observation, peer?.name ?? '')?.role === 'absent') return false;
  const isOut = quorumStatus.inQuorum.kind === 'out';
  if (failure.kind === 'timeout') {
    // Look for a successful outbound connection. An inbound connection does not show that the
    // timeouts are over, because a firewall can block one direction only.
    const hasConnected = input.sockets.links.some(
      (link) => link.direction === 'outbound' && isOpenTo(link, failure),
    );
    const isSuperseded =
      hasConnected || (peer?.status === 'linked' && hasOpenLink(input, failure, 0));
    return (
      isOut && !isSuperseded && listShortLived(table, failure, failure.lastSeenMs).length === 0
    );
  }
  return (
    peer !== undefined &&
    (isOut || isDisconnected(peer)) &&
    mayBeReachable(input, peer) &&
    !hasOpenLink(input, failure, MAX_HANDSHAKE_MS)
  );
}

function isDisconnected({ status }: ConfiguredPeer): boolean {
  return status === 'missing' || status === 'connecting';
}

function mayBeReachable(input: FailureInput, peer: ConfiguredPeer): boolean {
  const reach = evaluateReachability(input, peer);
  return reach === 'answered' || reach === 'unknown';
}

function isOpenTo({ peer, port, state }: Link, target: Endpoint): boolean {
  return state === 'up' && peer === target.address && port === target.port;
}

function hasOpenLink(
  { sockets, history }: FailureInput,
  target: Endpoint,
  minAgeMs: number,
): boolean {
  return sockets.links.some(
    (link) =>
      isOpenTo(link, target) &&
      link.rows.every((row) => history.nowMs - getSocketAge(history, row).sinceMs >= minAgeMs),
  );
}

/**
 * Returns a lower bound on the number of connections with a peer that closed in the last minute.
 * Both sources are incomplete: a TIME_WAIT socket remains only on the side that closed first, and
 * connections that open and close between scans are visible only through netlink.
 */
export function countClosedConnections(
  { table, history }: Pick<FailureInput, 'table' | 'history'>,
  target: Endpoint,
): number {
  return Math.max(
    table.timeWaits.filter((row) => matchesTarget(row, target)).length,
    countRejected(table, target, history.nowMs - CLOSED_WINDOW_MS),
  );
}

function listShortLived({ brief = [] }: SocketTable, target: Endpoint, afterMs: number) {
  return brief.filter((row) => row.goneMs > afterMs && matchesTarget(row, target));
}

/** The kernel of a hung server accepts connections too, but nobody closes them there. */
function countRejected(table: SocketTable, target: Endpoint, afterMs: number): number {
  const closed = listShortLived(table, target, afterMs);
  return closed.some((one) => isOpenAtPeer(table, one)) ? 0 : closed.length;
}

function matchesTarget(
  { local, remote }: Pick<Socket, 'local' | 'remote'>,
  { address, port }: Endpoint,
): boolean {
  return remote.address === address && (local.port === port || remote.port === port);
}
