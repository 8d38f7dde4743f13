import type { EnsembleTopology, MemberReachability } from '../../../common/model/ensemble.ts';
import type { NameShortener } from '../../../common/model/member-names.ts';
import type { PeerReachabilityState } from '../../../common/model/vocabulary.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import {
  type ConditionTracker,
  hasConditionLasted,
  isOneShotScan,
  type TrackedConditionKey,
} from '../conditions.ts';

/**
 * Whether two members can reach each other over the network. `reachable` means that they can. `unreachable`
 * means that each reports the other as unreachable. `unreachable-by-one` means that one reports the other
 * as unreachable, and the other's report is unavailable.
 */
export type PairReachability = 'reachable' | 'unreachable' | 'unreachable-by-one' | 'unknown';

export interface MemberPair {
  readonly between: readonly [string, string];
  readonly reachability: PairReachability;
}

/**
 * A partial network partition, in which two members cannot reach each other although a third member
 * reaches both.
 */
export interface PartialPartition {
  /**
   * The members that can still reach both sides of the partition. Only the members that reach the
   * most disconnected pairs are listed.
   */
  readonly hubs: readonly string[];
  readonly pairs: readonly MemberPair[];
  /**
   * The partition is `confirmed` if the two members of every disconnected pair both report each
   * other as unreachable.
   */
  readonly certainty: 'suspected' | 'confirmed';
}

/**
 * The largest cluster for which the connectivity of every pair of members is checked. The work in
 * each scan grows quadratically with the number of members.
 */
export const MAX_MEMBERS_FOR_PAIR_CHECKS = 64;

export function isPeerUnreachable(reach: PeerReachabilityState): boolean {
  return reach !== 'answered' && reach !== 'unknown';
}

function isMemberPairPartitioned({ reachability }: MemberPair): boolean {
  return reachability === 'unreachable' || reachability === 'unreachable-by-one';
}

/**
 * Lists every pair of members and whether the two can reach each other. The list is empty if no
 * member is unreachable, or if the cluster is larger than `MAX_MEMBERS_FOR_PAIR_CHECKS`.
 */
export const listMemberPairs = memoizeByObject(compareAllPairs);

function compareAllPairs({
  members,
  reaches,
}: Pick<EnsembleTopology, 'members' | 'reaches'>): readonly MemberPair[] {
  if (reaches.length === 0 || members.length > MAX_MEMBERS_FOR_PAIR_CHECKS) return [];
  const reported = new Map(reaches.map((one) => [toPairKey(one), one.reach]));
  const asked = new Set(reaches.map(({ from }) => from));
  const names = members.map(({ name }) => name);
  const getReach = (from: string, to: string): PeerReachabilityState | 'unasked' =>
    reported.get(toPairKey({ from, to })) ?? (asked.has(from) ? 'unknown' : 'unasked');
  return names.flatMap((a, at) =>
    names.slice(at + 1).map((b): MemberPair => {
      return {
        between: [a, b],
        reachability: getMutualReachability(getReach(a, b), getReach(b, a)),
      };
    }),
  );
}

/**
 * Lists the pairs in which one member reports the other as unreachable, and the other does not
 * contradict that. A sidecar that started during the partition cannot confirm it.
 */
export function listUncontestedFailures({
  reaches,
}: Pick<EnsembleTopology, 'reaches'>): Pick<MemberPair, 'between'>[] {
  const answered = new Set(reaches.filter(({ reach }) => reach === 'answered').map(toPairKey));
  return reaches
    .filter(
      ({ from, to, reach }) =>
        isPeerUnreachable(reach) && !answered.has(toPairKey({ from: to, to: from })),
    )
    .map(({ from, to }) => ({ between: from < to ? [from, to] : [to, from] }));
}

function toPairKey({ from, to }: Pick<MemberReachability, 'from' | 'to'>): string {
  return `${from} ${to}`;
}

/**
 * Decides whether two members can reach each other, given what each of them reports about the
 * other. The argument `unasked` means that the member's report is unavailable.
 */
