import { formatSeconds } from './case.ts';
import { type Ensemble, waitUntilHealthy } from './ensemble.ts';
import { runKubectl } from './kubernetes.ts';
import { countMaxUnready, type Timeline } from './timeline.ts';
import { startWriter } from './writer.ts';

/** This timeout allows five members to start one after another on a busy machine. */
const TIMEOUT_MS = 600_000;

/** The impact of an operation on an ensemble. */
export interface Impact {
  /** The longest time without a write, formatted for the results table. */
  readonly gap: string;
  readonly longestGapMs: number;
  /** The highest number of servers that were down at the same time. */
  readonly away: number;
}

/**
 * Runs an operation while a client writes, and measures its impact until the ensemble is healthy
 * again.
 */
export async function measureImpact(
  ensemble: Ensemble,
  timeline: Timeline,
  operation: () => Promise<unknown>,
): Promise<Impact> {
  const stopWriter = await startWriter(ensemble.namespace);
  const from = timeline.now();
  await operation();
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const away = countMaxUnready(timeline, from, ensemble.pods, 'server');
  const { longestGapMs } = await stopWriter();
  return { gap: `longest gap ${formatSeconds(longestGapMs / 1000)}`, longestGapMs, away };
}

/** Replaces every pod of a StatefulSet, and waits until that is done. */
export async function restartStatefulSet(namespace: string, set: string): Promise<void> {
  await runKubectl(namespace, ['rollout', 'restart', `statefulset/${set}`]);
  await runKubectl(namespace, ['rollout', 'status', `statefulset/${set}`, '--timeout=300s']);
}
