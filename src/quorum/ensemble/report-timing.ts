import type { EnsembleMember } from '../../model/ensemble.ts';
import type { PeerReportTiming, PeerResponse } from '../../model/evidence.ts';

const NEVER = Number.NEGATIVE_INFINITY;

/** What a report says was read before it was published, by less than this. */
const SCAN_MS = 1_000;

/**
 * Adds the answers of a round that began at `askedMs` and had ended by `nowMs`; a peer that gives none keeps what was known of
 * it. A probe serves its last report until it makes another, also while it is being stopped: a report is as old as it
 * may be, until one that differs from it shows that it was made after the question before.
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

/** Since when this member has been what it is, and on this member's clock what its peers' reports are worth. */
export interface ReportTimeline {
  readonly roleSinceMs: number;
  /** Since when it has had its present list of members. */
  readonly listSinceMs: number;
  readonly sights: ReadonlyMap<string, PeerReportTiming>;
}

/** Whether a peer's report was made after a moment. */
export function isReportNewerThan({ sights }: ReportTimeline, name: string, atMs: number): boolean {
  return (sights.get(name)?.madeAfterMs ?? NEVER) >= atMs;
}

/** Those of the leaders who led at the same moment as another of them. */
export function findConcurrentLeaders(
  leaders: readonly EnsembleMember[],
  timeline: ReportTimeline,
): readonly EnsembleMember[] {
  // From its first report that was received as a leader's to when its newest one was made at the earliest.
  const leads = leaders.map((leader) => {
    const timing = timeline.sights.get(leader.name);
    const fromMs = timing?.leadsSinceMs ?? Number.POSITIVE_INFINITY;
    return { leader, fromMs, toMs: timing?.madeAfterMs ?? NEVER };
  });
  const overlaps = (one: (typeof leads)[number], other: (typeof leads)[number]): boolean => {
    // This member leads now: a peer that led when its report was made, after that had begun, led beside it.
    if (one.leader.self) return other.toMs >= timeline.roleSinceMs;
    if (other.leader.self) return one.toMs >= timeline.roleSinceMs;
    return Math.max(one.fromMs, other.fromMs) <= Math.min(one.toMs, other.toMs);
  };
  return leads
    .filter((one) => leads.some((other) => other !== one && overlaps(one, other)))
    .map(({ leader }) => leader);
}
