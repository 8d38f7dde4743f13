import type { Link } from '../../../common/model/link.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { getHeartbeatSettings } from './heartbeat.ts';
import { getConnectionsByPortName } from './peer-connections.ts';

/**
 * The maximum number of bytes that a follower sends before it has synced with the leader, including
 * a TLS or SASL handshake.
 */
const MAX_HANDSHAKE_BYTES = 16_384;
/**
 * A connection counts as a snapshot transfer only if the leader has sent more than this many times
 * as many bytes as the follower.
 */
const MIN_TRANSFER_RATIO = 8;
const MIN_MISSED_HEARTBEATS = 2;

/**
 * Finds the connections over which a follower is still receiving a snapshot from the leader. A
 * synced follower answers every heartbeat and proposal, whereas a syncing follower sends only its
 * handshake while the leader keeps sending. Both ends can see this pattern in the kernel's
 * `tcp_info` statistics. The check applies only to systems in which the leader alone listens on the
 * quorum port.
 */
export function findSnapshotTransferConnections({
  settings,
  observation,
  sockets,
}: Pick<QuorumEvaluationInput, 'settings' | 'observation' | 'sockets'>): ReadonlySet<Link> {
  const port = getHeartbeatSettings({ settings, observation });
  if (port === null || settings.profile.quorum.kind !== 'hub') return new Set();
  const minSilenceMs = MIN_MISSED_HEARTBEATS * port.heartbeat.everyMs;
  return new Set(
    getConnectionsByPortName(sockets, port.role).filter((link) => isSyncing(link, minSilenceMs)),
  );
}

function isSyncing({ direction, stall, rows: [row] }: Link, minSilenceMs: number): boolean {
  if (row?.tcpInfo === undefined || stall === 'retransmission') return false;
  const { sentBytes, receivedBytes, lastSentMs, lastHeardMs } = row.tcpInfo;
  if (sentBytes === null || receivedBytes === null || lastSentMs === null || lastHeardMs === null)
    return false;
  // Treat the local server as still sending while its send queue is not empty, because it may only
  // be waiting for the peer's TCP receive window to open.
  const local = { bytes: sentBytes, idleMs: row.txQueueBytes > 0 ? 0 : lastSentMs };
  const remote = { bytes: receivedBytes, idleMs: lastHeardMs };
  const [leader, follower] = direction === 'inbound' ? [local, remote] : [remote, local];
  return (
    follower.bytes <= MAX_HANDSHAKE_BYTES &&
    leader.bytes > Math.max(MAX_HANDSHAKE_BYTES, MIN_TRANSFER_RATIO * follower.bytes) &&
    follower.idleMs - leader.idleMs >= minSilenceMs
  );
}
