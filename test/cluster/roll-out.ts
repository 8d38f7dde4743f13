import { seconds } from './case.ts';
import { type Ensemble, healthy } from './ensemble.ts';
import { kubectlIn } from './kubernetes.ts';
import { mostOutAtOnce, type Timeline } from './timeline.ts';
import { startWriter } from './writer.ts';

/** This timeout allows five members to start one after another on a busy machine. */
const PATIENCE_MS = 600_000;

/** The impact of an operation on an ensemble. */
export interface Watched {
  /** The longest time without a write, formatted for the results table. */
  readonly gap: string;
  /** The highest number of servers that were down at the same time. */
  readonly away: number;
}

/**
 * Runs an operation while a client writes, and measures its impact until the ensemble is healthy
 * again.
 */
export async function watchedBy(
  ensemble: Ensemble,
  timeline: Timeline,
  what: () => Promise<unknown>,
): Promise<Watched> {
  const stopWriter = await startWriter(ensemble.namespace);
  const from = timeline.now();
  await what();
  await healthy(ensemble, PATIENCE_MS);
  const away = mostOutAtOnce(timeline, from, ensemble.pods, 'server');
  const { longestGapMs } = await stopWriter();
  return { gap: `longest gap ${seconds(longestGapMs / 1000)}`, away };
}

/** Replaces every pod of a StatefulSet, and waits until that is done. */
export async function rollOutOf(namespace: string, set: string): Promise<void> {
  await kubectlIn(namespace, ['rollout', 'restart', `statefulset/${set}`]);
  await kubectlIn(namespace, ['rollout', 'status', `statefulset/${set}`, '--timeout=300s']);
}
