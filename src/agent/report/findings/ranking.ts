/** Puts the findings into the one order that the health endpoints, the log, the status page and the page share. */
import type { Finding, Report } from '../../../common/model/report.ts';
import { FINDING_SENTENCES } from '../../../common/problems/finding-sentences.ts';
import { FINDING_CODES, hasFindingTrait } from '../../../common/problems/findings.ts';
import {
  type MemberCause,
  OUTAGE_SENTENCES,
  rankSentence,
} from '../../../common/problems/outage-causes.ts';
import { assignSeverity, type FindingWithoutSeverity } from './finding.ts';

export type OutageCause = NonNullable<Report['quorum']['causes']>[number];

export interface RankedFinding {
  readonly finding: Finding;
  /** The finding's sentence for the page, or null if it explains no outage. */
  readonly cause: OutageCause | null;
}

export interface RankingContext {
  /** True if the member lacks the connections for a quorum. */
  readonly lacksConnections: boolean;
  /** One scan cannot tell a lasting cause from a momentary state, so no warning then precedes a critical finding. */
  readonly isSingleScan: boolean;
  /** Returns false if the member would have no quorum with these peers either. */
  needsPeers(peers: readonly string[]): boolean;
  /** Returns the names of the members with these names or addresses. */
  namePeers(peers: readonly string[]): string[];
}

const POSITIONS = new Map(FINDING_CODES.map(({ code }, at) => [code, at]));

/**
 * The critical findings and the warnings that explain them come first, in the order of their sentences. The other
 * warnings and the notes follow in the order of the catalogue. Only writes that a repair would discard precede a cause.
 */
export function rankFindings(
  drafts: readonly FindingWithoutSeverity[],
  context: RankingContext,
): RankedFinding[] {
  const entries = drafts.map((draft) => {
    const usual = draft.sentence === null ? undefined : FINDING_SENTENCES[draft.code]?.sentence;
    return { draft, finding: assignSeverity(draft), sentence: draft.sentence?.id ?? usual };
  });
  const explaining = new Set(
    entries.flatMap(({ draft, finding, sentence }) =>
      finding.severity === 'critical' || explainsOutage(draft, context) ? (sentence ?? []) : [],
    ),
  );
  const keyed = entries.map(({ draft, finding, sentence }) => {
    const isCritical = finding.severity === 'critical';
    const isPartOfOutage = sentence !== undefined && explaining.has(sentence);
    const key = [
      Number(finding.severity === 'info'),
      Number(!hasFindingTrait(draft.code, 'discards-writes')),
      Number(context.isSingleScan && !isCritical),
      isPartOfOutage ? -rankSentence(sentence) : 0,
      isPartOfOutage ? rankDirectness(draft, sentence) : 0,
      POSITIONS.get(draft.code) ?? 0,
    ];
    const cause = sentence === undefined ? null : nameCause(sentence, draft, context);
    return { finding, cause, key };
  });
  return keyed
    .toSorted((a, b) => a.key.map((one, at) => one - (b.key[at] ?? 0)).find(Boolean) ?? 0)
    .map(({ finding, cause }) => ({ finding, cause }));
}

function explainsOutage(
  { code, sentence, unansweredPeers = [] }: FindingWithoutSeverity,
  context: RankingContext,
): boolean {
  if (unansweredPeers.length > 0 && !context.needsPeers(unansweredPeers)) return false;
  const explains = FINDING_SENTENCES[code]?.explains;
  if (explains === 'lost-connections') return context.lacksConnections;
  // A symptom whose detector has found its cause, also while an election reduces its severity.
  return explains === 'any-outage' || (sentence !== undefined && unansweredPeers.length === 0);
}

/** Of the findings with one sentence, the one that exists to report it has the best evidence, and a symptom the least. */
function rankDirectness({ code }: FindingWithoutSeverity, sentence: MemberCause): number {
  const usual = FINDING_SENTENCES[code];
  if (sentence === usual?.sentence) return 0;
  return usual?.explains === undefined ? 2 : 1;
}

function nameCause(
  code: MemberCause,
  { sentence, unansweredPeers }: FindingWithoutSeverity,
  context: RankingContext,
): OutageCause | null {
  const { withoutPeers } = OUTAGE_SENTENCES[code];
  const peers = context.namePeers(
    sentence?.peers ?? (withoutPeers === undefined ? [] : (unansweredPeers ?? [])),
  );
  if (peers.length > 0) return { code, peers };
  // Without the names of the peers, the page would complete the sentence with this member's name.
  const isAboutPeers = withoutPeers === undefined && (sentence?.peers?.length ?? 0) > 0;
  return withoutPeers === null || isAboutPeers ? null : { code: withoutPeers ?? code };
}
