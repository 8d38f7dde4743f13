import { sanitizeLine } from '../../../common/util/terminal.ts';
import { DEFAULT_KUBECTL_LIMITS, type Kubectl } from '../../kubectl/kubectl.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import type { PodFailureDetails } from './collection.ts';
import { findServerContainer } from './pod-details.ts';
import { isPodRunning } from './read-pod.ts';

/** The container's own CPU statistics with cgroup v2 and v1. `cat` prints the file that exists. */
const CPU_STAT_FILES = ['/sys/fs/cgroup/cpu.stat', '/sys/fs/cgroup/cpu/cpu.stat'];

/** Reads how often the server's container has reached its CPU limit. Returns null if that is unknown. */
export async function readCpuThrottling(
  kubectl: Kubectl,
  pod: PodObject | undefined,
  profileName: string,
): Promise<NonNullable<PodFailureDetails['cpu']> | null> {
  if (!isPodRunning(pod)) return null;
  const server = findServerContainer(pod, profileName);
  const limit = server?.resources?.limits?.cpu;
  if (server === undefined || !limit) return null;
  const { out } = await kubectl.run(
    ['exec', pod.metadata.name, '-c', server.name, '--', 'cat', ...CPU_STAT_FILES],
    DEFAULT_KUBECTL_LIMITS,
  );
  const text = out.toString('latin1');
  const [, periods] = /^nr_periods (\d{1,15})$/m.exec(text) ?? [];
  const [, throttled] = /^nr_throttled (\d{1,15})$/m.exec(text) ?? [];
  if (periods === undefined || throttled === undefined) return null;
  return {
    limit: sanitizeLine(String(limit)),
    periods: Number(periods),
    throttledPeriods: Number(throttled),
  };
}
