/**
 * Derives a node's status from its gossip table. The table has no column that says whether a node is
 * up, so a node counts as up only while its heartbeat advances between readings.
 */

import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import { MAX_SERVER_MEMBERS } from '../../../common/model/vocabulary.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';

/** One row of `system_views.gossip_info`. */
export interface GossipEntry {
  readonly address: string;
  readonly isSelf: boolean;
  /** Identifies the node across changes of its address. Empty if the node has announced none. */
  readonly hostId: string;
  /** A status of `VersionedValue`, such as `NORMAL`. Empty if the node has announced none. */
  readonly status: string;
  /** False for a node without data, such as a proxy that runs with `join_ring=false`. */
  readonly isRingMember: boolean;
  /** The node's start time. */
  readonly generation: number;
  readonly heartbeat: number;
}

interface TrackedPeer extends GossipEntry {
  /** When the heartbeat last advanced, or when the peer was first read. */
  readonly sinceMs: number;
  readonly hasAdvanced: boolean;
}

export interface GossipHistory {
  readonly atMs: number;
  readonly ownStatus: string;
  readonly peers: ReadonlyMap<string, TrackedPeer>;
  /** The addresses of the nodes that were decommissioned or removed. */
  readonly departed: readonly string[];
}

type Phase = 'starting' | 'joining' | 'normal' | 'moving' | 'leaving' | 'stopped' | 'gone';

/** The meaning of each status of `VersionedValue`. */
const PHASES: ReadonlyMap<string, Phase> = new Map([
  ['', 'starting'],
  ['NORMAL', 'normal'],
  ['BOOT', 'joining'],
  ['BOOT_REPLACE', 'joining'],
  ['hibernate', 'joining'],
  ['LEAVING', 'leaving'],
  ['removing', 'leaving'],
  ['MOVING', 'moving'],
  // `nodetool drain` and `nodetool disablegossip` announce this status too.
  ['shutdown', 'stopped'],
  ['LEFT', 'gone'],
  ['removed', 'gone'],
]);
const UNRECOGNIZED_PHASE = 'in a state that quorum-probe does not recognize';
/** In a ring of any size, a node exchanges gossip with some peer every second. */
const FIRST_HEARTBEAT_MS = 3_000;

/**
 * Returns how long a heartbeat may stand still: 7 s for 3 nodes, 17 s for 100 and 24 s for 1,000. Each
 * node gossips with one peer a second, so the time to reach all nodes grows with the logarithm of
 * their number. The factor leaves room for twice that time.
 */
export function computeHeartbeatWaitMs(nodeCount: number): number {
  return 4_000 + 2_000 * Math.log2(Math.max(2, nodeCount));
}

export function recordGossipReading(
  history: GossipHistory | null,
  entries: readonly GossipEntry[],
  atMs: number,
): GossipHistory {
  // After a long gap, a different heartbeat does not show that the peer still runs.
  const isRecent = history !== null && atMs - history.atMs < computeHeartbeatWaitMs(entries.length);
  const others = dropFormerAddresses(entries).filter(({ isSelf }) => !isSelf);
  const peers = others
    .filter(({ status }) => PHASES.get(status) !== 'gone')
    .map((entry): [string, TrackedPeer] => {
      const before = history?.peers.get(entry.address);
      const isSame =
        before?.generation === entry.generation && before.heartbeat === entry.heartbeat;
      const { sinceMs, hasAdvanced } =
        isRecent && isSame ? before : { sinceMs: atMs, hasAdvanced: isRecent && !!before };
      return [entry.address, { ...entry, sinceMs, hasAdvanced }];
    });
  const ownStatus = entries.find(({ isSelf }) => isSelf)?.status ?? '';
  const departed = listAddresses(others.filter(({ status }) => PHASES.get(status) === 'gone'));
  return { atMs, ownStatus, peers: new Map(peers), departed };
}

/**
 * Keeps only the newest generation of each node. If a pod returns with another address, the table can
 * still have a row for the former address, whose heartbeat never advances again.
 */
function dropFormerAddresses(entries: readonly GossipEntry[]): GossipEntry[] {
  const newest = new Map<string, number>();
  for (const { hostId, generation } of entries)
    newest.set(hostId, Math.max(generation, newest.get(hostId) ?? generation));
  return entries.filter(
    ({ hostId, generation }) => hostId === '' || generation === newest.get(hostId),
  );
}

function listAddresses(entries: readonly GossipEntry[]): string[] {
  return entries.map(({ address }) => address);
}

/**
 * A serving status has a `stopRisk` unless every other member of the ring is shown to be up.
 * `isProvisional` is true while a later reading can still show whether a peer is up.
 */
export function deriveNodeStatus({ atMs, ownStatus, peers, departed }: GossipHistory): {
  readonly status: ServerStatus;
  readonly isProvisional: boolean;
} {
  const ownPhase = PHASES.get(ownStatus) ?? UNRECOGNIZED_PHASE;
  if (ownPhase === 'gone') {
    const status = createServerStatus('not-serving', { reason: 'the node has left the ring' });
    return { status, isProvisional: false };
  }
  // Such a node still coordinates writes, but it learns nothing new about its peers.
  if (ownPhase === 'stopped') {
    const stopRisk = 'this node has stopped its gossip, so it cannot tell whether its peers are up';
    const status = createServerStatus('serving', { isMarkedDown: true, stopRisk });
    return { status, isProvisional: false };
  }
  const waitMs = computeHeartbeatWaitMs(peers.size + 1);
  const isDown = ({ status, sinceMs }: TrackedPeer): boolean =>
    PHASES.get(status) === 'stopped' || atMs - sinceMs >= waitMs;
  const mayBeUp = [...peers.values()].filter((peer) => !isDown(peer));
  const live = mayBeUp.filter(({ hasAdvanced }) => hasAdvanced);
  if (live.length === 0 && mayBeUp.some(({ sinceMs }) => atMs - sinceMs < FIRST_HEARTBEAT_MS)) {
    const reason = "the peers' heartbeats have not been compared yet";
    return { status: createServerStatus('unknown', { reason }), isProvisional: true };
  }
  const members = [...peers.values()].filter(({ isRingMember }) => isRingMember);
  const down = listAddresses(members.filter(isDown));
  const awaited = listAddresses(members.filter((peer) => !isDown(peer) && !peer.hasAdvanced));
  const risks = [
    // A node that answers queries without having announced a status has not joined the ring.
    ownPhase !== 'normal' && ownPhase !== 'starting' && `this node is ${ownPhase}`,
    down.length > 0 && `this node regards ${formatNameList(down)} as down`,
    ...live.map(
      ({ address, status, isRingMember }) =>
        isRingMember &&
        PHASES.get(status) !== 'normal' &&
        `${address} is ${PHASES.get(status) ?? UNRECOGNIZED_PHASE}`,
    ),
    awaited.length > 0 && `no heartbeat of ${formatNameList(awaited)} has arrived yet`,
  ];
  const status = createServerStatus('serving', {
    stopRisk: risks.find((risk) => risk !== false) ?? null,
    ...(peers.size === 0 && { isAlone: true }),
    livePeers: live.length,
    downPeers: down.slice(0, MAX_SERVER_MEMBERS),
    // A truncated list would claim that the omitted nodes are not in the ring.
    ...(members.length <= MAX_SERVER_MEMBERS && { ringPeers: listAddresses(members) }),
    departedPeers: departed.slice(0, MAX_SERVER_MEMBERS),
  });
  return { status, isProvisional: awaited.length > 0 };
}
