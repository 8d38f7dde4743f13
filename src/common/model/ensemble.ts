import type * as z from 'zod';
import { formatDuration } from '../util/pure/duration.ts';
import type { ensembleDocumentSchema } from './ensemble-schema.ts';
import type { MemberReport } from './evidence.ts';
import type { Report } from './report.ts';
import type { Immutable } from './vocabulary.ts';

/**
 * The cluster-wide status document that `scan --ensemble --json` prints and `/api/v1/ensemble`
 * serves. ensemble-schema.ts describes each field.
 */
export type EnsembleStatusDocument = Immutable<z.infer<typeof ensembleDocumentSchema>>;

/**
 * The cluster's members and the connections between them, merged from the reports of all sidecars.
 * The cluster's quorum state is computed from this data.
 */
export type EnsembleTopology = Omit<
  EnsembleStatusDocument,
  'schemaVersion' | 'verdict' | 'summary' | 'size' | 'inQuorum' | 'spare' | 'voters' | 'troubles'
>;

/** The topology together with the reports from which it was merged. */
export interface EnsembleView extends EnsembleTopology {
  /** The available reports, by the member names that the local sidecar uses. */
  readonly reports: ReadonlyMap<string, MemberReport>;
  /** Translates a name or address in any report to the name that the local sidecar uses. */
  readonly resolveName: (nameOrAddress: string) => string;
}

export type EnsembleMember = EnsembleTopology['members'][number];
/** The result of the latest request to a member's quorum-probe sidecar. */
export type SidecarRequestResult = EnsembleMember['probe'];
/**
 * The connection between two members on one kind of port, such as the election port. One entry
 * covers both directions.
 */
export type MemberPairConnection = EnsembleTopology['links'][number];
/**
 * The state of a connection between two members, as one of them reports it. `troubled` means
 * stalled, opening or closing. `unknown` means that the member's report is missing or that the
 * remote end cannot be identified.
 */
export type ReportedConnectionState = MemberPairConnection['sight'][number];
/**
 * Whether a healthy cluster requires a connection between two members. The value can be `unknown`
 * while the leader is unknown.
 */
export type ConnectionRequirement = MemberPairConnection['need'];
/** Whether one member reports that it can reach another. */
export type MemberReachability = EnsembleTopology['reaches'][number];
export type MemberListMismatch = EnsembleTopology['mismatches'][number];

/**
 * The statuses of a connection between two members, worst first. An absent connection is `missing`
 * only if a healthy cluster requires it.
 */
const LINK_STATUSES = [
  'missing',
  'one-sided',
  'troubled',
  'linked',
  'not-needed',
  'unknown',
] as const;
export type LinkStatus = (typeof LINK_STATUSES)[number];

/** Returns the status of the connection between the members `from` and `to`, as `from` sees it. */
export function getLinkStatus(
  view: EnsembleTopology,
  role: string,
  from: string,
  to: string,
): LinkStatus {
  const link = view.links.find(
    (one) => one.role === role && one.between.includes(from) && one.between.includes(to),
  );
  if (link === undefined) return 'unknown';
  const [own, other] = link.between[0] === from ? link.sight : [link.sight[1], link.sight[0]];
  return deriveLinkStatus(link, own, other);
}

/**
 * Returns the status of a connection. If the members at its two ends disagree, the worse status is
 * returned.
 */
export function getCombinedLinkStatus(link: MemberPairConnection): LinkStatus {
  const [a, b] = link.sight;
  const statuses = [deriveLinkStatus(link, a, b), deriveLinkStatus(link, b, a)];
  return LINK_STATUSES.find((status) => statuses.includes(status)) ?? 'unknown';
}

/**
 * Returns the status of a connection from one member's point of view. `own` is the state that this
 * member reports, and `other` is the state that its peer reports. The peer's state is used only as
 * a fallback, to detect that a required connection has failed.
 */
function deriveLinkStatus(
  { oneSided, need }: MemberPairConnection,
  own: ReportedConnectionState,
  other: ReportedConnectionState,
): LinkStatus {
  if (oneSided) return 'one-sided';
  switch (own) {
    case 'up':
      return 'linked';
    case 'troubled':
      return 'troubled';
    case 'none':
      return need === 'needed' ? 'missing' : need;
    case 'unknown':
      if (need !== 'needed') return 'unknown';
      return other === 'none' ? 'missing' : other === 'troubled' ? 'troubled' : 'unknown';
  }
}

/**
 * The `ensemble` field of a report, which summarizes the health of the whole cluster. Its times are
 * in ISO 8601.
 */
export type EnsembleReport = Report['ensemble'];
export type EnsembleProblem = EnsembleReport['troubles'][number];

const MAX_LISTED_PROBLEMS = 4;

/**
 * Formats the ensemble's state as one line, such as "2 of 3 voters in quorum; cannot tolerate another failure; zk-2
 * absent for 4 min". Durations extend to the wall-clock time `nowMs`.
 */
export function formatEnsembleHealthLine(
  { summary, troubles }: EnsembleReport,
  nowMs: number,
): string {
  const texts = troubles
    .slice(0, MAX_LISTED_PROBLEMS)
    .map((problem) => formatProblem(problem, nowMs));
  const left = troubles.length - texts.length;
  return [summary, ...texts, ...(left > 0 ? [`${left} more`] : [])].join('; ');
}

/**
 * Formats a problem with its duration, such as "zk-2 absent for 4 min". The duration is omitted if
 * it is under a second, or if the problem is only that a member's state is unknown.
 */
function formatProblem({ kind, text, since }: EnsembleProblem, nowMs: number): string {
  const durationMs = nowMs - Date.parse(since);
  return durationMs < 1_000 || kind === 'unseen'
    ? text
    : `${text} for ${formatDuration(durationMs)}`;
}

/**
 * Builds the `/api/v1/ensemble` response from the cluster's health summary and the list of its
 * members and connections.
 */
export function buildEnsembleStatusDocument(
  { ensemble }: Pick<Report, 'ensemble'>,
  { reports, resolveName, ...topology }: EnsembleView,
): EnsembleStatusDocument {
  return { schemaVersion: 1, ...ensemble, ...topology };
}
