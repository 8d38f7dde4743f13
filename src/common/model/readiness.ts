import type { Report } from './report.ts';

/**
 * Whether clients may be sent to this member. Times are from the sidecar's monotonic clock.
 *
 * - `out`: the member is not in a quorum.
 * - `unknown`: the evidence is insufficient, which counts as not ready.
 * - `settling`: the member is in a quorum, but not yet for as long as `--settle` requires.
 * - `awaiting-server`: the sockets show a quorum, but the server reports that it is not serving.
 * - `ready`: the member is ready, and `by` gives the reason.
 */
export type Readiness =
  | { readonly kind: 'out'; readonly sinceMs: number }
  | { readonly kind: 'unknown'; readonly sinceMs: number }
  | { readonly kind: 'settling'; readonly sinceMs: number; readonly untilMs: number }
  | { readonly kind: 'awaiting-server'; readonly sinceMs: number }
  | { readonly kind: 'ready'; readonly sinceMs: number; readonly by: 'settled' | 'server' }
  | ({ readonly kind: 'ready'; readonly sinceMs: number } & ReadinessOverride);

/** A rule that makes a member ready without a quorum, so that its StatefulSet can start. */
type ReadinessOverride =
  | { readonly by: 'bootstrap' }
  /**
   * The local pod is reported as ready so that the StatefulSet controller creates a missing pod.
   * `pod` is the name of the missing pod.
   */
  | { readonly by: 'missing-pod'; readonly pod: string };

/** Returns the rule that makes the member ready without a quorum, or `null` if none applies. */
export function getReadinessOverride(readiness: Readiness): ReadinessOverride | null {
  if (readiness.kind !== 'ready') return null;
  return readiness.by === 'bootstrap' || readiness.by === 'missing-pod' ? readiness : null;
}

/** The readiness field of a report, with times in ISO 8601. */
export type ReadinessReport = Report['readiness'];
type ReadyBy = NonNullable<ReadinessReport['by']>;

const READY_REASONS: Readonly<Record<Exclude<ReadyBy, 'missing-pod'>, string>> = {
  settled: 'the member has been in a quorum for the time that --settle requires',
  server: 'the member is in a quorum, and its server reports that it is serving',
  bootstrap:
    'ready without a quorum (bootstrap): DNS publishes only ready pods, so the peers could not find this member otherwise',
};

export function describeMissingPod(pod: string): string {
  return `ready without a quorum: ${pod} does not exist, and its StatefulSet creates it only while this pod is ready`;
}

/**
 * Explains the member's readiness in one line. Durations are relative to the wall-clock time `nowMs`
 * rather than to the time of the report.
 */
export function describeReadiness(
  { state, by, since, until, reason }: ReadinessReport,
  nowMs: number,
): string {
  switch (state) {
    case 'settling':
      return until === null
        ? reason
        : `settling, ready in ${Math.max(0, Math.ceil((Date.parse(until) - nowMs) / 1000))} s`;
    case 'awaiting-server': {
      const message = 'the server reports that it is not serving yet';
      return since === null
        ? message
        : `${message}, for ${Math.max(0, Math.round((nowMs - Date.parse(since)) / 1000))} s`;
    }
    case 'ready':
      return by === null || by === 'missing-pod' ? reason : READY_REASONS[by];
    default:
      return reason;
  }
}
