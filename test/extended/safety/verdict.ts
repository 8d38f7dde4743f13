import type { LimitName } from './limits.ts';

/** The properties that the simulation checks, by the name under which it reports a violation. */
export const VIOLATION_KINDS = {
  'too-few-voters': 'safety',
  'cannot-elect': 'safety',
  'other-voter-list': 'safety',
  'last-copy-of-shard': 'safety',
  'another-member-is-out': 'safety',
  'revision-spread': 'safety',
  'standalone-rejoins': 'safety',
  'split-brain': 'safety',
  'relies-on-flapping-voter': 'safety',
  'diverged-data-spreads': 'safety',
  'unsafe-handover': 'safety',
  'master-loses-data': 'safety',
  'acknowledged-writes-lost': 'safety',
  'races-the-controller': 'safety',
  'false-success': 'safety',
  'safe-stop-held': 'progress',
  'rollout-unfinished': 'progress',
  'repair-unfinished': 'progress',
  'no-prompt-refusal': 'progress',
  'product-error': 'progress',
} as const;

export type ViolationKind = keyof typeof VIOLATION_KINDS;

/** The situations in which the hold may approve a harmful stop, because no delay would help. */
export type ReleaseKind =
  'at-most-two-voters' | 'indispensable-member' | 'no-quorum-for-long' | 'statefulset-deleted';

/** The oracle's opinion of one step. */
export type Verdict =
  | { readonly kind: 'correct' }
  | { readonly kind: 'limit'; readonly limit: LimitName }
  | { readonly kind: 'release'; readonly release: ReleaseKind }
  | { readonly kind: 'harmful-timeout' }
  | { readonly kind: 'violation'; readonly violation: ViolationKind };

export const CORRECT: Verdict = { kind: 'correct' };

export function excuseAs(limit: LimitName): Verdict {
  return { kind: 'limit', limit };
}

export function rejectAs(violation: ViolationKind): Verdict {
  return { kind: 'violation', violation };
}

/** Combines the verdicts on several kinds of harm, so that an excuse for one cannot hide a violation in another. */
export function selectWorst(...verdicts: readonly Verdict[]): Verdict {
  return (
    verdicts.find(({ kind }) => kind === 'violation') ??
    verdicts.find(({ kind }) => kind !== 'correct') ??
    CORRECT
  );
}
