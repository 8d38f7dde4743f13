import { networkConnections } from 'systeminformation';
import { isInstalled } from '../../support/tools.ts';
import { type Cost, measureCost, measureProgramCost } from './cost.ts';
import { readBare } from './floor.ts';
import { scanByNetlink, scanOnce, scanOthersByNetlink } from './socket-scans.ts';

/** A tool or method that lists the TCP sockets of the current network namespace. */
export interface Contender {
  readonly name: string;
  /** Programs that it needs besides Node. */
  readonly needs: readonly string[];
  /** Runs it once and measures the cost. */
  run(): Promise<Cost>;
}

export const FULL_SCAN_LABEL = 'quorum-probe, full scan';
export const BARE_READ_LABEL = 'bare `readSync` loop';

export const CONTENDERS: readonly Contender[] = [
  { name: FULL_SCAN_LABEL, needs: [], run: () => measureCost(scanOnce) },
  { name: `${FULL_SCAN_LABEL}, by netlink`, needs: [], run: () => measureCost(scanByNetlink) },
  {
    name: `${FULL_SCAN_LABEL}, by netlink, the crowd on no watched port`,
    needs: [],
    run: () => measureCost(scanOthersByNetlink),
  },
  { name: BARE_READ_LABEL, needs: [], run: () => measureCost(readBare) },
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
export function listMissingPrograms(contender: Contender): string[] {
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
