import type { Link } from '../model/link.ts';
import { getQuorumHeartbeat } from './heartbeat.ts';
import type { EvaluationInput } from './input.ts';
import { getLinksByRole } from './links.ts';

/** A follower sends less than this before it is in sync, even with a TLS or SASL handshake. */
const MAX_HANDSHAKE_BYTES = 16_384;
/** During a sync, the leader sends at least this many times as much as the follower. */
const MIN_TRANSFER_RATIO = 8;
const MIN_MISSED_HEARTBEATS = 2;

/**
 * Finds the connections over which a follower is still receiving a snapshot from the leader. A
 * synced follower answers every heartbeat and proposal, whereas a syncing follower sends only its
 * handshake while the leader keeps sending. Both ends can see this pattern in the kernel's
 * `tcp_info` statistics. The check applies only to systems with the quorum rule `hub`.
 */
export function findSyncingLinks({
  settings,
  sockets,
}: Pick<EvaluationInput, 'settings' | 'sockets'>): ReadonlySet<Link> {
  const port = getQuorumHeartbeat(settings);
  if (port === null || settings.profile.quorum.kind !== 'hub') return new Set();
  const minSilenceMs = MIN_MISSED_HEARTBEATS * port.heartbeat.everyMs;
  return new Set(
    getLinksByRole(sockets, port.role).filter((link) => isSyncing(link, minSilenceMs)),
  );
}

function isSyncing({ direction, stall, rows: [row] }: Link, minSilenceMs: number): boolean {
  if (row?.vitals === undefined || stall === 'retransmission') return false;
  const { sentBytes, receivedBytes, lastSentMs, lastHeardMs } = row.vitals;
  if (sentBytes === null || receivedBytes === null || lastSentMs === null || lastHeardMs === null)
    return false;
  // A side that has data queued is still sending, even if the receiver's window is closed.
  const local = { bytes: sentBytes, idleMs: row.txQueueBytes > 0 ? 0 : lastSentMs };
  const remote = { bytes: receivedBytes, idleMs: lastHeardMs };
  const [leader, follower] = direction === 'inbound' ? [local, remote] : [remote, local];
  return (
    follower.bytes <= MAX_HANDSHAKE_BYTES &&
    leader.bytes > Math.max(MAX_HANDSHAKE_BYTES, MIN_TRANSFER_RATIO * follower.bytes) &&
    follower.idleMs - leader.idleMs >= minSilenceMs
  );
}
