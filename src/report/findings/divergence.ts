import { formatNameList, truncateList } from '../../model/lists.ts';
import type { TroubleshootingAdvice } from '../../model/profile.ts';
import { type Divergence, findDivergence } from '../../quorum/ensemble/divergence.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { FindingWithoutSeverity } from './finding.ts';

export function detectDivergedData({
  dataOffsets,
  view,
  settings,
}: Evaluation): FindingWithoutSeverity | null {
  const divergence = findDivergence(dataOffsets, view.members.length);
  return divergence && buildDivergenceFinding(divergence, 'confirmed', settings.profile.advice);
}

/** Builds the finding. It advises moving data only if the difference and the minority are confirmed. */
export function buildDivergenceFinding(
  { minority, compared }: Divergence,
  certainty: FindingWithoutSeverity['certainty'],
  { discardData }: TroubleshootingAdvice,
): FindingWithoutSeverity {
  const names = formatNameList(minority);
  const reference = compared.find(({ name }) => !minority.includes(name));
  const evidence = compared
    .filter((one) => one !== reference)
    .map(({ name, offset }) => {
      const difference = offset - (reference?.offset ?? 0);
      const amount = difference === 0 ? 'the same' : `${difference > 0 ? '+' : ''}${difference}`;
      return `${name}: number of entries at the same transaction, compared with ${reference?.name}: ${amount}`;
    });
  const verb = certainty === 'confirmed' ? 'differs' : 'may differ';
  return {
    code: 'data-diverged',
    certainty,
    summary:
      minority.length > 0
        ? `The data of ${names} ${verb} from that of the majority.`
        : `The data ${verb} between the members.`,
    evidence: truncateList(evidence),
    cause:
      'A member that ran standalone, or that was restored from an old backup, can rejoin without a full copy of the data. The result of a read then depends on the member that answers it.',
    remedy:
      certainty === 'confirmed' && minority.length > 0
        ? `Back up the data of all members, because each side can hold writes that the other lacks. If the majority has the data that you want to keep, then in ${names}, one member at a time, ${discardData ?? 'move its data to a backup folder'}, and delete the pod. Restart no other member before that.`
        : 'Restart no member and move no data yet. Run diagnose again while few clients write, so that it can compare all members. The runbook section data-diverged has the further steps.',
  };
}
