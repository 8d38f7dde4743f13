import type { EnsembleView, MemberReach } from '../../model/ensemble.ts';
import { formatNames } from '../../model/lists.ts';
import type { NameShortener } from '../../model/member-names.ts';
import type { Reach } from '../../model/vocabulary.ts';
import { type Condition, type ConditionTracker, hasLasted, isOneShot } from '../conditions.ts';

/**
 * `meet`: the members reach each other. `cut`: both report that the other is unreachable. `cut-by-one`: one
 * reports this, and the other's report is unavailable.
 */
export type PairReachability = 'meet' | 'cut' | 'cut-by-one' | 'unknown';

export interface MemberPair {
  readonly between: readonly [string, string];
  readonly reachability: PairReachability;
}

/** Members that cannot reach each other while others reach both of them. */
export interface PartialPartition {
  /** The members that reach both ends of the most partitioned pairs. */
  readonly hubs: readonly string[];
  readonly pairs: readonly MemberPair[];
  /** `confirmed` if both ends of every pair report the partition. */
  readonly certainty: 'suspected' | 'confirmed';
}

/** Above this size, comparing every pair of members in each scan would cost too much. */
export const MAX_MATRIX_MEMBERS = 64;

export function isUnanswered(reach: Reach): boolean {
  return reach !== 'answered' && reach !== 'unknown';
}

export function isPartitioned({ reachability }: MemberPair): boolean {
  return reachability === 'cut' || reachability === 'cut-by-one';
}

/**
 * Returns the reachability of each pair. The list is empty if no member is unreachable or there are too many
 * members.
 */
export function listMemberPairs({
  members,
  reaches,
}: Pick<EnsembleView, 'members' | 'reaches'>): MemberPair[] {
  if (reaches.length === 0 || members.length > MAX_MATRIX_MEMBERS) return [];
  const reported = new Map(reaches.map((one) => [toPairKey(one), one.reach]));
  const asked = new Set(reaches.map(({ from }) => from));
  const names = members.map(({ name }) => name);
  const getReach = (from: string, to: string): Reach | 'unasked' =>
    reported.get(toPairKey({ from, to })) ?? (asked.has(from) ? 'unknown' : 'unasked');
  return names.flatMap((a, at) =>
    names.slice(at + 1).map((b): MemberPair => {
      return { between: [a, b], reachability: combineReachability(getReach(a, b), getReach(b, a)) };
    }),
  );
}

function toPairKey({ from, to }: Pick<MemberReach, 'from' | 'to'>): string {
  return `${from} ${to}`;
}

/**
 * Merges both members' results into one status for the pair. `unasked` means that a member's report is
 * unavailable.
 */
export function combineReachability(a: Reach | 'unasked', b: Reach | 'unasked'): PairReachability {
  const ends = [a, b];
  const unanswered = ends.filter(
    (reachability) => reachability !== 'unasked' && isUnanswered(reachability),
  ).length;
  if (unanswered === 2) return 'cut';
  if (unanswered === 1) return ends.includes('unasked') ? 'cut-by-one' : 'unknown';
  return ends.includes('answered') ? 'meet' : 'unknown';
}

/**
 * Finds the partitioned pairs of which a third member reaches both ends. An isolated member and a complete
 * partition have no such third member, and other findings cover them.
 */
export function findPartialPartition(pairs: readonly MemberPair[]): PartialPartition | null {
  const names = [...new Set(pairs.flatMap(({ between }) => between))];
  const meeting = pairs.filter(({ reachability }) => reachability === 'meet');
  const met = new Set(
    meeting.flatMap(({ between: [a, b] }) => [
      toPairKey({ from: a, to: b }),
      toPairKey({ from: b, to: a }),
    ]),
  );
  const findHubs = ({ between }: MemberPair): string[] =>
    names.filter((from) => between.every((to) => met.has(toPairKey({ from, to }))));
  const bridged = pairs.filter((pair) => isPartitioned(pair) && findHubs(pair).length > 0);
  if (bridged.length === 0) return null;
  const counts = new Map<string, number>();
  for (const hub of bridged.flatMap(findHubs)) counts.set(hub, (counts.get(hub) ?? 0) + 1);
  const most = Math.max(...counts.values());
  return {
    hubs: [...counts].flatMap(([name, count]) => (count === most ? name : [])),
    pairs: bridged,
    certainty: bridged.every(({ reachability }) => reachability === 'cut')
      ? 'confirmed'
      : 'suspected',
  };
}

/** A partition that both ends report must last for two rounds of peer requests. */
const BOTH_ENDS_MS = 2_000;
/** A partition that only one end reports must last until the others would have noticed a dead or replaced pod. */
const ONE_END_MS = 10_000;

/** Returns a partial partition that has lasted long enough. A one-shot scan requires that both ends report it. */
export function findLastingPartition(
  view: EnsembleView,
  tracker: ConditionTracker,
): PartialPartition | null {
  const pairs = listMemberPairs(view);
  const bridged = new Set(findPartialPartition(pairs)?.pairs);
  const isLasting = ({ between: [a, b], reachability }: MemberPair): boolean =>
    isOneShot(tracker)
      ? reachability === 'cut'
      : hasLasted(
          tracker,
          `partitioned ${a} ${b}`,
          reachability === 'cut' ? BOTH_ENDS_MS : ONE_END_MS,
        );
  return findPartialPartition(
    pairs.filter((pair) => !isPartitioned(pair) || (bridged.has(pair) && isLasting(pair))),
  );
}

export function describePartition({ hubs, pairs }: PartialPartition, short: NameShortener): string {
  const cut = formatNames(pairs.map(({ between }) => between.map(short).join(' and ')));
  return `${cut} cannot reach each other, but ${formatNames(hubs.map(short))} can reach them`;
}

export function listPartitionConditions(view: EnsembleView): Condition[] {
  const pairs = findPartialPartition(listMemberPairs(view))?.pairs ?? [];
  return pairs.map(({ between: [a, b] }): Condition => `partitioned ${a} ${b}`);
}
