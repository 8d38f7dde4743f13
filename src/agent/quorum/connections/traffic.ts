import { type Address, formatFourTuple, type Socket } from '../../../common/model/socket.ts';
import type { QuorumEvaluationInput } from '../input.ts';
import { findMemberByAddress, type Member } from '../members/resolve-members.ts';
import { getSocketAge, groupSocketsByPeer } from './peer-connections.ts';
import type { QuorumRuleInput } from './peer-table.ts';

/** Cumulative TCP counters of one or more connections. */
interface TrafficCounters {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly retransmittedBytes: number;
  readonly sentSegments: number;
  readonly retransmittedSegments: number;
  readonly duplicateSegments: number;
  /** How long sending was limited by the peer's receive window. */
  readonly windowLimitedMs: number;
}

function buildCounters(of: (counter: keyof TrafficCounters) => number): TrafficCounters {
  return {
    sentBytes: of('sentBytes'),
    receivedBytes: of('receivedBytes'),
    retransmittedBytes: of('retransmittedBytes'),
    sentSegments: of('sentSegments'),
    retransmittedSegments: of('retransmittedSegments'),
    duplicateSegments: of('duplicateSegments'),
    windowLimitedMs: of('windowLimitedMs'),
  };
}

function subtractCounters(now: TrafficCounters, then: TrafficCounters): TrafficCounters {
  return buildCounters((counter) => now[counter] - then[counter]);
}

/** The TCP traffic exchanged with one peer, summed over all connections with it. */
interface PeerTraffic {
  readonly total: TrafficCounters;
  /**
   * The kernel's latest counters for each open connection, keyed by its local and remote addresses
   * and ports.
   */
  readonly connections: ReadonlyMap<string, TrafficCounters>;
  /**
   * Snapshots of the cumulative counters from the last minute, oldest first. The first snapshot may
   * be slightly older than a minute.
   */
  readonly samples: readonly { readonly atMs: number; readonly total: TrafficCounters }[];
}

/**
 * The TCP traffic statistics of each peer, keyed by member name, or by IP address if no member list
 * is configured.
 */
export type TrafficByPeer = ReadonlyMap<string, PeerTraffic>;

const SAMPLE_RETENTION_MS = 60_000;
const SAMPLE_INTERVAL_MS = 5_000;

/**
 * The maximum number of peers whose traffic is tracked. The limit bounds memory use, because
 * connections can arrive from any number of addresses.
 */
const MAX_PEERS = 64;

export function getPeerNameOrAddress(members: readonly Member[], peer: Address): string {
  return findMemberByAddress(members, peer)?.name ?? peer;
}

/**
 * Adds the TCP traffic since the previous scan to each peer's totals. A configured member keeps its
 * totals after its connections close. Traffic from before a connection was first seen is excluded,
 * because the connection may be older than the sidecar.
 */
export function updatePeerTrafficTotals(
  before: TrafficByPeer,
  input: Pick<QuorumEvaluationInput, 'sockets' | 'members' | 'observation'>,
): TrafficByPeer {
  const present = readCountersByPeer(input);
  const gone = input.members.filter(({ name }) => before.has(name) && !present.has(name));
  const traffic = new Map<string, PeerTraffic>();
  for (const peer of [...gone.map(({ name }) => name), ...present.keys()]) {
    const known = before.get(peer);
    const connections = present.get(peer) ?? new Map<string, TrafficCounters>();
    let total = known?.total ?? buildCounters(() => 0);
    for (const [connection, now] of connections) {
      const then = known?.connections.get(connection) ?? now;
      const before = total;
      // Ignore negative differences. They occur if a new connection reuses the same addresses and
      // ports, because its counters start from zero.
      total = buildCounters(
        (counter) => before[counter] + Math.max(0, now[counter] - then[counter]),
      );
    }
    const samples = appendSample(known?.samples ?? [], total, input.observation.nowMs);
    traffic.set(peer, { total, connections, samples });
  }
  return traffic;
}

function readCountersByPeer({
  sockets,
  members,
}: Pick<QuorumEvaluationInput, 'sockets' | 'members' | 'observation'>): Map<
  string,
  Map<string, TrafficCounters>
