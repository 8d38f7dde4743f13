import type { Profile } from '../../../common/model/profile.ts';
import { PatternTimeoutError } from '../../../common/util/profile-pattern.ts';
import type { Kubectl } from '../../kubectl/kubectl.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import { readLogLines } from '../logs/lines.ts';
import { createDivergenceScanner } from '../logs/scanner.ts';
import { readLog } from './container-log.ts';
import { findServerContainer } from './pod-details.ts';

/**
 * Returns the line in which a running server logged that its data differs from the leader's. Returns
 * null if there is none, or if the log cannot be read, because that RBAC permission is optional.
 */
export async function findLoggedDivergence(
  kubectl: Kubectl,
  pod: PodObject,
  { name, logs }: Profile,
): Promise<string | null> {
  const container = findServerContainer(pod, name)?.name;
  if (logs?.diverged === undefined || container === undefined) return null;
  const result = await readLog(kubectl, pod.metadata.name, container);
  if (result.kind !== 'ok') return null;
  const scanner = createDivergenceScanner(logs);
  try {
    await readLogLines([result.out], scanner.push);
  } catch (error) {
    // A log that cannot be searched to its end is treated like a log that cannot be read.
    if (error instanceof PatternTimeoutError) return null;
    throw error;
  }
  return scanner.getLine();
}
