/**
 * Records the status history of each member for the status page's timeline. This module and
 * `view.ts` are loaded at startup, because recording must begin before anyone opens the page. The
 * page's other modules are loaded on the first request.
 */
import type { MemberReport, PeerResponse } from '../common/model/evidence.ts';
import type { Report } from '../common/model/report.ts';
import type { VoterState } from '../common/model/vocabulary.ts';

export const TIMELINE_RETENTION_SECONDS = 30 * 60;
/** If no report arrives for this long, the timeline shows a gap instead of the last status. */
const MAX_REPORT_AGE_SECONDS = 30;
/** The page shows at most this many members in the timeline, the diagram and the matrix. */
export const MAX_DISPLAYED_MEMBERS = 15;

/**
 * The statuses that the timeline can show for a member, ordered from best to worst. `unreported`
 * means that the member's sidecar did not respond.
 */
export const MEMBER_STATUSES = [
  'ready',
  'settling',
  'unknown',
  'unreported',
  'syncing',
  'out',
  'absent',
] as const;
export type MemberStatus = (typeof MEMBER_STATUSES)[number];

export interface MemberStatusSample {
  readonly status: MemberStatus;
  readonly isLeader: boolean;
}

/** A period in which a member's status did not change, in Unix seconds. The end is exclusive. */
export interface StatusPeriod extends MemberStatusSample {
  readonly startSeconds: number;
  readonly endSeconds: number;
}

/** Maps each member's name to its status history, with the oldest period first. */
export type Timeline = ReadonlyMap<string, readonly StatusPeriod[]>;

export const EMPTY_TIMELINE: Timeline = new Map();

/**
 * Returns the current status of each member by name. If `responses` is `null`, because the other
 * members' sidecars are not queried, the result contains only this member.
 */
export function getCurrentMemberStatuses(
  report: Report,
  responses: ReadonlyMap<string, PeerResponse> | null,
): ReadonlyMap<string, MemberStatusSample> {
  const peers = (responses === null ? [] : report.peers).map(({ name }) => {
    const response = responses?.get(name);
    return { name, report: response?.kind === 'answered' ? response.report : null };
  });
  return new Map(
    [{ name: report.member.name, report }, ...peers].map((member) => [
      member.name,
      {
        status: getMemberStatus(member, report.ensemble),
        isLeader: member.report?.role === 'leader',
      },
    ]),
  );
}

/**
 * The state of a voting member as the status page shows it. The page adds `absent` for a member
 * that is out of the quorum because its server is not running or has no connection.
 */
export type DisplayedVoterState = VoterState | 'absent';

/**
 * Returns the state of the named voting member, such as `working` or `syncing`, or `null` if the
 * report lists no voting member with that name.
 */
export function getVoterState(
  { voters, troubles }: Report['ensemble'],
  name: string,
): DisplayedVoterState | null {
  if (troubles.some(({ kind, members }) => kind === 'absent' && members.includes(name)))
    return 'absent';
  return voters.find((voter) => voter.name === name)?.state ?? null;
}

interface ReportingMember {
  readonly name: string;
  /** The health report from that member's own sidecar, or `null` if none was received. */
  readonly report: Pick<MemberReport, 'role' | 'ready' | 'inQuorum' | 'verdict'> | null;
}

/**
 * Returns the status that the timeline shows for a member, based on that member's own report and on
 * this sidecar's evaluation of the ensemble.
 */
function getMemberStatus(
  { name, report }: ReportingMember,
  ensemble: Report['ensemble'],
): MemberStatus {
  const state = getVoterState(ensemble, name);
  if (state === 'syncing') return state;
  if (report === null) return state === 'absent' ? state : 'unreported';
  if (report.ready === true) return 'ready';
  if (report.verdict === 'unknown' || report.inQuorum === null) return 'unknown';
  if (report.role === 'absent') return 'absent';
  return report.inQuorum ? 'settling' : 'out';
}

/**
 * Adds each member's status at the wall-clock time `atMs` to the timeline, and drops history that
 * is older than the retention time.
 */
export function addStatusesToTimeline(
  timeline: Timeline,
  samples: ReadonlyMap<string, MemberStatusSample>,
  atMs: number,
): Timeline {
  const second = Math.floor(atMs / 1_000);
  return new Map(
    [...samples].slice(0, MAX_DISPLAYED_MEMBERS).map(([name, sample]) => {
      // Drop expired periods, and periods that start in the future because the system clock was set
      // back.
      const periods = (timeline.get(name) ?? []).filter(
        ({ startSeconds, endSeconds }) =>
          startSeconds <= second && endSeconds > second - TIMELINE_RETENTION_SECONDS,
      );
      return [name, appendSample(periods, sample, second)];
    }),
  );
}

function appendSample(
  periods: readonly StatusPeriod[],
  sample: MemberStatusSample,
  second: number,
): readonly StatusPeriod[] {
  const next = { ...sample, startSeconds: second, endSeconds: second + 1 };
  const last = periods.at(-1);
  if (last === undefined) return [next];
  const older = periods.slice(0, -1);
  const extended = extendStatusPeriod(last, second);
  if (
    extended.endSeconds === second &&
    last.status === sample.status &&
    last.isLeader === sample.isLeader
  ) {
    return [...older, { ...last, endSeconds: next.endSeconds }];
  }
  if (last.startSeconds < second) return [...older, extended, next];
  // If the status changes several times within one second, only the worst and the latest status are
  // kept, which limits memory use.
  const [previous] = older.slice(-1);
  const isShared = previous?.startSeconds === second;
  const worst = { ...next, ...(isShared ? mergeToWorstStatus(previous, last) : last) };
  return [...(isShared ? older.slice(0, -1) : older), worst, next];
}

/**
 * Extends a status period up to `endSeconds`, but by at most `MAX_REPORT_AGE_SECONDS`, so that a
 * long time without reports appears as a gap in the timeline.
 */
export function extendStatusPeriod(period: StatusPeriod, endSeconds: number): StatusPeriod {
  return {
    ...period,
    endSeconds: Math.min(endSeconds, period.endSeconds + MAX_REPORT_AGE_SECONDS),
  };
}

/** Keeps the worse status of two samples, so that a short outage stays visible. */
export function mergeToWorstStatus(
  a: MemberStatusSample,
  b: MemberStatusSample,
): MemberStatusSample {
  const { status } = MEMBER_STATUSES.indexOf(a.status) > MEMBER_STATUSES.indexOf(b.status) ? a : b;
  return { status, isLeader: a.isLeader || b.isLeader };
}
