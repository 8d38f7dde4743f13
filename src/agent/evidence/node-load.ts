import { cpus, loadavg } from 'node:os';
// Importing only this file of the `systeminformation` package saves 1.6 MiB of memory.
import { mem } from 'systeminformation/linux/mem';
import type { NodeLoad } from '../../common/model/report.ts';

/**
 * Creates a function that reads the load average and memory of the Kubernetes node. The load average
 * comes from `node:os`, because the `systeminformation` package would start a shell, which the
 * container image lacks.
 */
export function createNodeLoadReader(): () => Promise<NodeLoad> {
  // The CPUs are counted once, because `cpus()` opens a file for each CPU of the node.
  const cpuCount = cpus().length;
  return async () => {
    const { available, total } = await mem();
    const [lastMinute = 0] = loadavg();
    return { load: lastMinute, cpus: cpuCount, availableBytes: available, memoryBytes: total };
  };
}
