/** Measures the netlink refresh of an idle ensemble ROUNDS times and prints one JSON line. */
import { startStandIn } from '../demo/stand-in.ts';
import { type Cost, measureCost } from './cost.ts';
import { ENSEMBLE } from './pod.ts';
import { refreshKnownConnections, scanByNetlink } from './socket-scans.ts';

/** Each value is the mean of many refreshes, because a single one is too short to measure. */
export interface TickRounds {
  readonly links: number;
  readonly costs: readonly Cost[];
}

const TICKS = 100;
/** The number of unmeasured runs that let V8 optimize the code first. */
const WARM_UP = 300;

const rounds = Number(process.argv[2]);
await startStandIn({ addresses: ENSEMBLE });
const { table } = await scanByNetlink();
await tick(WARM_UP);
const costs: Cost[] = [];
for (let round = 0; round < rounds; round += 1) {
  const { wallMs, cpuMs } = await measureCost(() => tick(TICKS));
  costs.push({ wallMs: wallMs / TICKS, cpuMs: cpuMs / TICKS });
}
const result: TickRounds = { links: table.connections.length, costs };
process.stdout.write(`${JSON.stringify(result)}\n`);
process.exit(0);

async function tick(times: number): Promise<void> {
  for (let at = 0; at < times; at += 1) await refreshKnownConnections();
}
