import { detectStall } from '../../links/stall.ts';
import { formatFourTuple, type Socket } from '../../model/socket.ts';
import { isOneShot, noteHeld } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getLinksByRole, groupRowsByPeer, rowStalled } from '../../quorum/links.ts';
import { findMemberByAddress } from '../../quorum/members.ts';
import { type ConfiguredPeer, getRelevantPort } from '../../quorum/quorum-status.ts';
import { evaluateReachability } from '../../quorum/reachability.ts';
import {
  getTrafficKey,
  MIN_STABLE_LINK_MS,
  measureRecentTraffic,
  type RecentTraffic,
} from '../../quorum/traffic.ts';
import { formatEndpoint, formatNames, formatPeer, formatSockets, truncateList } from '../format.ts';
import type { Detector, FindingDraft } from './finding.ts';

/** Detects network faults and slow peers from the kernel's per-connection TCP statistics. */
export const pathFindings: readonly Detector[] = [
  mtuBlackHole,
  lossyLink,
  slowPeer,
  handshakeFails,
];

/**
 * Data must arrive at least this long after a stall began to count as arriving during the stall.
 */
const MEANWHILE_MS = 1_000;

/**
 * Evidence that small packets get through while a full-size segment is stuck. Either the peer
 * acknowledged later segments (`sacked`), or its own data still arrives (`heard`).
 */
type SmallOnesPass = 'sacked' | 'heard' | null;

function smallOnesPass(row: Socket, stalledMs: number): SmallOnesPass {
  const { vitals } = row;
  if (vitals === undefined || detectStall(row) !== 'retransmission') return null;
  const { segmentBytes, sackedSegments, lastHeardMs } = vitals;
  if (segmentBytes === null || row.txQueueBytes < segmentBytes) return null;
  if ((sackedSegments ?? 0) > 0) return 'sacked';
  return lastHeardMs !== null && lastHeardMs + MEANWHILE_MS < stalledMs ? 'heard' : null;
}

/**
 * Returns the evidence if a full-size segment was lost again after small packets started to get
 * through. The second loss matters because a segment can wait 30 s for its next retransmission
 * after a partition heals. A one-shot scan cannot wait for it.
 */
export function swallows({ history }: Evaluation, row: Socket): SmallOnesPass {
  const { held, nowMs } = history;
  const passes = smallOnesPass(row, nowMs - (held.get(rowStalled(row))?.sinceMs ?? nowMs));
  if (passes === null || isOneShot(history)) return passes;
  const name = `small ones pass ${formatFourTuple(row)}`;
  const { sinceMs } = noteHeld(history, name);
  return noteHeld(history, `${name} ${row.retransmits}`).sinceMs > sinceMs ? passes : null;
}

function mtuBlackHole(evaluation: Evaluation): FindingDraft | null {
  const swallowed = [...groupRowsByPeer(evaluation.sockets)].flatMap(([peer, rows]) =>
    rows.flatMap((row) => {
      const passes = swallows(evaluation, row);
      return passes === null ? [] : [{ peer, row, passes }];
    }),
  );
  const vitals = swallowed[0]?.row.vitals;
  if (vitals === undefined) return null;
  return {
    code: 'mtu-black-hole',
    certainty: swallowed.some(({ passes }) => passes === 'sacked') ? 'confirmed' : 'suspected',
    summary: `Full-size packets to ${formatNames(swallowed.map(({ peer }) => formatPeer(evaluation, peer)))} are lost, while small ones get through: the first ${vitals.segmentBytes ?? 0} waiting bytes keep being retransmitted.`,
    evidence: truncateList(
      swallowed.flatMap(({ row, passes }) => [...formatSockets([row]), sizes(row, passes)]),
    ),
    cause:
      'The path MTU is smaller than this pod\'s MTU, and the ICMP error ("fragmentation needed" or "packet too big") does not come back. Common reasons are a tunnel or VPN, an overlay network whose MTU is too high, and a firewall that drops ICMP.',
    remedy: `Lower the MTU of the pod network to the path MTU (a CNI setting), or allow ICMP. To confirm the fault, run ping -M do -s ${Math.max(0, (vitals.pathMtuBytes ?? 1_500) - 28)} from this pod to the peer.`,
  };
}

