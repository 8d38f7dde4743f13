import type { EnsembleView, MemberReach } from '../../model/ensemble.ts';
import type { NameShortener } from '../../model/format.ts';
import type { Reach } from '../../model/vocabulary.ts';
import { formatNames } from '../../report/format.ts';
import { type ConditionTracker, holdsFor, isOneShot } from '../conditions.ts';

/**
 * Whether two members reach each other. `cut`: what either sends to the other goes unanswered;
 * `cut-by-one`: one says so, and nobody can ask the other. A link that is not there says nothing.
 */
export type PairReachability = 'meet' | 'cut' | 'cut-by-one' | 'unknown';

export interface MemberPair {
  readonly between: readonly [string, string];
  readonly reachability: PairReachability;
}

/** Members that cannot reach each other while others reach both of them. */
export interface PartialPartition {
  /** Who reaches both members of a pair, those first who do so for most pairs. */
  readonly hubs: readonly string[];
  readonly pairs: readonly MemberPair[];
  /** `confirmed` where both ends of each pair say so. */
  readonly certainty: 'suspected' | 'confirmed';
}

/** Of more members than these the pairs are not looked at one by one: they are too many for each scan. */
export const MAX_MATRIX_MEMBERS = 64;

export function isUnanswered(reach: Reach): boolean {
  return reach !== 'answered' && reach !== 'unknown';
}

export function isPartitioned({ reachability }: MemberPair): boolean {
  return reachability === 'cut' || reachability === 'cut-by-one';
}

/** What the members' reports say of each pair; nothing while no reach is in doubt, or of too many members. */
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

/** What the words of both ends come to; `unasked`: there is no word of this end. */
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
 * The cut pairs of which another member meets both ends; `null` where there is none. A member that everybody has lost
 * is down or isolated, and two halves that nobody bridges are a partition: both show elsewhere.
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

/** Over two rounds of questions and more, which come a second apart. */
const BOTH_ENDS_MS = 2_000;
/** By then whoever reached the other has noticed if that one has died, and names that moved are looked up again. */
const ONE_END_MS = 10_000;

/** The partial partition that has lasted. In one look, what both ends of a pair say does: each has seen it for longer. */
export function findLastingPartition(
  view: EnsembleView,
  lasting: ConditionTracker,
): PartialPartition | null {
  const pairs = listMemberPairs(view);
  const bridged = new Set(findPartialPartition(pairs)?.pairs);
  const hasLasted = ({ between: [a, b], reachability }: MemberPair): boolean =>
    isOneShot(lasting)
      ? reachability === 'cut'
      : holdsFor(lasting, `cut ${a} ${b}`, reachability === 'cut' ? BOTH_ENDS_MS : ONE_END_MS);
  return findPartialPartition(
    pairs.filter((pair) => !isPartitioned(pair) || (bridged.has(pair) && hasLasted(pair))),
  );
}

/** Who cannot reach whom, and who reaches both, in words that begin a line. */
export function describePartition({ hubs, pairs }: PartialPartition, short: NameShortener): string {
  const cut = formatNames(pairs.map(({ between }) => between.map(short).join(' and ')));
  return `${cut} cannot reach each other, but ${formatNames(hubs.map(short))} can reach them`;
}
