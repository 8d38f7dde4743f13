import type { Listener } from '../../../common/model/link.ts';
import { listStatusPorts } from '../../../common/model/profile.ts';
import { isReadable, MIN_TIMEOUTS } from '../../../common/model/server-status.ts';
import type { Socket } from '../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { type ConditionTracker, isOneShotScan } from '../../quorum/conditions.ts';
import { getSocketAge } from '../../quorum/connections/peer-connections.ts';
import {
  getAcceptQueueKey,
  getReceiveQueueKey,
  isQueueStuck,
} from '../../quorum/connections/queues.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatPeer, formatSocketEvidence } from '../format.ts';
import {
  type FindingWithoutSeverity,
  HUNG_SERVER_REMEDY,
  type ProblemDetector,
} from './finding.ts';

/** Detects a local server that is hung, or that cannot take more connections. */
export const CAPACITY_DETECTORS: readonly ProblemDetector[] = [
  detectAcceptQueueBacklog,
  detectExhaustedDescriptors,
  detectUnreadBytes,
  detectClientLimit,
];

function listStuckListeners({ sockets, history }: Evaluation): Listener[] {
  return sockets.listeners.filter(({ port }) => isQueueStuck(history, getAcceptQueueKey(port)));
}

/** Each status request that has timed out stays in the accept queue, and the sidecar stops sending them after a few. */
function countOwnConnections({ observation, settings }: Evaluation, { port }: Listener): number {
  const { server } = observation.queryResults;
  const isAnswered = isReadable(server?.status) || server?.status.state === 'unauthorized';
  if (isAnswered || !listStatusPorts(settings.profile).includes(port)) return 0;
  return Math.min(server?.consecutive ?? 0, MIN_TIMEOUTS);
}

function detectAcceptQueueBacklog(evaluation: Evaluation): FindingWithoutSeverity | null {
  const waiting = listStuckListeners(evaluation).filter(
    (listener) => listener.acceptQueue > countOwnConnections(evaluation, listener),
  );
  if (waiting.length === 0) return null;
  const where = waiting.map(
    ({ acceptQueue, acceptQueueLimit: limit, role, port }) =>
      `${acceptQueue}${limit === null ? '' : ` of at most ${limit}`} on the ${role} port ${port}`,
  );
  return {
    code: 'accept-queue-backlog',
    certainty: 'confirmed',
    summary: `Connections are waiting to be accepted: ${where.join(', ')}.`,
    evidence: formatSocketEvidence(waiting),
    cause:
      'The server does not accept connections because it is hung, starved of CPU, in a long garbage collection pause, or out of file descriptors. Once the queue is full, the kernel drops new connections.',
    remedy: HUNG_SERVER_REMEDY,
  };
}

/**
 * The local server is considered active, and not hung, if it has sent data to a peer within this
 * time.
 */
const RECENT_SEND_MS = 3_000;

/**
 * Detects a server that has probably run out of file descriptors. In that state, accept(2) fails
 * with EMFILE, so new connections queue up while existing connections keep working.
 */
function detectExhaustedDescriptors(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { sockets, history, quorumStatus } = evaluation;
  const listeners = listStuckListeners(evaluation).filter(({ port }) =>
    hasStartedAccepting(evaluation, port),
  );
  if (
    listeners.length === 0 ||
    isOneShotScan(history) ||
    quorumStatus.inQuorumByLinks.kind !== 'in'
  )
    return null;
  const active = sockets.links.filter(
    ({ state, rows }) =>
      state === 'up' && rows.every((socket) => isSendingOnOldSocket(history, socket)),
  );
  if (active.length === 0) return null;
  return {
    code: 'file-descriptors-exhausted',
    certainty: 'suspected',
    summary: `The server appears to be out of file descriptors. It still exchanges data with its peers but accepts no new connections on port ${formatNameList(listeners.map(({ port }) => String(port)))}.`,
    evidence: formatSocketEvidence([...listeners, ...active]),
    cause:
      'The server has reached its limit of open file descriptors, usually because clients leak connections. Less often, only its accept thread is stuck.',
    remedy: formatFindingRemedy('file-descriptors-exhausted'),
  };
}

/**
 * Returns true if the local server is past the startup phase in which waiting connections are
 * normal. Some servers listen early but accept clients only after they have joined their cluster.
 */
