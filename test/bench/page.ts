import { setTimeout as sleep } from 'node:timers/promises';
import { buildTestProgramCommand, startProgram } from '../support/programs.ts';
import { readCpuMs } from './cost.ts';
import { statusMiB } from './memory.ts';
import { agentCommand, openPod, PORT, type Pod } from './pod.ts';
import { formatMeasurement, markdown } from './table.ts';

const TABS = 5;

/** Measures the CPU and memory cost of open status pages. */
export async function benchPage(warmUpMs: number, idleMs: number): Promise<string> {
  const pod = await openPod(agentCommand(process.execPath));
  try {
    await sleep(warmUpMs);
    const without = await measure(pod, idleMs);
    const url = `http://127.0.0.1:${PORT}`;
    const tabs = startProgram(
      pod.namespace.inside(buildTestProgramCommand('bench/reader.ts', url, `${TABS}`)),
    );
    await tabs.nextLine();
    await sleep(warmUpMs);
    const open = await measure(pod, idleMs);
    await tabs.stop();
    return markdown(
      ['status page', 'CPU ms/s', 'resident MiB'],
      [
        ['no tab', ...without],
        [`${TABS} open tabs`, ...open],
      ],
    );
  } finally {
    await pod.close();
  }
}

async function measure(pod: Pod, forMs: number): Promise<string[]> {
  const beforeMs = readCpuMs(pod.pid);
  await sleep(forMs);
  const perSecond = (readCpuMs(pod.pid) - beforeMs) / (forMs / 1_000);
  return [formatMeasurement(perSecond), statusMiB(pod.pid, 'VmRSS').toFixed(1)];
}
