import type { Report } from './report.ts';

/**
 * Whether clients may be sent to this member:
 * `out`: it is in no quorum;
 * `unknown`: what was seen cannot answer that, which counts as not ready;
 * `settling`: it is in a quorum that has not held for the settling time yet;
 * `awaiting-server`: its sockets show a quorum, and the server itself says that it does not serve;
 * `ready`: and what it is ready by.
 * Times are of the agent's steady clock.
 */
export type Readiness =
  | { readonly kind: 'out'; readonly sinceMs: number }
  | { readonly kind: 'unknown'; readonly sinceMs: number }
  | { readonly kind: 'settling'; readonly sinceMs: number; readonly untilMs: number }
  | { readonly kind: 'awaiting-server'; readonly sinceMs: number }
  | { readonly kind: 'ready'; readonly sinceMs: number; readonly by: 'settled' | 'server' }
  | ({ readonly kind: 'ready'; readonly sinceMs: number } & ReadinessOverride);

/** What a member that is ready without a settled quorum waits for. */
export type ReadinessOverride =
  | { readonly by: 'bootstrap' }
  /** `pod` does not exist, and is only created while this one is ready. */
  | { readonly by: 'missing-pod'; readonly pod: string };

/** What makes a member ready without a settled quorum; `null` where that is not so. */
export function getReadinessOverride(readiness: Readiness): ReadinessOverride | null {
  if (readiness.kind !== 'ready') return null;
  return readiness.by === 'bootstrap' || readiness.by === 'missing-pod' ? readiness : null;
}

/** Readiness as a report holds it; times are ISO 8601. */
export type ReadinessReport = Report['readiness'];
type ReadyBy = NonNullable<ReadinessReport['by']>;

const READY_REASONS: Readonly<Record<Exclude<ReadyBy, 'missing-pod'>, string>> = {
  settled: 'in a quorum that has held for the settling time',
  server: 'in a quorum, and the server says that it serves',
  bootstrap:
    'ready without a quorum (bootstrap): waiting for peers that are not published yet would never end',
};

export function describeMissingPod(pod: string): string {
  return `ready without a quorum: ${pod} does not exist, and its StatefulSet creates it only while this pod is ready`;
}

/**
 * Why a member is ready or not, in one line, at the wall-clock time `nowMs`: the seconds that are left
 * or have passed are those of now, and not of the report.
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
      const message = 'the server says that it does not serve yet';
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
