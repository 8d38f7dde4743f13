import { formatFourTuple, type Socket } from '../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { detectTcpStall } from '../../connections/stall.ts';
import {
  getConditionAge,
  isOneShotScan,
  type TrackedConditionKey,
} from '../../quorum/conditions.ts';
import { getStallStartMs, groupSocketsByPeer } from '../../quorum/connections/peer-connections.ts';
import {
  getPeerNameOrAddress,
  measureRecentTraffic,
  type RecentTraffic,
} from '../../quorum/connections/traffic.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatPeer, formatSockets } from '../format.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';

/** Detects network faults and slow peers from the kernel's per-connection TCP statistics. */
export const NETWORK_DETECTORS: readonly ProblemDetector[] = [
  detectMtuBlackHole,
  detectLossyLink,
  detectSlowPeer,
];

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

function findMtuEvidence({ history }: Evaluation, row: Socket): MtuEvidence {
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
export function findConfirmedMtuBlackHoleEvidence(
  evaluation: Evaluation,
  row: Socket,
): MtuEvidence {
  const { history } = evaluation;
  const evidence =
    detectTcpStall(row) === 'retransmission' ? findMtuEvidence(evaluation, row) : null;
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

export function listMtuBlackHoleSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  return [...groupSocketsByPeer(evaluation.sockets).values()]
    .flat()
    .filter((row) => findMtuEvidence(evaluation, row) !== null)
    .flatMap(getMtuConditions);
}

function detectMtuBlackHole(evaluation: Evaluation): FindingWithoutSeverity | null {
  const stuck = [...groupSocketsByPeer(evaluation.sockets)].flatMap(([peer, rows]) =>
    rows.flatMap((row) => {
      const evidence = findConfirmedMtuBlackHoleEvidence(evaluation, row);
      return evidence === null ? [] : [{ peer, row, passes: evidence }];
    }),
  );
  const tcpInfo = stuck[0]?.row.tcpInfo;
  if (tcpInfo === undefined) return null;
  return {
    code: 'mtu-black-hole',
    certainty: stuck.some(({ passes: evidence }) => evidence === 'sacked')
      ? 'confirmed'
      : 'suspected',
    summary: `Full-size packets to ${formatNameList(stuck.map(({ peer }) => formatPeer(evaluation, peer)))} are lost, while small ones get through: the first ${tcpInfo.segmentBytes ?? 0} waiting bytes keep being retransmitted.`,
    evidence: truncateList(
      stuck.flatMap(({ row, passes: evidence }) => [
        ...formatSockets([row]),
        formatSegmentSizes(row, evidence),
      ]),
    ),
    cause:
      'The path MTU is smaller than this pod\'s MTU, and the ICMP error ("fragmentation needed" or "packet too big") does not come back. Common reasons are a tunnel or VPN, an overlay network whose MTU is too high, and a firewall that drops ICMP.',
    remedy: formatFindingRemedy('mtu-black-hole', {
      BYTES: String(Math.max(0, (tcpInfo.pathMtuBytes ?? 1_500) - 28)),
    }),
  };
}

function formatSegmentSizes({ tcpInfo }: Socket, evidence: MtuEvidence): string {
  const detail =
    evidence === 'sacked'
      ? `${tcpInfo?.sackedSegments ?? 0} later and smaller segments were acknowledged`
      : 'data from the peer arrived during the stall';
  return `TCP segment size ${tcpInfo?.segmentBytes ?? '?'} bytes, path MTU ${tcpInfo?.pathMtuBytes ?? '?'} bytes: ${detail}`;
}

/** A peer's sockets and its recent traffic counters. */
interface PeerActivity {
  readonly name: string;
  readonly rows: readonly Socket[];
  readonly recent: RecentTraffic;
}

/**
 * Measures each peer's traffic in the last `withinMs`. Peers with stalled connections are skipped.
 */
function measurePeerActivity(evaluation: Evaluation, withinMs: number): readonly PeerActivity[] {
  const { members, history, traffic, sockets } = evaluation;
  return [...groupSocketsByPeer(sockets)].flatMap(([peer, rows]) => {
    const known = traffic.get(getPeerNameOrAddress(members, peer));
    if (known === undefined || rows.some((row) => detectTcpStall(row) === 'retransmission'))
      return [];
    const recent = measureRecentTraffic(known, withinMs, history.nowMs);
    return [{ name: formatPeer(evaluation, peer), rows, recent }];
  });
}

/** The time window and the minimum values for reporting packet loss. */
const LOSS_WINDOW_MS = 60_000;
const MIN_SENT_SEGMENTS = 100;
const MIN_RETRANSMISSIONS = 5;
const MIN_LOSS_RATIO = 0.02;
const MIN_DUPLICATE_RATIO = 0.05;
/**
 * Packet loss is reported only if retransmissions occur in this many five-second intervals. A short
 * outage causes only one burst of retransmissions.
 */
const MIN_LOSSY_INTERVALS = 3;
/** A path counts as repaired once this many expected losses have not occurred. By chance, that happens once in 1,000 times. */
const MIN_ABSENT_LOSSES = 7;
/** Losses can come in bursts, so a busy connection needs this long to show a repair. */
const MIN_LOSSLESS_MS = 20_000;

/**
 * Returns true if the connections to a peer show sustained packet loss. A few retransmissions that
 * the peer reports as duplicates are ignored, because TCP also retransmits when an acknowledgement
 * is merely late. A large share of duplicates does count, because it means that acknowledgements
 * are being lost.
 */
function isLossy({ recent }: PeerActivity): boolean {
  const isAckLoss = recent.duplicateSegments >= MIN_DUPLICATE_RATIO * recent.sentSegments;
  const lostSegments = recent.retransmittedSegments - (isAckLoss ? 0 : recent.duplicateSegments);
  const { segments, elapsedMs } = recent.sinceLoss;
  const absentLosses = (segments * lostSegments) / (recent.sentSegments - segments);
  return (
    (absentLosses < MIN_ABSENT_LOSSES || elapsedMs < MIN_LOSSLESS_MS) &&
    recent.sentSegments >= MIN_SENT_SEGMENTS &&
    lostSegments >= MIN_RETRANSMISSIONS &&
    recent.lossyIntervals >= MIN_LOSSY_INTERVALS &&
    getLossRatio(recent) >= MIN_LOSS_RATIO
  );
}

function getLossRatio({ sentBytes, retransmittedBytes }: RecentTraffic): number {
  return sentBytes === 0 ? 0 : retransmittedBytes / sentBytes;
}

function detectLossyLink(evaluation: Evaluation): FindingWithoutSeverity | null {
  const found = measurePeerActivity(evaluation, LOSS_WINDOW_MS).filter(isLossy);
  if (found.length === 0) return null;
  const worst = Math.max(...found.map(({ recent }) => getLossRatio(recent)));
  return {
    code: 'lossy-link',
    certainty: 'confirmed',
    summary: `The path to ${formatNameList(found.map(({ name }) => name))} loses packets: ${(worst * 100).toFixed(1)} % of the bytes sent in the last minute were retransmitted.`,
    evidence: truncateList(
      found.map(
        ({ name, recent: { elapsedMs, ...sent } }) =>
          `${name}: ${sent.retransmittedSegments} of ${sent.sentSegments} segments and ${sent.retransmittedBytes} of ${sent.sentBytes} bytes retransmitted in ${Math.round(elapsedMs / 1000)} s`,
      ),
    ),
    cause:
      'The network drops packets or acknowledgements. Common reasons are a congested or faulty switch, a faulty network card or driver, a rate limit, and an overloaded node.',
    remedy: formatFindingRemedy('lossy-link'),
  };
}

/** A peer is slow if its receive window was full for at least half of a 10 to 20 s period. */
const SLOW_WINDOW_MS = 20_000;
const MIN_SLOW_WINDOW_MS = 10_000;
const MIN_BLOCKED_RATIO = 0.5;

function detectSlowPeer(evaluation: Evaluation): FindingWithoutSeverity | null {
  const found = measurePeerActivity(evaluation, SLOW_WINDOW_MS).filter(
    ({ recent: { elapsedMs, windowLimitedMs } }) =>
      elapsedMs >= MIN_SLOW_WINDOW_MS && windowLimitedMs >= MIN_BLOCKED_RATIO * elapsedMs,
  );
  if (found.length === 0) return null;
  return {
    code: 'slow-peer',
    certainty: 'confirmed',
    summary: `These peers read more slowly than this member sends, so their TCP receive windows are full: ${formatNameList(found.map(({ name }) => name))}.`,
    evidence: truncateList(
      found.flatMap(({ name, rows, recent: { windowLimitedMs, elapsedMs } }) => [
        ...formatSockets(rows.filter(({ txQueueBytes }) => txQueueBytes > 0)),
        `${name}: the TCP receive window was full for ${(windowLimitedMs / 1000).toFixed(1)} s of the last ${Math.round(elapsedMs / 1000)} s`,
      ]),
    ),
    cause:
      "The peer's process reads data more slowly than it arrives: it lacks CPU or is throttled, collects garbage, or waits for its disk. The network is not the limit, because the peer's kernel acknowledges the data.",
    remedy: formatFindingRemedy('slow-peer'),
  };
}
