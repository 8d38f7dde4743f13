import { type Address, fourTuple, type Socket } from '../model/socket.ts';
import { heldOfRow, rowsByPeer } from './links.ts';
import { type Member, memberAt } from './members.ts';
import type { Look, Snapshot } from './stages.ts';

/** What connections have carried, in figures that only grow. */
interface Carried {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly retransmittedBytes: number;
  readonly sentSegments: number;
  readonly retransmittedSegments: number;
  /** How long data waited for room in the peer's window, of all connections together. */
  readonly windowLimitedMs: number;
}

function eachFigure(of: (figure: keyof Carried) => number): Carried {
  return {
    sentBytes: of('sentBytes'),
    receivedBytes: of('receivedBytes'),
    retransmittedBytes: of('retransmittedBytes'),
    sentSegments: of('sentSegments'),
    retransmittedSegments: of('retransmittedSegments'),
    windowLimitedMs: of('windowLimitedMs'),
  };
}

function difference(now: Carried, then: Carried): Carried {
  return eachFigure((figure) => now[figure] - then[figure]);
}

/** What was exchanged with one peer, over all its links since each was first seen. */
interface PeerTraffic {
  readonly total: Carried;
  /** The kernel's own figures of the present connections, by four-tuple. */
  readonly connections: ReadonlyMap<string, Carried>;
  /** Totals of the last minute, oldest first; the first may be a little older. */
  readonly samples: readonly { readonly atMs: number; readonly total: Carried }[];
}

/** By the peer's configured name, or by its address where the members are not given; strangers have none. */
export type Traffic = ReadonlyMap<string, PeerTraffic>;

const SAMPLES_FOR_MS = 60_000;
const SAMPLES_APART_MS = 5_000;

/** Whoever opens connections makes as many addresses as they like. */
const MOST_PEERS = 64;

/** The name under which a peer's traffic is kept. */
export function trafficKey(members: readonly Member[], peer: Address): string {
  return memberAt(members, peer)?.name ?? peer;
}

/**
 * Carries what was exchanged with each peer to this scan. A configured member's totals stay when its links
 * end; a connection counts from its first sight on, since it may be older than this probe.
 */
export function carryTraffic(before: Traffic, seen: Snapshot): Traffic {
  const present = connectionsByPeer(seen);
  const gone = seen.members.filter(({ name }) => before.has(name) && !present.has(name));
  const traffic = new Map<string, PeerTraffic>();
  for (const peer of [...gone.map(({ name }) => name), ...present.keys()]) {
    const known = before.get(peer);
    const connections = present.get(peer) ?? new Map<string, Carried>();
    let total = known?.total ?? eachFigure(() => 0);
    for (const [connection, now] of connections) {
      const then = known?.connections.get(connection) ?? now;
      const before = total;
      // Another connection between the same ends begins with nothing.
      total = eachFigure((figure) => before[figure] + Math.max(0, now[figure] - then[figure]));
    }
    const samples = sampled(known?.samples ?? [], total, seen.observation.nowMs);
    traffic.set(peer, { total, connections, samples });
  }
  return traffic;
}

function connectionsByPeer({ folded, members }: Snapshot): Map<string, Map<string, Carried>> {
  const byPeer = new Map<string, Map<string, Carried>>();
  for (const [address, rows] of rowsByPeer(folded)) {
    const peer = trafficKey(members, address);
    const isStranger = members.length > 0 && memberAt(members, address) === undefined;
    if (isStranger || (byPeer.size >= MOST_PEERS && !byPeer.has(peer))) continue;
    const own = rows.flatMap((row) => {
      const carried = carriedBy(row);
      return carried === null ? [] : [[fourTuple(row), carried] as const];
    });
    if (own.length > 0) byPeer.set(peer, new Map([...(byPeer.get(peer) ?? []), ...own]));
  }
  return byPeer;
}

/** `null` where the kernel does not say all of it. */
function carriedBy({ vitals }: Socket): Carried | null {
  if (vitals === undefined) return null;
  const figures = eachFigure((figure) => vitals[figure] ?? Number.NaN);
  return Object.values(figures).some(Number.isNaN) ? null : figures;
}

function sampled(samples: PeerTraffic['samples'], total: Carried, nowMs: number) {
  const newest = samples.at(-1);
  if (newest !== undefined && nowMs - newest.atMs < SAMPLES_APART_MS) return samples;
  const firstKept = samples.findLastIndex(({ atMs }) => nowMs - atMs >= SAMPLES_FOR_MS);
  return [...samples.slice(Math.max(0, firstKept)), { atMs: nowMs, total }];
}

/** What was exchanged between a moment of the last minute and now. */
export interface Exchanged extends Carried {
  readonly elapsedMs: number;
  /**
   * How many of the five-second intervals in between saw retransmissions while data got through. In a break
   * most of what is sent is sent again, and that goes on into the intervals beside it.
   */
  readonly lossyIntervals: number;
}

/** What was exchanged since the oldest sample that is at most `withinMs` old. */
export function exchangedWithin(
  { total, samples }: PeerTraffic,
  withinMs: number,
  nowMs: number,
): Exchanged {
  const since = samples.filter(({ atMs }) => nowMs - atMs <= withinMs);
  const totals = [...since.map((sample) => sample.total), total];
  const intervals = totals.slice(1).map((end, at) => difference(end, totals[at] ?? end));
  const isBreak = (interval: Carried | undefined): boolean =>
    interval !== undefined &&
    interval.retransmittedSegments > 0 &&
    2 * interval.retransmittedSegments >= interval.sentSegments;
  const lossy = intervals.filter(
    ({ retransmittedSegments }, at) =>
      retransmittedSegments > 0 && !intervals.slice(Math.max(0, at - 1), at + 2).some(isBreak),
  );
  return {
    ...difference(total, since[0]?.total ?? total),
    elapsedMs: nowMs - (since[0]?.atMs ?? nowMs),
    lossyIntervals: lossy.length,
  };
}

/** A link that lives longer has got through its handshake. */
export const BRIEF_MS = 1_000;

/** By the members' names: when a link with each, on a port between members, was last seen that lived. */
export type Lived = ReadonlyMap<string, number>;

/** Carries when links with each member last lived to this scan. */
export function carryLived(before: Lived, { folded, members, persistence }: Look): Lived {
  const { nowMs } = persistence;
  const names = new Set(members.map(({ name }) => name));
  const lived = new Map([...before].filter(([name]) => names.has(name)));
  const isOld = (row: Socket): boolean =>
    row.state === 'established' && nowMs - heldOfRow(persistence, row).sinceMs >= BRIEF_MS;
  for (const { peer, rows } of folded.links) {
    const name = peer === null ? undefined : memberAt(members, peer)?.name;
    if (name !== undefined && rows.some(isOld)) lived.set(name, nowMs);
  }
  return lived;
}
