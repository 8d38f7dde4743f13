import { type Address, formatFourTuple, type Socket } from '../model/socket.ts';
import type { EvaluationInput, Snapshot } from './input.ts';
import { getRowAge, groupRowsByPeer } from './links.ts';
import { findMemberByAddress, type Member } from './members.ts';

/** What connections have carried, in figures that only grow. */
interface TrafficCounters {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly retransmittedBytes: number;
  readonly sentSegments: number;
  readonly retransmittedSegments: number;
  /** How long data waited for room in the peer's window, of all connections together. */
  readonly windowLimitedMs: number;
}

function buildCounters(of: (counter: keyof TrafficCounters) => number): TrafficCounters {
  return {
    sentBytes: of('sentBytes'),
    receivedBytes: of('receivedBytes'),
    retransmittedBytes: of('retransmittedBytes'),
    sentSegments: of('sentSegments'),
    retransmittedSegments: of('retransmittedSegments'),
    windowLimitedMs: of('windowLimitedMs'),
  };
}

function subtractCounters(now: TrafficCounters, then: TrafficCounters): TrafficCounters {
  return buildCounters((counter) => now[counter] - then[counter]);
}

/** What was exchanged with one peer, over all its links since each was first seen. */
interface PeerTraffic {
  readonly total: TrafficCounters;
  /** The kernel's own figures of the present connections, by four-tuple. */
  readonly connections: ReadonlyMap<string, TrafficCounters>;
  /** Totals of the last minute, oldest first; the first may be a little older. */
  readonly samples: readonly { readonly atMs: number; readonly total: TrafficCounters }[];
}

/** By the peer's configured name, or by its address where the members are not given; strangers have none. */
export type TrafficByPeer = ReadonlyMap<string, PeerTraffic>;

const SAMPLE_RETENTION_MS = 60_000;
const SAMPLE_INTERVAL_MS = 5_000;

/** Whoever opens connections makes as many addresses as they like. */
const MAX_PEERS = 64;

/** The name under which a peer's traffic is kept. */
export function getTrafficKey(members: readonly Member[], peer: Address): string {
  return findMemberByAddress(members, peer)?.name ?? peer;
}

/**
 * Carries what was exchanged with each peer to this scan. A configured member's totals stay when its links
 * end; a connection counts from its first sight on, since it may be older than this probe.
 */
export function updateTraffic(before: TrafficByPeer, input: Snapshot): TrafficByPeer {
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
      // Another connection between the same ends begins with nothing.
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
}: Snapshot): Map<string, Map<string, TrafficCounters>> {
  const byPeer = new Map<string, Map<string, TrafficCounters>>();
  for (const [address, rows] of groupRowsByPeer(sockets)) {
    const peer = getTrafficKey(members, address);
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

/** `null` where the kernel does not say all of it. */
function readCounters({ vitals }: Socket): TrafficCounters | null {
  if (vitals === undefined) return null;
  const counters = buildCounters((counter) => vitals[counter] ?? Number.NaN);
  return Object.values(counters).some(Number.isNaN) ? null : counters;
}

function appendSample(samples: PeerTraffic['samples'], total: TrafficCounters, nowMs: number) {
  const newest = samples.at(-1);
  if (newest !== undefined && nowMs - newest.atMs < SAMPLE_INTERVAL_MS) return samples;
  const firstKept = samples.findLastIndex(({ atMs }) => nowMs - atMs >= SAMPLE_RETENTION_MS);
  return [...samples.slice(Math.max(0, firstKept)), { atMs: nowMs, total }];
}

/** What was exchanged between a moment of the last minute and now. */
export interface RecentTraffic extends TrafficCounters {
  readonly elapsedMs: number;
  /**
   * How many of the five-second intervals in between saw retransmissions while data got through. In a break
   * most of what is sent is sent again, and that goes on into the intervals beside it.
   */
  readonly lossyIntervals: number;
}

/** What was exchanged since the oldest sample that is at most `withinMs` old. */
export function measureRecentTraffic(
  { total, samples }: PeerTraffic,
  withinMs: number,
  nowMs: number,
): RecentTraffic {
  const since = samples.filter(({ atMs }) => nowMs - atMs <= withinMs);
  const totals = [...since.map((sample) => sample.total), total];
  const intervals = totals.slice(1).map((end, at) => subtractCounters(end, totals[at] ?? end));
  const isOutage = (interval: TrafficCounters | undefined): boolean =>
    interval !== undefined &&
    interval.retransmittedSegments > 0 &&
    2 * interval.retransmittedSegments >= interval.sentSegments;
  const lossy = intervals.filter(
    ({ retransmittedSegments }, at) =>
      retransmittedSegments > 0 && !intervals.slice(Math.max(0, at - 1), at + 2).some(isOutage),
  );
  return {
    ...subtractCounters(total, since[0]?.total ?? total),
    elapsedMs: nowMs - (since[0]?.atMs ?? nowMs),
    lossyIntervals: lossy.length,
  };
}

/** A link that lives longer has got through its handshake. */
export const MIN_STABLE_LINK_MS = 1_000;

/** By the members' names: when a link with each, on a port between members, was last seen that lived. */
export type LastStableLinks = ReadonlyMap<string, number>;

/** Carries when links with each member last lived to this scan. */
export function updateLastStableLinks(
  before: LastStableLinks,
  { sockets, members, history }: EvaluationInput,
): LastStableLinks {
  const { nowMs } = history;
  const names = new Set(members.map(({ name }) => name));
  const lastStable = new Map([...before].filter(([name]) => names.has(name)));
  const isOld = (row: Socket): boolean =>
    row.state === 'established' && nowMs - getRowAge(history, row).sinceMs >= MIN_STABLE_LINK_MS;
  for (const { peer, rows } of sockets.links) {
    const name = peer === null ? undefined : findMemberByAddress(members, peer)?.name;
    if (name !== undefined && rows.some(isOld)) lastStable.set(name, nowMs);
  }
  return lastStable;
}
