import type { EnsembleView, MemberReach } from '../../model/ensemble.ts';
import type { Reach } from '../../model/vocabulary.ts';
import type { ShortName } from '../../model/words.ts';
import { holdsFor, isOnlyLook, type Lasting } from '../../quorum/held.ts';
import { formatNames } from '../format.ts';

/**
 * Whether two members reach each other. `cut`: what either sends to the other goes unanswered;
 * `cut-by-one`: one says so, and nobody can ask the other. A link that is not there says nothing.
 */
export type PairWord = 'meet' | 'cut' | 'cut-by-one' | 'unknown';

export interface Pair {
  readonly between: readonly [string, string];
  readonly word: PairWord;
}

/** Members that cannot reach each other while others reach both of them. */
export interface PartialPartition {
  /** Who reaches both members of a pair, those first who do so for most pairs. */
  readonly hubs: readonly string[];
  readonly pairs: readonly Pair[];
  /** `confirmed` where both ends of each pair say so. */
  readonly certainty: 'suspected' | 'confirmed';
}

/** Of more members than these the pairs are not looked at one by one: they are too many for each scan. */
export const MOST_PAIRED = 64;

export function isUnanswered(reach: Reach): boolean {
  return reach !== 'answered' && reach !== 'unknown';
}

export function isCut({ word }: Pair): boolean {
  return word === 'cut' || word === 'cut-by-one';
}

/** What the members' reports say of each pair; nothing while no reach is in doubt, or of too many members. */
export function pairsOf({ members, reaches }: Pick<EnsembleView, 'members' | 'reaches'>): Pair[] {
  if (reaches.length === 0 || members.length > MOST_PAIRED) return [];
  const said = new Map(reaches.map((one) => [keyOf(one), one.reach]));
  const asked = new Set(reaches.map(({ from }) => from));
  const names = members.map(({ name }) => name);
  const wordOf = (from: string, to: string): Reach | 'unasked' =>
    said.get(keyOf({ from, to })) ?? (asked.has(from) ? 'unknown' : 'unasked');
  return names.flatMap((a, at) =>
    names.slice(at + 1).map((b): Pair => {
      return { between: [a, b], word: pairWord(wordOf(a, b), wordOf(b, a)) };
    }),
  );
}

function keyOf({ from, to }: Pick<MemberReach, 'from' | 'to'>): string {
  return `${from} ${to}`;
}

/** What the words of both ends come to; `unasked`: there is no word of this end. */
export function pairWord(a: Reach | 'unasked', b: Reach | 'unasked'): PairWord {
  const words = [a, b];
  const unanswered = words.filter((word) => word !== 'unasked' && isUnanswered(word)).length;
  if (unanswered === 2) return 'cut';
  if (unanswered === 1) return words.includes('unasked') ? 'cut-by-one' : 'unknown';
  return words.includes('answered') ? 'meet' : 'unknown';
}

/**
 * The cut pairs of which another member meets both ends; `null` where there is none. A member that everybody has lost
 * is down or isolated, and two halves that nobody bridges are a partition: both show elsewhere.
 */
export function partialPartition(pairs: readonly Pair[]): PartialPartition | null {
  const names = [...new Set(pairs.flatMap(({ between }) => between))];
  const meeting = pairs.filter(({ word }) => word === 'meet');
  const met = new Set(
    meeting.flatMap(({ between: [a, b] }) => [
      keyOf({ from: a, to: b }),
      keyOf({ from: b, to: a }),
    ]),
  );
  const hubsOf = ({ between }: Pair): string[] =>
    names.filter((from) => between.every((to) => met.has(keyOf({ from, to }))));
  const bridged = pairs.filter((pair) => isCut(pair) && hubsOf(pair).length > 0);
  if (bridged.length === 0) return null;
  const counts = new Map<string, number>();
  for (const hub of bridged.flatMap(hubsOf)) counts.set(hub, (counts.get(hub) ?? 0) + 1);
  const most = Math.max(...counts.values());
  return {
    hubs: [...counts].flatMap(([name, count]) => (count === most ? name : [])),
    pairs: bridged,
    certainty: bridged.every(({ word }) => word === 'cut') ? 'confirmed' : 'suspected',
  };
}

/** Over two rounds of questions and more, which come a second apart. */
const BOTH_ENDS_MS = 2_000;
/** By then whoever reached the other has noticed if that one has died, and names that moved are looked up again. */
const ONE_END_MS = 10_000;

/** The partial partition that has lasted. In one look, what both ends of a pair say does: each has seen it for longer. */
export function lastingPartition(view: EnsembleView, lasting: Lasting): PartialPartition | null {
  const pairs = pairsOf(view);
  const bridged = new Set(partialPartition(pairs)?.pairs);
  const hasLasted = ({ between: [a, b], word }: Pair): boolean =>
    isOnlyLook(lasting)
      ? word === 'cut'
      : holdsFor(lasting, `cut ${a} ${b}`, word === 'cut' ? BOTH_ENDS_MS : ONE_END_MS);
  return partialPartition(
    pairs.filter((pair) => !isCut(pair) || (bridged.has(pair) && hasLasted(pair))),
  );
}

/** Who cannot reach whom, and who reaches both, in words that begin a line. */
export function partitionWords({ hubs, pairs }: PartialPartition, short: ShortName): string {
  const cut = formatNames(pairs.map(({ between }) => between.map(short).join(' and ')));
  return `${cut} cannot reach each other, but ${formatNames(hubs.map(short))} can reach them`;
}
