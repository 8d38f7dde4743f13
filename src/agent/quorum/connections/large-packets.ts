/** Finds the peers with which only the full-size packets are lost, as in an MTU black hole. */
import { type Address, formatFourTuple, type Socket } from '../../../common/model/socket.ts';
import { detectTcpStall } from '../../connections/stall.ts';
import { getConditionAge, isOneShotScan, type TrackedConditionKey } from '../conditions.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import {
  getStallStartMs,
  groupPortSocketsByPeer,
  groupSocketsByPeer,
  isConnectUnanswered,
} from './peer-connections.ts';

type MtuInput = Pick<QuorumEvaluationInput, 'sockets' | 'history' | 'settings'>;

/**
 * Data from a peer shows that small packets still get through only if it arrives at least this long
 * after the connection stalled.
 */
const STALL_MARGIN_MS = 1_000;

/**
 * Evidence that small packets get through while a full-size segment is stuck. Either the peer
 * acknowledged later segments (`sacked`), or its own data still arrives (`heard`).
 */
type MtuEvidence = 'sacked' | 'heard' | null;

function findMtuEvidence({ history }: MtuInput, row: Socket): MtuEvidence {
  const { tcpInfo } = row;
  if (tcpInfo === undefined || row.retransmits === 0) return null;
  const { segmentBytes, sackedSegments, lastHeardMs } = tcpInfo;
  if (segmentBytes === null || row.txQueueBytes < segmentBytes) return null;
  if ((sackedSegments ?? 0) > 0) return 'sacked';
  const stalledMs = history.nowMs - getStallStartMs(history, row);
  return lastHeardMs !== null && lastHeardMs + STALL_MARGIN_MS < stalledMs ? 'heard' : null;
}

/**
 * Returns the evidence that a connection is stalled by an MTU black hole, or null if there is none.
 * A full-size segment must be lost again after small packets were seen to get through. Otherwise, a
 * healed network partition would look the same, because a segment can wait 30 s for its next
 * retransmission. A single scan cannot wait for the second loss and skips this requirement.
 */
export function findConfirmedMtuBlackHoleEvidence(input: MtuInput, row: Socket): MtuEvidence {
  const { history } = input;
  const evidence = detectTcpStall(row) === 'retransmission' ? findMtuEvidence(input, row) : null;
  if (evidence === null || isOneShotScan(history)) return evidence;
  const [suspected, retransmitted] = getMtuConditions(row);
  const isLostAgain =
    getConditionAge(history, retransmitted).sinceMs > getConditionAge(history, suspected).sinceMs;
  return isLostAgain ? evidence : null;
}

/**
 * Returns two keys whose durations are tracked across scans. The first measures how long an MTU
 * black hole has been suspected on the socket. The second includes the retransmission count, so it
 * measures the time since the latest retransmission.
 */
function getMtuConditions(row: Socket): [TrackedConditionKey, TrackedConditionKey] {
  const suspected = `finding mtu-black-hole ${formatFourTuple(row)}` as const;
  return [suspected, `${suspected} ${row.retransmits}`];
}

export function listMtuBlackHoleSymptoms(input: MtuInput): TrackedConditionKey[] {
  return [...groupSocketsByPeer(input.sockets).values()]
    .flat()
    .filter((row) => findMtuEvidence(input, row) !== null)
    .flatMap(getMtuConditions);
}

/** After this long, a lost segment has been retransmitted four times. */
const MIN_GAP_MS = 5_000;

/**
 * The receiving end retransmits nothing. It sees a segment arrive out of order, and waits in vain for the earlier ones.
 * The kernel counts such segments for a connection's whole life, so the count proves a gap only on a new connection.
 */
function hasLastingGap({ state, retransmits, tcpInfo }: Socket): boolean {
  if (state !== 'established' || retransmits > 0 || !tcpInfo?.outOfOrderSegments) return false;
  const { receivedBytes, segmentBytes, lastHeardMs } = tcpInfo;
  return (
    receivedBytes !== null &&
    receivedBytes < (segmentBytes ?? 0) &&
    (lastHeardMs ?? 0) >= MIN_GAP_MS
  );
}

function isStalledOnSmallPacket(row: Socket): boolean {
  return (
    detectTcpStall(row) === 'retransmission' && row.txQueueBytes < (row.tcpInfo?.segmentBytes ?? 0)
  );
}

export interface LargePacketLoss {
  readonly row: Socket;
  readonly evidence: NonNullable<MtuEvidence> | 'gap';
  readonly seenMs: number;
}

export type LargePacketLosses = ReadonlyMap<Address, LargePacketLoss>;

/** A server that times out on a stuck connection opens another one, which shows the loss again within this time. */
const RETENTION_MS = 60_000;
/**
 * Applies while the peer is still connected. A follower can fail to sync several times in a row without new
 * evidence, because the loss of a large TCP segment shows only if a smaller one gets through after it.
 */
const CONNECTED_RETENTION_MS = 150_000;
/** A member can rejoin with small packets alone, and then works until its next large write has stalled. */
const RECOVERY_MS = 10_000;

/**
 * Remembers that large packets to a peer were lost, even after that connection has closed. A new connection does not
 * prove that the path is repaired, because its first packets are small.
 */
export function updateLargePacketLosses(
  before: LargePacketLosses,
  input: MtuInput,
  workingSinceMs: number | null,
): LargePacketLosses {
  const { sockets, history } = input;
  const { nowMs } = history;
  const losesSmallPackets = (address: Address): boolean =>
    sockets.links.some((link) => link.peer === address && isConnectUnanswered(link, history)) ||
    (groupSocketsByPeer(sockets).get(address) ?? []).some(isStalledOnSmallPacket);
  const getRetentionMs = (address: Address): number =>
    groupSocketsByPeer(sockets)
      .get(address)
      ?.some(({ state }) => state === 'established')
      ? CONNECTED_RETENTION_MS
      : RETENTION_MS;
  const hasRecovered = nowMs - (workingSinceMs ?? nowMs) >= RECOVERY_MS;
  const losses = new Map(
    [...before].filter(
      ([address, { seenMs }]) =>
        !hasRecovered && nowMs - seenMs <= getRetentionMs(address) && !losesSmallPackets(address),
    ),
  );
  const { quorum } = input.settings.profile;
  // Other connections may be idle, and their gap may have been filled long ago.
  const busy = quorum.kind === 'hub' ? groupPortSocketsByPeer(sockets, quorum.port) : null;
  for (const [address, rows] of groupSocketsByPeer(sockets)) {
    for (const row of rows) {
      const hasGap = hasLastingGap(row) && busy?.get(address)?.includes(row);
      const evidence = hasGap ? 'gap' : findConfirmedMtuBlackHoleEvidence(input, row);
      if (evidence !== null) losses.set(address, { row, evidence, seenMs: nowMs });
    }
  }
  return losses;
}
