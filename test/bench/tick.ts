import { buildTestProgramCommand, startProgram } from '../support/programs.ts';
import { openNamespace } from './network.ts';
import { formatMeasurement, markdown, median } from './table.ts';
import type { TickRounds } from './tick-rounds.ts';

/** Measures one refresh in an idle pod and returns a table row. */
export async function measureTicks(label: string, rounds: number): Promise<readonly string[]> {
  const namespace = await openNamespace();
  const worker = startProgram(
    namespace.inside(buildTestProgramCommand('bench/tick-rounds.ts', `${rounds}`)),
  );
  try {
    const { links, costs }: TickRounds = JSON.parse(await worker.nextLine());
    const medianOf = (of: (cost: TickRounds['costs'][number]) => number): string =>
      formatMeasurement(median(costs.map(of)));
    return [label, medianOf(({ wallMs }) => wallMs), medianOf(({ cpuMs }) => cpuMs), `${links}`];
  } finally {
    await worker.stop();
    await namespace.close();
  }
}

export function tickTable(rows: readonly (readonly string[])[]): string {
  return markdown(
    ['', 'wall ms a tick', 'CPU ms', 'known links'],
    rows.map((row) => [...row]),
  );
}
