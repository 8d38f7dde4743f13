import { DEFAULT_KUBECTL_LIMITS, type Kubectl, type KubectlResult } from '../../kubectl/kubectl.ts';
import { createLogAnalyzer } from '../logs/analyzer.ts';
import { readLogLines } from '../logs/lines.ts';
import type { ContainerState } from './collection.ts';
import type { EvidenceReader } from './pod-events.ts';

const LOG_LIMITS = { ...DEFAULT_KUBECTL_LIMITS, maxBytes: 16 * 1024 * 1024 };
const SERVER_LOG_LINES = 5_000;
/** The second attempt reads this share of the lines. */
const RETRY_SHARE = 0.1;

/** Runs `kubectl logs`. A busy node can need too long for all lines, although the last ones usually show the fault. */
export async function readLog(
  kubectl: Kubectl,
  pod: string,
  container: string,
  flags: readonly string[] = [],
  lineCount = SERVER_LOG_LINES,
): Promise<KubectlResult> {
  const read = (count: number) =>
    kubectl.run(['logs', pod, '-c', container, `--tail=${count}`, ...flags], LOG_LIMITS);
  const result = await read(lineCount);
  return exceedsLimit(result) ? await read(Math.ceil(lineCount * RETRY_SHARE)) : result;
}

export function exceedsLimit(result: KubectlResult): boolean {
  return result.kind === 'failed' && (result.why === 'timeout' || result.why === 'too-long');
}

/** Also receives the names of the pods with a log that could not be read. */
export interface LogReader extends EvidenceReader {
  readonly unread: Set<string>;
}

/** Returns true for the notice that the kubelet sends in place of the log of a removed container. */
export function isLogMissing(output: Buffer): boolean {
  return output.toString('utf8', 0, 64).startsWith('unable to retrieve container logs for ');
}

/** Returns the last meaningful log lines of an init container or a sidecar. */
export async function readContainerLogTail(
  { kubectl, gaps, unread }: LogReader,
  pod: string,
  { name, isRunning, lastExit }: ContainerState,
): Promise<readonly string[]> {
  if (!isRunning && lastExit === null) return [];
  // The log of a waiting container is that of its last run, but a restarted one has a new log.
  const previous = isRunning && lastExit !== null ? ['--previous'] : [];
  const result = await readLog(kubectl, pod, name, previous, 200);
  if (result.kind === 'failed') {
    unread.add(pod);
    gaps.add(`${pod}: the log of container ${name} cannot be read: ${result.reason}`);
    return [];
  }
  if (isLogMissing(result.out)) return [];
  const analyzer = createLogAnalyzer();
  await readLogLines([result.out], analyzer.push);
  return analyzer.getResult().tail ?? [];
}
