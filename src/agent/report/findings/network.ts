import type { Socket } from '../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { detectTcpStall } from '../../connections/stall.ts';
import type { LargePacketLoss } from '../../quorum/connections/large-packets.ts';
import { groupSocketsByPeer } from '../../quorum/connections/peer-connections.ts';
import {
  getPeerNameOrAddress,
  measureRecentTraffic,
  type RecentTraffic,
} from '../../quorum/connections/traffic.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { formatPeer, formatSockets } from '../format.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';

/** Detects network faults and slow peers from the kernel's per-connection TCP statistics. */
export const NETWORK_DETECTORS: readonly ProblemDetector[] = [
  detectMtuBlackHole,
  detectLossyLink,
  detectSlowPeer,
];

/**
 * Returns true for a fault of the server process, which lost packets cannot explain. A leader that waits for its
 * followers leaves data unread like a hung server, but it still answers status requests.
 */
function hasFaultOfTheProcess({ quorumStatus: { fault }, observation }: Evaluation): boolean {
  const isWaiting = getFreshServerStatus(observation)?.status.state === 'not-serving';
  return fault === 'not-running' || fault === 'port-closed' || (fault === 'hung' && !isWaiting);
}

function detectMtuBlackHole(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { largePacketLosses, history } = evaluation;
  const isUnexplained = !hasFaultOfTheProcess(evaluation);
  const losses = [...largePacketLosses].filter(
    ([, { seenMs }]) => isUnexplained || seenMs === history.nowMs,
  );
  const tcpInfo = losses[0]?.[1].row.tcpInfo;
  if (tcpInfo === undefined) return null;
  const current = losses.filter(([, { seenMs }]) => seenMs === history.nowMs);
  return {
    code: 'mtu-black-hole',
    certainty: current.some(([, { evidence }]) => evidence === 'sacked')
      ? 'confirmed'
      : 'suspected',
    summary: `Full-size packets ${current.length > 0 ? 'are' : 'were'} lost between this pod and ${formatNameList(losses.map(([peer]) => formatPeer(evaluation, peer)))}, while small ones ${current.length > 0 ? 'get' : 'got'} through.`,
    evidence: truncateList(
      losses.flatMap(([, loss]) => [
        ...formatSockets([loss.row]),
        formatSegmentSizes(loss, history.nowMs),
      ]),
    ),
    cause:
      'The path MTU is smaller than this pod\'s MTU, and the ICMP error ("fragmentation needed" or "packet too big") does not come back. Common reasons are a tunnel or VPN, an overlay network whose MTU is too high, and a firewall that drops ICMP.',
    remedy: formatFindingRemedy('mtu-black-hole', {
      BYTES: String(Math.max(0, (tcpInfo.pathMtuBytes ?? 1_500) - 28)),
    }),
  };
}

function formatSegmentSizes(
  { row: { tcpInfo }, evidence, seenMs }: LargePacketLoss,
  nowMs: number,
): string {
  const details = {
    sacked: `${tcpInfo?.sackedSegments ?? 0} later and smaller segments were acknowledged`,
    heard: 'data from the peer arrived during the stall',
    gap: 'a later segment has arrived from the peer, but no full-size one',
  };
  const age = seenMs === nowMs ? '' : ` (${formatDuration(nowMs - seenMs)} ago)`;
  return `TCP segment size ${tcpInfo?.segmentBytes ?? '?'} bytes, path MTU ${tcpInfo?.pathMtuBytes ?? '?'} bytes: ${details[evidence]}${age}`;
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
