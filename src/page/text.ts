import { canReadSockets } from '../agent/http/health.ts';
import type { LinkStatus } from '../common/model/ensemble.ts';
import type { Profile } from '../common/model/profile.ts';
import { describeReadiness } from '../common/model/readiness.ts';
import type { CheckStatus, Finding, MemberRole, Report } from '../common/model/report.ts';
import type { ServerFault } from '../common/model/vocabulary.ts';
import { groupFindingsByCause } from '../common/problems/finding-groups.ts';
import { hasFindingTrait } from '../common/problems/findings.ts';
import type { DisplayStatus } from './icons.ts';

export const CONNECTION_STATUS_LABELS: Readonly<Record<LinkStatus, string>> = {
  linked: 'connected',
  'one-sided': 'seen by one end',
  troubled: 'stalled, opening or closing',
  missing: 'missing',
  'not-needed': 'not needed',
  unknown: 'unknown',
};

/** Returns the label of a connection's or a peer's state, in the words that the matrix uses. */
export function formatConnectionState(state: string): string {
  return state === 'troubled' || state === 'one-sided' ? CONNECTION_STATUS_LABELS[state] : state;
}

/**
 * The statuses that indicate a problem with a connection between two members, most severe first.
 */
export const FAULTY_CONNECTION_STATUSES: readonly LinkStatus[] = [
  'missing',
  'one-sided',
  'troubled',
];

export function formatRtt(ms: number): string {
  return `${ms.toFixed(ms < 10 ? 2 : 0)} ms`;
}

/** Formats a size in binary units. */
export function formatBytes(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  const kib = bytes / 1024;
  return kib < 1024 ? `${kib.toFixed(kib < 10 ? 1 : 0)} KiB` : `${(kib / 1024).toFixed(1)} MiB`;
}

/** Formats a count with its noun, such as `1 row` or `2 rows`. */
export function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats the time of day in UTC, to match the timestamps in logs. */
export function formatClockTime(iso: string): string {
  const time = /T(\d\d:\d\d:\d\d)/.exec(iso)?.[1];
  return time ? `${time} UTC` : iso;
}

const IN_QUORUM: Readonly<Partial<Record<MemberRole, string>>> = {
  leader: 'Leading the quorum',
  learner: 'Following in the quorum',
  standalone: 'Serving in standalone mode',
};

const OUT_OF_QUORUM: Readonly<Partial<Record<MemberRole, string>>> = {
  leader: 'Leading without a majority',
  learner: 'Following, but the connection to the leader does not work',
  looking: 'Not in the quorum: looking for a leader',
  standalone: 'Running in standalone mode instead of joining the quorum',
  absent: 'The server is not running',
};

const FAULT_HEADLINES: Readonly<Record<ServerFault, string>> = {
  'not-running': 'The server is not running',
  'port-closed': 'A required port is closed or unreachable',
  hung: 'The server is not responding',
  syncing: 'Syncing with the leader',
  'not-serving': 'The server is not serving requests',
  'commits-stalled': 'Writes are not being committed',
  'wrong-primary': 'Sending clients to the wrong primary',
};

/**
 * A temporary state that needs no intervention. `starting` lasts until the first socket scan.
 * `settling` means that the member is healthy but is not reported as ready yet.
 */
type WarmUpPhase = 'starting' | 'settling';

export function getWarmUpPhase({ scan, verdict, readiness }: Report): WarmUpPhase | null {
  if (scan.at === null && scan.error === null) return 'starting';

  const isAlmostReady = readiness.state === 'settling' || readiness.state === 'awaiting-server';
  return verdict === 'healthy' && isAlmostReady ? 'settling' : null;
}

export function getDisplayStatus(report: Report): DisplayStatus {
  return getWarmUpPhase(report) === null ? report.verdict : 'settling';
}

