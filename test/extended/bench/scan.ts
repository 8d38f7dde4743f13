import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import {
  buildTestProgramCommand,
  type Program,
  run,
  startProgram,
} from '../../support/programs.ts';
import { BARE_READ_LABEL, CONTENDERS, listMissingPrograms } from './contenders.ts';
import { connectCrowd, ROUTE_TO_OUTSIDE } from './crowd.ts';
import { openNamespace } from './network.ts';
import type { ScanRounds } from './scan-rounds.ts';
import { formatMeasurement, markdown, median } from './table.ts';

/** Measures the contenders on socket tables of growing size, and returns Markdown tables. */
export async function benchScan(
  sizes: readonly { readonly sockets: number; readonly rounds: number }[],
): Promise<string> {
  const sections: string[] = [];
  for (const { sockets, rounds } of sizes)
    sections.push(section(sockets, await measure(sockets, rounds)));
  const missing = CONTENDERS.flatMap(listMissingPrograms);
  if (missing.length > 0) sections.push(`Not run, because not installed: ${missing.join(', ')}.`);
  return sections.join('\n\n');
}

/** Both ends of each connection are in the namespace, and use the client port. */
async function measure(sockets: number, rounds: number): Promise<ScanRounds> {
  const { inside, close } = await openNamespace();
  const programs: Program[] = [];
  try {
    const [file = '', ...args] = inside(ROUTE_TO_OUTSIDE);
    await run(file, args);
    const server = { inside, address: '127.0.0.1', port: ZOOKEEPER_PORTS.client };
    programs.push(...(await connectCrowd(sockets / 2, { inside }, server)));
    const worker = startProgram(
      inside(buildTestProgramCommand('extended/bench/scan-rounds.ts', `${rounds}`)),
    );
    programs.push(worker);
    return JSON.parse(await worker.nextLine());
  } finally {
    await Promise.all(programs.map((program) => program.stop()));
    await close();
  }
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
