import { generateHistory } from './generated-histories.ts';
import { WRITTEN_HISTORIES } from './histories.ts';
import type { History } from './history.ts';
import { loadRecordedHistories } from './recorded-histories.ts';

/** Lists the written and the recorded histories, and `count` generated ones from `firstSeed` on. */
export function listHistories(count: number, firstSeed = 0): History[] {
  return [
    ...WRITTEN_HISTORIES,
    ...loadRecordedHistories(),
    ...Array.from({ length: count }, (_, index) => generateHistory(firstSeed + index)),
  ];
}