> {
  const byPeer = new Map<string, Map<string, TrafficCounters>>();
  for (const [address, rows] of groupSocketsByPeer(sockets)) {
    const peer = getPeerNameOrAddress(members, address);
    const isUnknownAddress =
      members.length > 0 && findMemberByAddress(members, address) === undefined;
    if (isUnknownAddress || (byPeer.size >= MAX_PEERS && !byPeer.has(peer))) continue;
    const own = rows.flatMap((row) => {
      const counters = readCounters(row);
      return counters === null ? [] : [[formatFourTuple(row), counters] as const];
    });
    if (own.length > 0) byPeer.set(peer, new Map([...(byPeer.get(peer) ?? []), ...own]));
  }
  return byPeer;
}

/**
 * Reads a socket's byte and segment counters. Returns null if the kernel does not provide all
 * required counters.
 */
function readCounters({ tcpInfo }: Socket): TrafficCounters | null {
  if (tcpInfo === undefined) return null;
  const counters = buildCounters(
    (counter) => tcpInfo[counter] ?? (counter === 'duplicateSegments' ? 0 : Number.NaN),
  );
  return Object.values(counters).some(Number.isNaN) ? null : counters;
}

function appendSample(samples: PeerTraffic['samples'], total: TrafficCounters, nowMs: number) {
  const newest = samples.at(-1);
  if (newest !== undefined && nowMs - newest.atMs < SAMPLE_INTERVAL_MS) return samples;
  const firstKept = samples.findLastIndex(({ atMs }) => nowMs - atMs >= SAMPLE_RETENTION_MS);
  return [...samples.slice(Math.max(0, firstKept)), { atMs: nowMs, total }];
}

/** The traffic exchanged with one peer in a recent period of up to a minute. */
export interface RecentTraffic extends TrafficCounters {
  readonly elapsedMs: number;
  /**
   * The number of five-second intervals with retransmissions. Intervals during or next to an outage, in which most
   * segments are retransmitted, do not count.
   */
  readonly lossyIntervals: number;
  /** The segments that were sent since the latest interval with a retransmission, and the time since then. */
  readonly sinceLoss: { readonly segments: number; readonly elapsedMs: number };
}

/**
 * Returns the bytes, segments and retransmissions exchanged with a peer during approximately the
 * last `withinMs` milliseconds.
 */
export function measureRecentTraffic(
  { total, samples }: PeerTraffic,
  withinMs: number,
  nowMs: number,
): RecentTraffic {
  const since = samples.filter(({ atMs }) => nowMs - atMs <= withinMs);
  const recent = subtractCounters(total, since[0]?.total ?? total);
  const clean = since.find(
    (one) => one.total.retransmittedSegments === total.retransmittedSegments,
  );
  return {
    ...recent,
    sinceLoss: {
      segments: total.sentSegments - (clean?.total ?? total).sentSegments,
      elapsedMs: nowMs - (clean?.atMs ?? nowMs),
    },
    elapsedMs: nowMs - (since[0]?.atMs ?? nowMs),
    lossyIntervals:
      recent.retransmittedSegments === 0
        ? 0
        : countLossyIntervals([...since.map((sample) => sample.total), total]),
  };
}

function countLossyIntervals(totals: readonly TrafficCounters[]): number {
  const intervals = totals.slice(1).map((end, at) => subtractCounters(end, totals[at] ?? end));
  const isOutage = (interval: TrafficCounters | undefined): boolean =>
    interval !== undefined &&
    interval.retransmittedSegments > 0 &&
    2 * interval.retransmittedSegments >= interval.sentSegments;
  const lossy = intervals.filter(
    ({ retransmittedSegments }, at) =>
      retransmittedSegments > 0 && !intervals.slice(Math.max(0, at - 1), at + 2).some(isOutage),
  );
  return lossy.length;
}

/**
 * A connection that stays open for this long is assumed to have completed the application's
 * handshake.
 */
const MIN_STABLE_LINK_MS = 1_000;

/**
 * Records when each member last had a stable connection, keyed by member name. A connection is
 * stable if it outlasts the application's handshake.
 */
export type LastConnectedTimeByMember = ReadonlyMap<string, number>;

export function recordWhenPeersWereLastConnected(
  before: LastConnectedTimeByMember,
  { peerTable, members, history }: QuorumRuleInput,
): LastConnectedTimeByMember {
  const { nowMs } = history;
  const names = new Set(members.map(({ name }) => name));
  const lastStable = new Map([...before].filter(([name]) => names.has(name)));
  const isOld = (row: Socket): boolean =>
    row.state === 'established' && nowMs - getSocketAge(history, row).sinceMs >= MIN_STABLE_LINK_MS;
  for (const { member, allLinks } of peerTable.rows)
    if (member && allLinks.some(({ rows }) => rows.some(isOld))) lastStable.set(member.name, nowMs);
  return lastStable;
}