export function getMutualReachability(
  a: PeerReachabilityState | 'unasked',
  b: PeerReachabilityState | 'unasked',
): PairReachability {
  const ends = [a, b];
  const unanswered = ends.filter(
    (reachability) => reachability !== 'unasked' && isPeerUnreachable(reachability),
  ).length;
  if (unanswered === 2) return 'unreachable';
  if (unanswered === 1) return ends.includes('unasked') ? 'unreachable-by-one' : 'unknown';
  return ends.includes('answered') ? 'reachable' : 'unknown';
}

/**
 * Detects a partial network partition, in which A and B cannot reach each other but C reaches both.
 * A fully isolated member and a complete partition have no such member C and are reported
 * separately.
 */
export function findPartialPartition(pairs: readonly MemberPair[]): PartialPartition | null {
  if (!pairs.some(isMemberPairPartitioned)) return null;
  const names = [...new Set(pairs.flatMap(({ between }) => between))];
  const connected = pairs.filter(({ reachability }) => reachability === 'reachable');
  const met = new Set(
    connected.flatMap(({ between: [a, b] }) => [
      toPairKey({ from: a, to: b }),
      toPairKey({ from: b, to: a }),
    ]),
  );
  const findBridgingMembers = ({ between }: MemberPair): string[] =>
    names.filter((from) => between.every((to) => met.has(toPairKey({ from, to }))));
  const bridged = pairs.filter(
    (pair) => isMemberPairPartitioned(pair) && findBridgingMembers(pair).length > 0,
  );
  if (bridged.length === 0) return null;
  const counts = new Map<string, number>();
  for (const hub of bridged.flatMap(findBridgingMembers))
    counts.set(hub, (counts.get(hub) ?? 0) + 1);
  const most = Math.max(...counts.values());
  return {
    hubs: [...counts].flatMap(([name, count]) => (count === most ? name : [])),
    pairs: bridged,
    certainty: bridged.every(({ reachability }) => reachability === 'unreachable')
      ? 'confirmed'
      : 'suspected',
  };
}

/**
 * How long two members must report each other as unreachable before a partition is reported. The
 * sidecars poll each other twice in this time.
 */
const CONFIRMED_PARTITION_DELAY_MS = 2_000;
/**
 * How long to wait before a partition is reported if only one of the two members observes it. If
 * the other pod is merely dead or replaced, the remaining members notice that within this time.
 */
const SUSPECTED_PARTITION_DELAY_MS = 10_000;

/**
 * Returns a partial network partition if it has lasted too long to be a transient failure. A single
 * scan cannot measure durations, so it requires instead that both affected members report the
 * partition.
 */
export function findPersistentNetworkPartition(
  view: EnsembleTopology,
  tracker: ConditionTracker,
): PartialPartition | null {
  const pairs = listMemberPairs(view);
  const bridged = new Set(findPartialPartition(pairs)?.pairs);
  const isLasting = ({ between: [a, b], reachability }: MemberPair): boolean =>
    isOneShotScan(tracker)
      ? reachability === 'unreachable'
      : hasConditionLasted(
          tracker,
          `partitioned ${a} ${b}`,
          reachability === 'unreachable'
            ? CONFIRMED_PARTITION_DELAY_MS
            : SUSPECTED_PARTITION_DELAY_MS,
        );
  return findPartialPartition(
    pairs.filter(
      (pair) => !isMemberPairPartitioned(pair) || (bridged.has(pair) && isLasting(pair)),
    ),
  );
}

export function describePartition({ hubs, pairs }: PartialPartition, short: NameShortener): string {
  const cut = formatNameList(pairs.map(({ between }) => between.map(short).join(' and ')));
  return `${cut} cannot reach each other, but ${formatNameList(hubs.map(short))} can reach them`;
}

export function listPartitionConditionKeys(view: EnsembleTopology): TrackedConditionKey[] {
  const pairs = findPartialPartition(listMemberPairs(view))?.pairs ?? [];
  return pairs.map(({ between: [a, b] }): TrackedConditionKey => `partitioned ${a} ${b}`);
}