function sizes({ vitals }: Socket, passes: SmallOnesPass): string {
  const meanwhile =
    passes === 'sacked'
      ? `${vitals?.sackedSegments ?? 0} later and smaller segments were acknowledged`
      : 'data from the peer arrived during the stall';
  return `segments of ${vitals?.segmentBytes ?? '?'} bytes, packets of ${vitals?.pathMtuBytes ?? '?'}: ${meanwhile}`;
}

/** A peer's sockets and its recent traffic counters. */
interface Exchange {
  readonly name: string;
  readonly rows: readonly Socket[];
  readonly exchanged: RecentTraffic;
}

/**
 * Measures each peer's traffic in the last `withinMs`. Peers with stalled connections are skipped.
 */
function exchangesOf(evaluation: Evaluation, withinMs: number): readonly Exchange[] {
  const { members, history, traffic, sockets } = evaluation;
  return [...groupRowsByPeer(sockets)].flatMap(([peer, rows]) => {
    const known = traffic.get(getTrafficKey(members, peer));
    if (known === undefined || rows.some((row) => detectStall(row) === 'retransmission')) return [];
    const exchanged = measureRecentTraffic(known, withinMs, history.nowMs);
    return [{ name: formatPeer(evaluation, peer), rows, exchanged }];
  });
}

/** The time window and the minimum values for reporting packet loss. */
const LOSS_MS = 60_000;
const LOSS_SEGMENTS = 100;
const LOSS_RETRANSMISSIONS = 5;
const LOSS_SHARE = 0.02;
/** A short outage causes one burst of retransmissions, but packet loss causes them repeatedly. */
const LOSS_INTERVALS = 3;

function isLossy({ exchanged }: Exchange): boolean {
  return (
    exchanged.sentSegments >= LOSS_SEGMENTS &&
    exchanged.retransmittedSegments >= LOSS_RETRANSMISSIONS &&
    exchanged.lossyIntervals >= LOSS_INTERVALS &&
    lossShare(exchanged) >= LOSS_SHARE
  );
}

function lossShare({ sentBytes, retransmittedBytes }: RecentTraffic): number {
  return sentBytes === 0 ? 0 : retransmittedBytes / sentBytes;
}

function lossyLink(evaluation: Evaluation): FindingDraft | null {
  const found = exchangesOf(evaluation, LOSS_MS).filter(isLossy);
  if (found.length === 0) return null;
  const worst = Math.max(...found.map(({ exchanged }) => lossShare(exchanged)));
  return {
    code: 'lossy-link',
    certainty: 'confirmed',
    summary: `The path to ${formatNames(found.map(({ name }) => name))} loses packets: ${(worst * 100).toFixed(1)} % of the bytes sent in the last minute were retransmitted.`,
    evidence: truncateList(
      found.map(
        ({ name, exchanged: { elapsedMs, ...sent } }) =>
          `${name}: ${sent.retransmittedSegments} of ${sent.sentSegments} segments and ${sent.retransmittedBytes} of ${sent.sentBytes} bytes retransmitted in ${Math.round(elapsedMs / 1000)} s`,
      ),
    ),
    cause:
      'The network drops packets or acknowledgements. Common reasons are a congested or faulty switch, a faulty network card or driver, a rate limit, and an overloaded node.',
    remedy:
      'Compare the members\' reports. If all of them name the same peer, suspect that peer\'s node. If this member names all peers, suspect this node. Check that node for interface drops (ip -s link, ethtool -S), rate limits and high load.',
  };
}

/** A peer is slow if its receive window was full for at least half of a 10 to 20 s period. */
const SLOW_MS = 20_000;
const SLOW_LEAST_MS = 10_000;
const SLOW_SHARE = 0.5;

