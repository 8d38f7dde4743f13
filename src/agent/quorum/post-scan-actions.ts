import type { Link } from '../../common/model/link.ts';
import type { Address } from '../../common/model/socket.ts';
import { isStartingToRetransmit } from '../connections/stall.ts';
import { getHeartbeatSettings, isHeartbeatNewlyLate } from './connections/heartbeat.ts';
import {
  getSocketAge,
  isConnectionSeenInTwoScans,
  listPeerSockets,
} from './connections/peer-connections.ts';
import { hasPossiblyStuckQueue } from './connections/queues.ts';
import type { Evaluation } from './evaluation.ts';
import { getFreshServerStatus } from './local/server-faults.ts';
import { isDnsRecheckDue, listNamedPeers } from './members/resolve-members.ts';

/**
 * The work that the sidecar should do after it has evaluated the pod's sockets, such as scanning
 * again or repeating a DNS lookup.
 */
export interface PostScanActions {
  /**
   * Whether the sidecar should read the socket table again even if the kernel's TCP counters show
   * no change. The value is `soon` if a second scan must confirm a new socket, a late heartbeat or
   * a retransmission. It is `later` if a socket queue may be stuck or the member is about to become
   * ready, and `at-once` if only the confirmation of a new socket keeps a serving member unready.
   */
  readonly rescan: 'at-once' | 'soon' | 'later' | 'none';
  /** True if a follower has heard nothing from its leader for so long that its server must be asked whether writes wait. */
  readonly isLeaderOverdue: boolean;
  /** Peer addresses that belong to no known member. They trigger a new DNS lookup of the members. */
  readonly unknownAddresses: readonly Address[];
  /**
   * True if the local mesh proxy accepted an outbound connection but has no visible connection to
   * the peer. The polling loop should then query the proxy's admin interface for the reason.
   */
  readonly unattributed: boolean;
  /**
   * Maps each current peer connection, identified by its addresses and ports, to the server port
   * that it uses. The sidecar compares this map between scans to count opened and lost connections.
   */
  readonly links: ReadonlyMap<string, number>;
}

export const NO_POST_SCAN_ACTIONS: PostScanActions = {
  rescan: 'none',
  isLeaderOverdue: false,
  unknownAddresses: [],
  unattributed: false,
  links: new Map(),
};

export function planPostScanActions(evaluation: Evaluation): PostScanActions {
  const { sockets, history } = evaluation;
  const confirmed = sockets.links.filter((link) => isConnectionSeenInTwoScans(link, history));
  return {
    rescan: planRescan(evaluation),
    isLeaderOverdue: isLeaderOverdue(evaluation),
    unknownAddresses: findAddressesToLookUp(evaluation),
    unattributed: sockets.links.some(({ path }) => path === 'unattributed'),
    links: new Map(confirmed.map(({ key, port }) => [key, port])),
  };
}

/**
 * If the local server reports that it is serving but its sockets show no quorum yet, scans run more
 * often for this long after a change of role. The pod then becomes ready sooner after an election.
 */
const REJOIN_WINDOW_MS = 3_000;

function planRescan({
  allSockets,
  history,
  heartbeats,
  readiness,
  observation,
  timeline,
}: Evaluation): PostScanActions['rescan'] {
  const rows = listPeerSockets(allSockets);
  const hasNewSocket = rows.some((row) => getSocketAge(history, row).scans === 1);
  const isServing = getFreshServerStatus(observation)?.status.state === 'serving';
  const isRejoining =
    readiness.kind === 'out' && history.nowMs - timeline.roleSinceMs < REJOIN_WINDOW_MS;
  if (isServing && isRejoining && hasNewSocket) return 'at-once';
  const isSuspect =
    rows.some(isStartingToRetransmit) || [...heartbeats.values()].some(isHeartbeatNewlyLate);
  if (hasNewSocket || isSuspect) return 'soon';
  if (isServing && (isRejoining || readiness.kind === 'settling')) return 'soon';
  const isAlmostReady = readiness.kind === 'settling' || readiness.kind === 'awaiting-server';
  return isAlmostReady || hasPossiblyStuckQueue(history.queues, history.persistMs)
    ? 'later'
    : 'none';
}

/**
 * A stall needs three more seconds to be confirmed. With a heartbeat each second, a leader that pauses for five
 * seconds is therefore back in time.
 */
const OVERDUE_HEARTBEATS = 3.5;

function isLeaderOverdue(evaluation: Evaluation): boolean {
  const { quorumStatus, heartbeats, history } = evaluation;
  const everyMs = getHeartbeatSettings(evaluation)?.heartbeat.everyMs;
  if (quorumStatus.role !== 'learner' || everyMs === undefined) return false;
  return [...heartbeats.values()].some(
    ({ lastReceivedAtMs, observedEveryMs = everyMs }) =>
      history.nowMs - lastReceivedAtMs >= OVERDUE_HEARTBEATS * observedEveryMs,
  );
}

function findAddressesToLookUp({
  peerTable,
  members,
  addressHistory,
  history,
}: Evaluation): Address[] {
  const { nowMs } = history;
  const named = listNamedPeers(members);
  if (named.length === 0) return [];
  const askedMs = Math.min(...named.map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY));
  const isNew = ({ rows: [row] }: Link): boolean =>
    askedMs < (row === undefined ? nowMs : getSocketAge(history, row).sinceMs);
  return peerTable.rows.flatMap(({ address, member, allLinks }) => {
    if (address === null || member !== undefined || allLinks.length === 0) return [];
    return allLinks.some(isNew) || isDnsRecheckDue(address, addressHistory, { askedMs, nowMs })
      ? address
      : [];
  });
}
