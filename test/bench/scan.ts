import { buildTestProgramCommand, startProgram } from '../support/programs.ts';
import type { BusyNamespace } from './busy-namespace.ts';
import { BARE_READ_LABEL, CONTENDERS, listMissingPrograms } from './contenders.ts';
import type { ScanRounds } from './scan-rounds.ts';
import { formatMeasurement, markdown, median } from './table.ts';

/** Measures the contenders on socket tables of growing size, and returns Markdown tables. */
export async function benchScan(
  crowd: BusyNamespace,
  sizes: readonly { readonly sockets: number; readonly rounds: number }[],
): Promise<string> {
  const sections: string[] = [];
  for (const { sockets, rounds } of sizes) {
    await crowd.growTo(sockets);
    const program = buildTestProgramCommand('bench/scan-rounds.ts', `${rounds}`);
    const worker = startProgram(crowd.namespace.inside(program));
    const result: ScanRounds = JSON.parse(await worker.nextLine());
    await worker.stop();
    sections.push(section(sockets, result));
  }
  const missing = CONTENDERS.flatMap(listMissingPrograms);
  if (missing.length > 0) sections.push(`Not run, because not installed: ${missing.join(', ')}.`);
  return sections.join('\n\n');
}

function section(sockets: number, { costs, loop }: ScanRounds): string {
  const floorCpuMs = median((costs[BARE_READ_LABEL] ?? []).map((cost) => cost.cpuMs));
  const rows = Object.entries(costs).map(([name, all]) => {
    const wallMs = median(all.map((cost) => cost.wallMs));
    const cpuMs = median(all.map((cost) => cost.cpuMs));
    return [
      name,
      formatMeasurement(wallMs),
      formatMeasurement(cpuMs),
      (cpuMs / floorCpuMs).toFixed(2),
      `${all.length}`,
    ];
  });
  const gapMs = median(loop.map((round) => round.gapMs));
  const netlinkGapMs = median(loop.map((round) => round.netlinkGapMs));
  const readMs = median(loop.map((round) => round.readMs));
  return [
    `**${sockets.toLocaleString('en')} sockets**, medians`,
    '',
    markdown(['', 'wall ms', 'CPU ms', 'CPU, times the bare loop', 'runs'], rows),
    '',
    `Longest event-loop gap during our scan ${formatMeasurement(gapMs)} ms, by netlink ${formatMeasurement(netlinkGapMs)} ms; longest single read ${formatMeasurement(readMs)} ms.`,
  ].join('\n');
}
