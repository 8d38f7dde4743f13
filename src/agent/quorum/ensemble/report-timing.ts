import type { EnsembleMember } from '../../../common/model/ensemble.ts';
import type { PeerReportTiming, PeerResponse } from '../../../common/model/evidence.ts';

const NEVER = Number.NEGATIVE_INFINITY;

/**
 * The longest time that a sidecar is assumed to need between reading its sockets and serving the
 * resulting report.
 */
const MAX_REPORT_DELAY_MS = 1_000;

/**
 * Estimates when each peer's report was created, using only the local clock. If a report has
 * changed, the peer must have published it after the previous request.
 *
 * `askedMs` and `nowMs` are the start and the end of the current round of requests.
 */
export function updatePeerReportTimestamps(
  before: ReadonlyMap<string, PeerReportTiming> = new Map(),
  answers: ReadonlyMap<string, PeerResponse>,
  askedMs: number,
  nowMs: number,
): ReadonlyMap<string, PeerReportTiming> {
  const timings = new Map<string, PeerReportTiming>();
  for (const [name, answer] of answers) {
    const earlier = before.get(name);
    if (answer.kind === 'answered') {
      const { at, role } = answer.report;
      const isNew =
        earlier !== undefined && earlier.at !== null && at !== null && earlier.at !== at;
      const madeAfterMs = isNew
        ? earlier.askedMs - MAX_REPORT_DELAY_MS
        : (earlier?.madeAfterMs ?? NEVER);
      const leadsSinceMs = role === 'leader' ? (earlier?.leadsSinceMs ?? nowMs) : null;
      timings.set(name, { at, askedMs, madeAfterMs, leadsSinceMs });
    } else if (earlier !== undefined) {
      timings.set(name, { ...earlier, leadsSinceMs: null });
    }
  }
  return timings;
}

/**
 * The timestamps needed to tell whether a peer's report was created before or after the local
 * member's role or member list changed. All times come from the local monotonic clock.
 */
export interface PeerReportFreshness {
  readonly roleSinceMs: number;
  /** When the local member list last changed. */
  readonly listSinceMs: number;
  readonly reportTimings: ReadonlyMap<string, PeerReportTiming>;
}

/** Returns true if the peer's latest report is known to have been created after `atMs`. */
export function isReportNewerThan(
  { reportTimings: timings }: PeerReportFreshness,
  name: string,
  atMs: number,
): boolean {
  return (timings.get(name)?.madeAfterMs ?? NEVER) >= atMs;
}

/**
 * Returns the members that were provably leaders at the same time, which indicates a split brain. A
 * former leader whose report is merely stale is excluded, and so is a hung leader that only keeps
 * its port open.
 */
export function findConcurrentLeaders(
  leaders: readonly EnsembleMember[],
  timeline: PeerReportFreshness,
): readonly EnsembleMember[] {
  // Compute the period in which each peer was certainly the leader. The period runs from the peer's
  // first report as leader to its latest report.
  const leads = leaders
    .filter(({ report }) => report?.fault !== 'hung')
    .map((leader) => {
      const timing = timeline.reportTimings.get(leader.name);
      const fromMs = timing?.leadsSinceMs ?? Number.POSITIVE_INFINITY;
      return { leader, fromMs, toMs: timing?.madeAfterMs ?? NEVER };
    });
  const overlaps = (one: (typeof leads)[number], other: (typeof leads)[number]): boolean => {
    // The local member is the leader now, so there were two leaders if the peer was still a leader
    // after the local member was elected.
    if (one.leader.self) return other.toMs >= timeline.roleSinceMs;
    if (other.leader.self) return one.toMs >= timeline.roleSinceMs;
    return Math.max(one.fromMs, other.fromMs) <= Math.min(one.toMs, other.toMs);
  };
  return leads
    .filter((one) => leads.some((other) => other !== one && overlaps(one, other)))
    .map(({ leader }) => leader);
}