function hasStartedAccepting({ settings, table }: Evaluation, port: number): boolean {
  // In a leader-follower system (`hub`), the caller has already verified that the server has joined
  // the cluster.
  if (settings.profile.quorum.kind === 'hub') return true;
  // Look for a connection with a known UID, because the kernel shows an owner only after the server
  // has accepted the connection.
  return [...(table.ports.get(port)?.inboundByUid.keys() ?? [])].some((uid) => uid >= 0);
}

/**
 * Returns true if the local server recently sent data on the socket. New sockets are excluded,
 * because the kernel reports their creation time as the time of the last send.
 */
function isSendingOnOldSocket(history: ConditionTracker, socket: Socket): boolean {
  const lastSentMs = socket.tcpInfo?.lastSentMs ?? Number.POSITIVE_INFINITY;
  return (
    lastSentMs < RECENT_SEND_MS &&
    history.nowMs - getSocketAge(history, socket).sinceMs > RECENT_SEND_MS
  );
}

/** ztunnel can deliver several small messages at once, which a healthy server reads a moment later. */
const MAX_TUNNEL_BURST_BYTES = 512;

/** One scan cannot tell a burst from a hang, unless a second queue or a lost quorum shows the hang too. */
function mayBeTunnelBurst({ sockets, history, quorumStatus }: Evaluation, bytes: number): boolean {
  return (
    isOneShotScan(history) &&
    sockets.mesh.kind === 'istio-ambient' &&
    quorumStatus.inQuorum.kind === 'in' &&
    bytes <= MAX_TUNNEL_BURST_BYTES &&
    sockets.listeners.every(({ acceptQueue }) => acceptQueue === 0)
  );
}

function detectUnreadBytes(evaluation: Evaluation): FindingWithoutSeverity | null {
  const links = evaluation.sockets.links.filter((link) =>
    isQueueStuck(evaluation.history, getReceiveQueueKey(link)),
  );
  if (links.length === 0) return null;
  const bytes = links.reduce((sum, link) => sum + link.unreadBytes, 0);
  if (links.length === 1 && mayBeTunnelBurst(evaluation, bytes)) return null;
  const peers = links.map(({ peer }) => formatPeer(evaluation, peer));
  return {
    code: 'unread-bytes',
    certainty: 'confirmed',
    summary: `The server has not read ${bytes} bytes that ${formatNameList(peers)} sent.`,
    evidence: formatSocketEvidence(links),
    cause:
      'The server is hung, starved of CPU, in a long garbage collection pause, or blocked on its disk.',
    remedy: HUNG_SERVER_REMEDY,
  };
}

/**
 * A client can appear to exceed the server's connection limit by this many connections, because the
 * kernel also lists those that the server is about to reject.
 */
const MAX_REJECTED_CONNECTIONS = 2;

/** Detects a client address that has as many connections as the server allows. */
function detectClientLimit({
  settings: { profile, ensemble },
  table,
}: Evaluation): FindingWithoutSeverity | null {
  const spec = profile.ports.find(({ clientLimit }) => clientLimit !== undefined);
  if (spec?.clientLimit === undefined) return null;
  const configured = ensemble.kind === 'members' ? ensemble.maxClientConnections : undefined;
  const limit = configured ?? spec.clientLimit.default;
  // Find the clients at or above the limit. If one is far above it, the assumed limit must be
  // wrong, and nothing is reported.
  const clients = spec.ports
    .flatMap((port) => [...(table.ports.get(port)?.busyClients ?? [])])
    .filter(([, count]) => count >= limit);
  if (
    limit === 0 ||
    clients.length === 0 ||
    clients.some(([, count]) => count > limit + MAX_REJECTED_CONNECTIONS)
  )
    return null;
  const { setting } = spec.clientLimit;
  return {
    code: 'client-connection-limit',
    certainty: configured === undefined ? 'suspected' : 'confirmed',
    summary: `These client addresses have reached ${setting} (${limit}${configured === undefined ? ' by default' : ''}), so the server rejects their new connections: ${formatNameList(clients.map(([address]) => address))}.`,
    evidence: truncateList(
      clients.map(([address, count]) => `${count} established connections from ${address}`),
    ),
    cause:
      'A client leaks connections, or many clients share one source address behind NAT or a mesh proxy.',
    remedy: formatFindingRemedy('client-connection-limit', { CONNECTION_LIMIT: setting }),
  };
}
