import type { EnsembleMember } from '../../model/ensemble.ts';
import type { PeerReportTiming, PeerResponse } from '../../model/evidence.ts';

const NEVER = Number.NEGATIVE_INFINITY;

/** The maximum time between a scan and the publication of its report. */
const SCAN_MS = 1_000;

/**
 * Records how recent each peer's report is, without comparing the clocks of different pods. A probe keeps serving
 * its last report until the next scan, so only a changed report is known to be newer than the previous request.
 * The requests were sent at `askedMs` and had completed by `nowMs`.
 */
export function updateReportTimings(
  before: ReadonlyMap<string, PeerReportTiming> = new Map(),
  answers: ReadonlyMap<string, PeerResponse>,
  askedMs: number,
  nowMs: number,
): ReadonlyMap<string, PeerReportTiming> {
  const sights = new Map<string, PeerReportTiming>();
  for (const [name, answer] of answers) {
    const earlier = before.get(name);
    if (answer.kind === 'answered') {
      const { at, role } = answer.report;
      const isNew =
        earlier !== undefined && earlier.at !== null && at !== null && earlier.at !== at;
      const madeAfterMs = isNew ? earlier.askedMs - SCAN_MS : (earlier?.madeAfterMs ?? NEVER);
      const leadsSinceMs = role === 'leader' ? (earlier?.leadsSinceMs ?? nowMs) : null;
      sights.set(name, { at, askedMs, madeAfterMs, leadsSinceMs });
    } else if (earlier !== undefined) {
      sights.set(name, { ...earlier, leadsSinceMs: null });
    }
  }
  return sights;
}

/**
 * The timestamps needed to tell whether a peer's report was created before or after the local
 * member's role or member list changed. All times come from the local monotonic clock.
 */
export interface ReportTimeline {
  readonly roleSinceMs: number;
  /** When the local member list last changed. */
  readonly listSinceMs: number;
  readonly sights: ReadonlyMap<string, PeerReportTiming>;
}

/** Returns true if the peer's latest report is known to have been created after `atMs`. */
export function isReportNewerThan({ sights }: ReportTimeline, name: string, atMs: number): boolean {
  return (sights.get(name)?.madeAfterMs ?? NEVER) >= atMs;
}

/**
 * Returns the leaders whose terms are known to overlap. This excludes stale reports of a former leader, and a hung
 * leader, which only holds its port open.
 */
export function findConcurrentLeaders(
  leaders: readonly EnsembleMember[],
  timeline: ReportTimeline,
): readonly EnsembleMember[] {
  // A peer was certainly leading from the receipt of its first report as leader until its latest report was
  // created.
  const leads = leaders
    .filter(({ report }) => report?.fault !== 'hung')
    .map((leader) => {
      const timing = timeline.sights.get(leader.name);
      const fromMs = timing?.leadsSinceMs ?? Number.POSITIVE_INFINITY;
      return { leader, fromMs, toMs: timing?.madeAfterMs ?? NEVER };
    });
  const overlaps = (one: (typeof leads)[number], other: (typeof leads)[number]): boolean => {
    // The local member is leading now, so any peer that has led since it took the role overlaps with it.
    if (one.leader.self) return other.toMs >= timeline.roleSinceMs;
    if (other.leader.self) return one.toMs >= timeline.roleSinceMs;
    return Math.max(one.fromMs, other.fromMs) <= Math.min(one.toMs, other.toMs);
  };
  return leads
    .filter((one) => leads.some((other) => other !== one && overlaps(one, other)))
    .map(({ leader }) => leader);
}
