/** The dependencies, options and errors that a rollout and `--may-stop` share. */

import { formatDuration } from '../../common/util/pure/duration.ts';
import type { RolloutClusterClient } from './cluster.ts';
import { formatRefusal, type Refusal } from './refusals.ts';
import type { RolloutSettings } from './settings.ts';

export interface RolloutDependencies {
  readonly cluster: RolloutClusterClient;
  /** Returns the monotonic time in milliseconds. */
  readonly clock: () => number;
  readonly delay: (ms: number) => Promise<unknown>;
  readonly print: (line: string) => void;
  readonly confirm: () => Promise<boolean>;
}

export type RolloutOptions = Omit<
  RolloutSettings,
  'flags' | 'overrides' | 'debugImage' | 'mayStop'
>;

/** Stops a rollout that is unsafe, was declined or has timed out. The command then exits with 1. */
export class RolloutStoppedError extends Error {}

export const POLL_INTERVAL_MS = 2_000;

export function createRefusal(refusal: Refusal): RolloutStoppedError {
  return new RolloutStoppedError(formatRefusal(refusal));
}

export function createTimeout(timeoutMs: number, reason: string): RolloutStoppedError {
  return new RolloutStoppedError(
    `timed out after ${formatDuration(timeoutMs)}: ${reason.replace(/\.$/, '')}. Run diagnose to find the cause, and then run rollout again to continue`,
  );
}
