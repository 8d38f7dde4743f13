import { createHash } from 'node:crypto';

export interface Random {
  between(min: number, max: number): number;
  pick<Choice>(first: Choice, ...others: Choice[]): Choice;
}

/** A seed always gives the same sequence. */
export function createRandom(seed: string): Random {
  let draws = 0;
  const between = (min: number, max: number): number =>
    min +
    (createHash('sha256').update(`${seed} ${draws++}`).digest().readUInt32BE() % (max - min + 1));
  return {
    between,
    pick: (first, ...others) => others[between(0, others.length) - 1] ?? first,
  };
}
