/** Detects servers that should be one ensemble, but accept writes independently of each other. */

import { formatFindingRemedy } from '../../model/finding-remedies.ts';
import { formatNameList } from '../../model/lists.ts';
import {
  hasConditionLasted,
  isOneShotScan,
  type TrackedConditionKey,
} from '../../quorum/conditions.ts';
import { actsAsLeader } from '../../quorum/ensemble/leaders.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { findRivalWriters } from '../../quorum/local/rival-writers.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import type { FindingWithoutSeverity } from './finding.ts';

/** After a failover, the old primary can return in its old role, and the voters demote it within 20 s. */
const OVERLAP_MS = 30_000;
const OVERLAP: TrackedConditionKey = 'finding multiple-writers overlap';

/** Lists the writers if there are several. `duplicate-leader` reports those that the sockets show as leaders. */
function listRivalWriters({ view }: Evaluation): string[] {
  const writers = findRivalWriters([...view.reports], ([, report]) => report);
  return writers.every(([, report]) => actsAsLeader(report)) ? [] : writers.map(([name]) => name);
}

export function listMultipleWriterSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  return listRivalWriters(evaluation).length > 0 ? [OVERLAP] : [];
}

export function detectMultipleWriters(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history, observation, size } = evaluation;
  const common = {
    code: 'multiple-writers',
    cause:
      'The configuration of a server lists no other member or names its own pod as the primary, or a former primary has not learned of a failover.',
    remedy: formatFindingRemedy('multiple-writers'),
  } as const;
  // `diagnose` compares all pods itself, and reports a split brain as its own cause.
  if (isOneShotScan(history)) return null;
  const writers = listRivalWriters(evaluation);
  if (writers.length > 0 && hasConditionLasted(history, OVERLAP, OVERLAP_MS))
    return {
      ...common,
      certainty: 'confirmed',
      summary: `Split brain: these members accept writes independently, so their data diverges: ${formatNameList(writers)}.`,
      evidence: writers.map((name) => `${name}: accepts writes as the primary`),
    };
  if (getFreshServerStatus(observation)?.status.role !== 'standalone' || (size ?? 1) === 1)
    return null;
  return {
    ...common,
    certainty: 'suspected',
    summary: `This server accepts writes alone although it should be one of ${size} voters, so its data can diverge from theirs.`,
    evidence: ['server status: standalone'],
    remedy: `If this server is meant to run alone, set --ensemble-size 1. Otherwise: ${common.remedy}`,
  };
}

/** The usual repairs make a member rejoin the others, which would discard its writes during a split brain. */
export function deferRemediesDuringSplitBrain(
  drafts: readonly FindingWithoutSeverity[],
): readonly FindingWithoutSeverity[] {
  if (!drafts.some(({ code }) => code === 'multiple-writers')) return drafts;
  return drafts.map((draft) =>
    draft.code === 'multiple-writers'
      ? draft
      : { ...draft, remedy: 'Follow the remedy of multiple-writers first.' },
  );
}
