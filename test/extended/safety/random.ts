/** A seeded source of random choices. The same seed always gives the same sequence. */
export interface Random {
  /** Returns an integer from `least` to `most`, both included. */
  drawInteger(least: number, most: number): number;
  /** Returns a whole number of seconds from `least` to `most`, in milliseconds. */
  drawSecondsAsMs(least: number, most: number): number;
  /** Returns true with the given probability. */
  flip(probability: number): boolean;
  pick<Item>(items: readonly Item[]): Item;
  /** Picks an item with a probability that is proportional to its weight. */
  pickWeighted<Item>(items: readonly (readonly [Item, number])[]): Item;
  shuffle<Item>(items: readonly Item[]): Item[];
  /** Returns a separate source that depends only on the seed and `salt`, and draws nothing from this one. */
  fork(salt: number): Random;
}

export function createRandom(seed: number): Random {
  let state = scramble(seed ^ 0x5bd1e995);
  function drawFraction(): number {
    state = (state + 0x9e3779b9) >>> 0;
    return scramble(state) / 2 ** 32;
  }
  const drawInteger = (least: number, most: number): number =>
    least + Math.floor(drawFraction() * (most - least + 1));
  function pickWeighted<Item>(items: readonly (readonly [Item, number])[]): Item {
    let rest = drawFraction() * items.reduce((sum, [, weight]) => sum + weight, 0);
    for (const [item, weight] of items) {
      rest -= weight;
      if (rest < 0) return item;
    }
    throw new Error('there is no item to pick');
  }
  return {
    drawInteger,
    pickWeighted,
    fork: (salt) => createRandom(scramble(seed) ^ scramble(salt)),
    drawSecondsAsMs: (least, most) => drawInteger(least, most) * 1_000,
    flip: (probability) => drawFraction() < probability,
    pick: (items) => pickWeighted(items.map((item) => [item, 1] as const)),
    shuffle: (items) =>
      items
        .map((item) => ({ item, rank: drawFraction() }))
        .sort((a, b) => a.rank - b.rank)
        .map(({ item }) => item),
  };
}

/**
 * Returns the seed of the run that follows the run with `seed`. The seeds are not consecutive,
 * because `--seed 1` and `--seed 2` would then share all but one of their runs.
 */
export function deriveNextSeed(seed: number): number {
  return scramble(seed + 0x7f4a7c15);
}

/** The finalizer of MurmurHash3, which maps 32-bit integers one to one. */
function scramble(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return (second ^ (second >>> 16)) >>> 0;
}
