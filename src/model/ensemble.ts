import type * as z from 'zod';
import type { ensembleDocumentSchema } from './ensemble-schema.ts';
import { formatDuration } from './format.ts';
import type { Report } from './report.ts';
import type { Immutable } from './vocabulary.ts';

/** What `scan --ensemble --json` prints and `/api/v1/ensemble` serves; the schema describes each field. */
export type EnsembleDocument = Immutable<z.infer<typeof ensembleDocumentSchema>>;

/** What the members say together: all that the verdict of the ensemble rests on. */
export type EnsembleView = Omit<
  EnsembleDocument,
  'schemaVersion' | 'verdict' | 'summary' | 'size' | 'inQuorum' | 'spare' | 'troubles'
>;
export type EnsembleMember = EnsembleView['members'][number];
/** How this member's question to a member's probe ended. */
export type ProbeRequestResult = EnsembleMember['probe'];
/** The links of one role between two members, each pair once, its ends in the order of the members. */
export type EnsembleLink = EnsembleView['links'][number];
/**
 * What one end says of it: `up`; `troubled`, which is stalled, being opened or being closed; `none`; `unknown` where
 * there is no report, or a mesh hides whose links they are.
 */
export type ObservedLinkState = EnsembleLink['sight'][number];
/**
 * Whether the two need it for all to be well, by the shape of the role's links and the members' roles; `unknown` where
 * it depends on who leads, which nobody knows.
 */
export type LinkNeed = EnsembleLink['need'];
/** What one member says of its reach of another one. */
export type MemberReach = EnsembleView['reaches'][number];
export type MemberListMismatch = EnsembleView['mismatches'][number];

/** What the sights of a link come to, the worst first; `missing` is needed and not there. */
const LINK_STATUSES = [
  'missing',
  'one-sided',
  'troubled',
  'linked',
  'not-needed',
  'unknown',
] as const;
export type LinkStatus = (typeof LINK_STATUSES)[number];

/** The sign of one role in the cell of two members, as `from` sees the other. */
export function getLinkStatus(
  view: EnsembleView,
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

/** The sign of a link as its two ends together have it: the worse of both. */
export function getCombinedLinkStatus(link: EnsembleLink): LinkStatus {
  const [a, b] = link.sight;
  const statuses = [deriveLinkStatus(link, a, b), deriveLinkStatus(link, b, a)];
  return LINK_STATUSES.find((status) => statuses.includes(status)) ?? 'unknown';
}

/** A needed link that one end knows to be missing or troubled is so for the other too, if that end cannot see. */
function deriveLinkStatus(
  { oneSided, need }: EnsembleLink,
  own: ObservedLinkState,
  other: ObservedLinkState,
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

/** The state of the whole ensemble, as a report holds it; times are ISO 8601. */
export type EnsembleReport = Report['ensemble'];
export type EnsembleProblem = EnsembleReport['troubles'][number];

/** Troubles that one line names; the others are counted. */
const MAX_LISTED_PROBLEMS = 4;

/**
 * The state of the ensemble in one line, at the wall-clock time `nowMs`: "2 of 3 voters in quorum; one more
 * failure loses it; zk-2 absent for 4 min". The durations are those of now, and not of the report.
 */
export function formatEnsembleLine({ summary, troubles }: EnsembleReport, nowMs: number): string {
  const texts = troubles
    .slice(0, MAX_LISTED_PROBLEMS)
    .map((trouble) => formatProblem(trouble, nowMs));
  const left = troubles.length - texts.length;
  return [summary, ...texts, ...(left > 0 ? [`${left} more`] : [])].join('; ');
}

/** One trouble with how long it has been seen; what is not seen, and a duration under a second, has none. */
function formatProblem({ kind, text, since }: EnsembleProblem, nowMs: number): string {
  const durationMs = nowMs - Date.parse(since);
  return durationMs < 1_000 || kind === 'unseen'
    ? text
    : `${text} for ${formatDuration(durationMs)}`;
}

/** The ensemble by the own report's verdict of it, and the view that it was made from. */
export function buildEnsembleDocument({ ensemble }: Report, view: EnsembleView): EnsembleDocument {
  return { schemaVersion: 1, ...ensemble, ...view };
}