function slowPeer(evaluation: Evaluation): FindingDraft | null {
  const found = exchangesOf(evaluation, SLOW_MS).filter(
    ({ exchanged: { elapsedMs, windowLimitedMs } }) =>
      elapsedMs >= SLOW_LEAST_MS && windowLimitedMs >= SLOW_SHARE * elapsedMs,
  );
  if (found.length === 0) return null;
  return {
    code: 'slow-peer',
    certainty: 'confirmed',
    summary: `These peers read more slowly than this member sends, so their TCP receive windows are full: ${formatNames(found.map(({ name }) => name))}.`,
    evidence: truncateList(
      found.flatMap(({ name, rows, exchanged: { windowLimitedMs, elapsedMs } }) => [
        ...formatSockets(rows.filter(({ txQueueBytes }) => txQueueBytes > 0)),
        `${name}: data waited for window space for ${(windowLimitedMs / 1000).toFixed(1)} s of the last ${Math.round(elapsedMs / 1000)} s`,
      ]),
    ),
    cause:
      "The peer's process reads data more slowly than it arrives: it lacks CPU or is throttled, collects garbage, or waits for its disk. The network is not the limit, because the peer's kernel acknowledges the data.",
    remedy:
      'Check the peer\'s pod for CPU throttling, garbage collection pauses, disk latency and memory pressure. If the round-trip time is long, also check the size of its receive buffer.',
  };
}

/** So many brief connections in a row, within this time, and none that lived. */
const IN_A_ROW = 5;
const WITHIN_MS = 60_000;

/**
 * Peers that are needed and not linked, with whom connections open, carry something and end at once. An election
 * leaves one link of each pair, a peer that is down refuses, and a cut answers nothing: none of these comes here.
 * Behind a mesh the server's own connection ends at the proxy, whatever the reason, so nothing is said.
 */
function handshakeFails(evaluation: Evaluation): FindingDraft | null {
  const { sockets, settings, quorumStatus, table, peers, members, history } = evaluation;
  const port = getRelevantPort(settings.profile, quorumStatus);
  if (sockets.mesh.kind !== 'none' || port === null || table.brief === undefined) return null;
  const { ports, role } = port;
  const brief = table.brief.filter(
    ({ local, remote, goneMs }) =>
      history.nowMs - goneMs < WITHIN_MS &&
      (ports.includes(local.port) || ports.includes(remote.port)),
  );
  const failing = peers.flatMap((peer) => {
    const own = brief.filter(
      ({ remote }) => findMemberByAddress(members, remote.address)?.name === peer.name,
    );
    const [first] = own;
    if (first === undefined || own.length < IN_A_ROW || !isNeeded(evaluation, role, peer))
      return [];
    const name = formatPeer(evaluation, first.remote.address);
    const example = `${formatEndpoint(first.local)} ${formatEndpoint(first.remote)}`;
    const line = `${name}: connections that ended between two readings of the table: ${own.length}, such as ${example}`;
    return [{ name, line }];
  });
  if (failing.length === 0) return null;
  return {
    code: 'handshake-fails',
    certainty: 'suspected',
    summary: `Connections with ${formatNames(failing.map(({ name }) => name))} open, carry some data and end within ${MIN_STABLE_LINK_MS / 1_000} s, and none has stayed open in the last ${WITHIN_MS / 1_000} s.`,
    evidence: truncateList(failing.map(({ line }) => line)),
    cause:
      'The two ends reach each other, but do not accept each other: a certificate that has expired, is not valid yet, or was issued for other names or by a CA that the other end does not trust; TLS on only one end; another secret, cookie, user or password; or another cluster name or release.',
    remedy: `Read the logs of ${settings.profile.title} on both ends at the time of these connections: the end that closes says why. Compare the certificates (dates, names, issuer) and the settings of TLS and authentication between members on both ends.`,
  };
}

/** Whether this role needs the peer and has no link with it that may live, and nothing shows that the way to it is cut. */
function isNeeded(evaluation: Evaluation, role: string, peer: ConfiguredPeer): boolean {
  if (peer.status !== 'missing' && peer.status !== 'connecting') return false;
  const isUp = getLinksByRole(evaluation.sockets, role).some(
    (link) => link.state === 'up' && peer.addresses.includes(link.peer ?? ''),
  );
  const livedMs = evaluation.lastStableLinks.get(peer.name) ?? Number.NEGATIVE_INFINITY;
  if (isUp || evaluation.history.nowMs - livedMs < WITHIN_MS) return false;
  const reach = evaluateReachability(evaluation, peer);
  return reach === 'answered' || reach === 'unknown';
}
