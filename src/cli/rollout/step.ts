/** The steps from which a rollout chooses. */
import type { StopCheck } from '../../common/model/stop-checks.ts';
import type { Refusal } from './refusals.ts';
import type { RolloutPod } from './state.ts';

export type RolloutStep =
  | { readonly kind: 'done' }
  /** `handover` is present if the rollout waits for a person to carry it out. */
  | { readonly kind: 'wait'; readonly reason: string; readonly handover?: Handover }
  | ({ readonly kind: 'refuse' } & Refusal)
  | HandoverStep
  | Eviction;

interface PodStep {
  readonly pod: RolloutPod;
  /**
   * Describes a possibly transient condition on which the eviction depends, such as "db-0 is
   * not in a quorum". The rollout evicts the pod only if the condition persists. `null` means
   * that the pod can be evicted immediately.
   */
  readonly precondition: string | null;
  /** The checks of the stop. Null for the repair of a member without a vote, which needs none. */
  readonly checks: readonly StopCheck[] | null;
}

export interface Eviction extends PodStep {
  readonly kind: 'evict';
}

/** Moves the primary role away from the pod. The rollout checks everything again before it evicts that pod. */
export interface HandoverStep extends PodStep {
  readonly kind: 'handover';
  readonly handover: Handover;
}

/** The move of a primary data server's role. The `partner` is the replica or the voter that carries it out. */
export interface Handover {
  readonly primary: RolloutPod;
  readonly partner: RolloutPod;
  /** The preconditions also depend on the replicas and on the working voters. */
  readonly replicas: readonly RolloutPod[];
  readonly voters: readonly RolloutPod[];
}

export function actsOnPod(step: RolloutStep): step is Eviction | HandoverStep {
  return step.kind === 'evict' || step.kind === 'handover';
}

export function wait(reason: string): RolloutStep {
  return { kind: 'wait', reason };
}

export function refuse(refusal: Refusal): RolloutStep {
  return { kind: 'refuse', ...refusal };
}
