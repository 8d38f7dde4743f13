import { networkConnections } from 'systeminformation';
import { isInstalled } from '../support/tools.ts';
import { type Cost, measureCost, measureProgramCost } from './cost.ts';
import { readBare } from './floor.ts';
import { scanByNetlink, scanOnce, scanOthersByNetlink } from './ours.ts';

/** A tool or method that lists the TCP sockets of the current network namespace. */
export interface Contender {
  readonly name: string;
  /** Programs that it needs besides Node. */
  readonly needs: readonly string[];
  /** Runs it once and measures the cost. */
  run(): Promise<Cost>;
}

export const OURS = 'quorum-probe, full scan';
export const FLOOR = 'bare `readSync` loop';

export const CONTENDERS: readonly Contender[] = [
  { name: OURS, needs: [], run: () => measureCost(scanOnce) },
  { name: `${OURS}, by netlink`, needs: [], run: () => measureCost(scanByNetlink) },
  {
    name: `${OURS}, by netlink, the crowd on no watched port`,
    needs: [],
    run: () => measureCost(scanOthersByNetlink),
  },
  { name: FLOOR, needs: [], run: () => measureCost(readBare) },
  program('cat /proc/net/tcp /proc/net/tcp6'),
  program('ss -tan'),
  program('netstat -tan'),
  {
    name: 'systeminformation `networkConnections()`',
    needs: ['netstat'],
    run: () => measureCost(() => networkConnections()),
  },
];

/** Lists the required programs that are not installed. */
export function missingFor(contender: Contender): string[] {
  return contender.needs.filter((tool) => !isInstalled(tool));
}

function program(command: string): Contender {
  const [tool = ''] = command.split(' ');
  return {
    name: `\`${command}\``,
    needs: ['bash', tool],
    run: () => measureProgramCost(command),
  };
}
