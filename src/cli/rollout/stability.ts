/**
 * Measures how long the ensemble has been unchanged. A member that waits for an election looks like a
 * dead one, so every step that rests on a lasting condition waits for this one timer.
 */

import { mayHaveQuorum } from '../../agent/quorum/ensemble/quorum-model.ts';
import { MAX_ELECTION_MS } from '../../common/model/stop-checks.ts';
import { formatDuration } from '../../common/util/pure/duration.ts';
import type { RolloutState } from './state.ts';
import { actsOnPod, type RolloutStep } from './step.ts';

/** The duration exceeds a leader election outside a mesh, so that an election does not trigger an eviction. */
export const STABLE_MS = 30_000;

interface StabilityTimer {
  /** Records a reading. Returns `step`, or a `wait` step if its condition has not lasted long enough. */
  delayUntilStable(step: RolloutStep, state: RolloutState): RolloutStep;
  /** Returns true if the readings have been the same for `STABLE_MS`. */
  isStable(): boolean;
  /** Starts the time again after a failed reading, because anything may have happened since the last one. */
  restart(): void;
}

export function createStabilityTimer(clock: () => number): StabilityTimer {
  let latest: { readonly fingerprint: string; readonly sinceMs: number } | null = null;
  const isStable = (durationMs = STABLE_MS): boolean =>
    latest !== null && clock() - latest.sinceMs >= durationMs;
  return {
    isStable,
    restart() {
      latest = null;
    },
    delayUntilStable(step, state) {
      const fingerprint = fingerprintReading(step, state);
      if (latest?.fingerprint !== fingerprint) latest = { fingerprint, sinceMs: clock() };
      if (step.kind === 'refuse' && step.condition !== undefined && !isStable())
        return { kind: 'wait', reason: step.condition };
      const durationMs = state.hasMesh && !mayHaveQuorum(state.facts) ? MAX_ELECTION_MS : STABLE_MS;
      if (!actsOnPod(step) || step.precondition === null || isStable(durationMs)) return step;
      const reason = `${step.precondition}; ${step.pod.name} will be evicted if nothing changes for ${formatDuration(durationMs)}`;
      return { kind: 'wait', reason };
    },
  };
}

/** The fingerprint covers all facts, so that no list of relevant changes can be incomplete. */
function fingerprintReading(step: RolloutStep, { facts, pods }: RolloutState): string {
  return JSON.stringify([
    actsOnPod(step) ? [step.pod.name, step.precondition] : step.kind,
    facts.members,
    facts.unreachablePairs,
    pods.map(({ uid, symptoms }) => [uid, symptoms]),
  ]);
}
