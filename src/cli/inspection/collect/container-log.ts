import { DEFAULT_KUBECTL_LIMITS } from '../../kubernetes/kubectl.ts';
import { createLogAnalyzer } from '../../logs/analyzer.ts';
import { readLogLines } from '../../logs/lines.ts';
import type { ContainerState } from './collection.ts';
import type { EvidenceReader } from './pod-events.ts';

export const LOG_TAIL_FLAG = '--tail=5000';
export const LOG_LIMITS = { ...DEFAULT_KUBECTL_LIMITS, maxBytes: 16 * 1024 * 1024 };

/** Returns true for the notice that the kubelet sends in place of the log of a removed container. */
export function isLogMissing(output: Buffer): boolean {
  return output.toString('utf8', 0, 64).startsWith('unable to retrieve container logs for ');
}

/** Returns the last meaningful log lines of an init container or a sidecar. */
export async function readContainerLogTail(
  { kubectl, gaps }: EvidenceReader,
  pod: string,
  { name, isRunning, lastExit }: ContainerState,
): Promise<readonly string[]> {
  if (!isRunning && lastExit === null) return [];
  // The log of a waiting container is that of its last run, but a restarted one has a new log.
  const previous = isRunning && lastExit !== null ? ['--previous'] : [];
  const result = await kubectl.run(
    ['logs', pod, '-c', name, '--tail=200', ...previous],
    LOG_LIMITS,
  );
  if (result.kind === 'failed') {
    gaps.add(`${pod}: the log of container ${name} cannot be read: ${result.reason}`);
    return [];
  }
  if (isLogMissing(result.out)) return [];
  const analyzer = createLogAnalyzer();
  await readLogLines([result.out], analyzer.push);
  return analyzer.getResult().tail ?? [];
}