/** Returns the status page's headline, which summarizes the local member's health in one line. */
export function formatHealthHeadline(report: Report): string {
  if (getWarmUpPhase(report) === 'starting') return 'Starting';
  if (report.findings.some(({ code }) => code === 'members-file-missing'))
    return 'Waiting for the members file';
  if (report.findings.some(({ code }) => code === 'multiple-writers'))
    return 'Several servers may be accepting writes';
  if (report.findings.some(({ code }) => code === 'accepts-writes-alone'))
    return 'Accepting writes without the other members';
  if (report.verdict === 'unknown') {
    return canReadSockets(report)
      ? 'Unknown: the sockets do not show whether there is a quorum'
      : 'Unknown: quorum-probe cannot read the sockets';
  }
  if (report.bootstrap) return 'Ready without a quorum, so that the other pods can start';
  const { fault } = report.quorum;
  // A server never serves requests during a leader election, so the headline reports the election,
  // which is the cause, instead of "not serving".
  const isElecting = report.role === 'looking' && fault === 'not-serving';
  if (fault !== undefined && !isElecting) return FAULT_HEADLINES[fault];
  if (report.verdict === 'broken' || report.inQuorum === false) {
    return OUT_OF_QUORUM[report.role] ?? 'Not in the quorum';
  }
  return IN_QUORUM[report.role] ?? 'In the quorum';
}

/**
 * Returns the detected problem that best explains the member's health status. For an unhealthy
 * member this can be a problem with severity `info`, because some problems are downgraded during
 * startup and leader elections to avoid alerts.
 */
export function findMainProblem({ findings, verdict }: Report): Finding | null {
  const { first, notes } = groupFindingsByCause(findings);
  if (first !== null || verdict === 'healthy') return first;
  return notes.find(({ code }) => hasFindingTrait(code, 'normal-in-election')) ?? null;
}

/**
 * Returns one sentence that explains the member's health status. It describes the main detected
 * problem if there is one, otherwise the first failed check, and otherwise why the member is or is
 * not ready.
 */
export function explainMemberHealth(report: Report, profile: Profile, nowMs: number): string {
  return formatSentence(findReason(report, profile, nowMs));
}

function findReason(report: Report, profile: Profile, nowMs: number): string {
  const finding = findMainProblem(report);
  if (finding) return finding.summary;
  if (report.verdict === 'unknown' && report.scan.error) return report.scan.error;
  const bad = findCheck(report, 'fail') ?? findCheck(report, 'warn');
  const open = report.verdict === 'unknown' ? findCheck(report, 'unknown') : undefined;
  const first = bad ?? open;
  if (first) return first.reason;
  if (!report.ready) return describeReadiness(report.readiness, nowMs);
  const link = report.checks.find(({ name }) => name === 'quorum-link');
  return link?.reason ?? (report.profile === 'unknown' ? 'Ready' : `Ready: ${profile.ready}`);
}

function findCheck({ checks }: Report, wanted: CheckStatus) {
  return checks.find(({ status }) => status === wanted);
}

/** Adds a full stop and capitalizes the first word, unless that word is a host name or a path. */
function formatSentence(text: string): string {
  const capitalized = /^[a-z]+,? /.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return /[.!?]$/.test(capitalized) ? capitalized : `${capitalized}.`;
}

interface Badge {
  readonly label: string;
  readonly tone: DisplayStatus;
}

const READINESS_BADGES: Readonly<Record<Report['readiness']['state'], Badge>> = {
  ready: { label: 'ready', tone: 'healthy' },
  settling: { label: 'settling', tone: 'settling' },
  'awaiting-server': { label: 'waiting for the server', tone: 'settling' },
  unknown: { label: 'readiness unknown', tone: 'unknown' },
  out: { label: 'not ready', tone: 'broken' },
};

export function getReadinessBadge(report: Report): Badge {
  if (getWarmUpPhase(report) === 'starting') return { label: 'not ready yet', tone: 'settling' };
  return READINESS_BADGES[report.readiness.state];
}
