import { groupFindingsByCause } from '../../model/findings.ts';
import { createNameShortener, type NameShortener } from '../../model/format.ts';
import type { Profile } from '../../model/profile.ts';
import { describeReadiness } from '../../model/readiness.ts';
import type { CheckStatus, MemberRole, Report } from '../../model/report.ts';
import type { Tone } from './markup.ts';
import type { PageState } from './view.ts';

/** A size for people, in binary units. */
export function formatBytes(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  const kib = bytes / 1024;
  return kib < 1024 ? `${kib.toFixed(kib < 10 ? 1 : 0)} KiB` : `${(kib / 1024).toFixed(1)} MiB`;
}

/** A count with its noun: `1 link`, `2 links`. */
export function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** The time of day in UTC, as an operator finds it in logs. */
export function formatClockTime(iso: string): string {
  const time = /T(\d\d:\d\d:\d\d)/.exec(iso)?.[1];
  return time ? `${time} UTC` : iso;
}

const IN_QUORUM: Readonly<Partial<Record<MemberRole, string>>> = {
  leader: 'Leading the quorum',
  learner: 'Following in the quorum',
  standalone: 'Serving alone',
};

const OUT_OF_QUORUM: Readonly<Partial<Record<MemberRole, string>>> = {
  leader: 'Leading without a majority',
  learner: 'Following, but the link with the leader does not work',
  looking: 'Not in the quorum: looking for a leader',
  standalone: 'Running alone, outside its quorum',
  absent: 'Not running: it listens on none of its ports',
};

/** Whether the last scan showed the sockets; what they do not answer may still be unknown. */
export function canReadSockets({ checks }: Report): boolean {
  return checks.some(({ name, status }) => name === 'scan' && ['pass', 'warn'].includes(status));
}

/** What passes by itself: nothing was looked at yet, the members elect, or their quorum has yet to hold. */
export type TransientPhase = 'starting' | 'electing' | 'settling';

export function getPhase({
  scan,
  role,
  findings,
  verdict,
  readiness,
}: Report): TransientPhase | null {
  if (scan.at === null && scan.error === null) return 'starting';
  const isElecting = findings.some(
    ({ code, severity }) => code === 'no-quorum' && severity === 'info',
  );
  if (role === 'looking' && isElecting) return 'electing';
  const isOnItsWay = readiness.state === 'settling' || readiness.state === 'awaiting-server';
  return verdict === 'healthy' && isOnItsWay ? 'settling' : null;
}

export function getTone(report: Report): Tone {
  return getPhase(report) === null ? report.verdict : 'settling';
}

/** The verdict as one line. */
export function formatHeadline(report: Report): string {
  const phase = getPhase(report);
  if (phase === 'starting') return 'Starting';
  if (phase === 'electing') return 'Electing a leader';
  if (report.verdict === 'unknown') {
    return canReadSockets(report)
      ? 'Unknown: the sockets do not show whether there is a quorum'
      : 'Unknown: the probe cannot see the sockets';
  }
  if (report.bootstrap) return 'Ready without a quorum, by the bootstrap rule';
  if (report.verdict === 'broken' || report.inQuorum === false) {
    return OUT_OF_QUORUM[report.role] ?? 'Not in the quorum';
  }
  return IN_QUORUM[report.role] ?? 'In the quorum';
}

/** Why the verdict is what it is: the worst finding, the first failing check, or what holds. */
export function explainVerdict(report: Report, profile: Profile, nowMs: number): string {
  return formatSentence(findReason(report, profile, nowMs));
}

function findReason(report: Report, profile: Profile, nowMs: number): string {
  if (report.verdict === 'unknown' && report.scan.error) return report.scan.error;
  const worst = groupFindingsByCause(report.findings).first;
  if (worst) return worst.summary;
  if (getPhase(report) === 'electing') return report.readiness.reason;
  const bad = findCheck(report, 'fail') ?? findCheck(report, 'warn');
  const open = report.verdict === 'unknown' ? findCheck(report, 'unknown') : undefined;
  const first = bad ?? open;
  if (first) return first.reason;
  if (!report.ready) return describeReadiness(report.readiness, nowMs);
  const link = report.checks.find(({ name }) => name === 'quorum-link');
  return link?.reason ?? `Ready: ${profile.ready}`;
}

function findCheck({ checks }: Report, wanted: CheckStatus) {
  return checks.find(({ status }) => status === wanted);
}

/** Names and paths keep their first letter as it is. */
function formatSentence(text: string): string {
  const begun = /^[a-z]+,? /.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return /[.!?]$/.test(begun) ? begun : `${begun}.`;
}

/** What a member is called on the page: its pod, where that tells it from the others. */
export function createNameFormatter({ report, ensemble }: PageState): NameShortener {
  return createNameShortener([...report.peers, report.member, ...ensemble.members]);
}
