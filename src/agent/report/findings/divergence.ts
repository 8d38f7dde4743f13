import type { TroubleshootingAdvice } from '../../../common/model/profile.ts';
import { FINDING_STEPS } from '../../../common/problems/finding-remedies.ts';
import { referToProcedure } from '../../../common/problems/remedy.ts';
import {
  addRequirement,
  createStep,
  fillInSteps,
  type Step,
  VOLUME_REPAIR_HINT,
} from '../../../common/problems/steps.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import {
  collectDigestResults,
  type Divergence,
  doAllDigestsMatch,
  findDivergence,
} from '../../quorum/ensemble/divergence.ts';
import { hasPeerReports } from '../../quorum/ensemble/member-facts.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { getRequiredDurationMs } from './durations.ts';
import type { FindingWithoutSeverity } from './finding.ts';
import { describeSteps } from './finding.ts';

export function detectDivergedData({
  dataOffsets,
  view,
  settings,
}: Evaluation): FindingWithoutSeverity | null {
  const digests = collectDigestResults(view);
  const divergence = findDivergence(dataOffsets, view.members.length, digests);
  if (divergence === null) return null;
  const finding = buildDivergenceFinding(divergence, 'confirmed', settings.profile.advice);
  return divergence.compared.length > 0
    ? finding
    : { ...finding, evidence: truncateList(digests.differing.map(describeDigestMismatch)) };
}

export function describeDigestMismatch(name: string): string {
  return `${name}: the digest of its data differs from the leader's after each transaction`;
}

export function isDataCompared({ dataOffsets, view }: Evaluation): boolean {
  return dataOffsets.length > 0 || (view.members.length > 1 && doAllDigestsMatch(view));
}

export function detectUncomparedData(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { observation, view, history } = evaluation;
  const status = getFreshServerStatus(observation)?.status;
  const isUncompared =
    status?.commits?.entries !== undefined &&
    hasPeerReports(view) &&
    !isDataCompared(evaluation) &&
    collectDigestResults(view).differing.length === 0;
  if (isOneShotScan(history) || !isUncompared) return null;
  return {
    code: 'data-not-compared',
    certainty: 'confirmed',
    summary: "quorum-probe cannot compare the members' data, so it would not notice a difference.",
    evidence: [
      `no comparison for at least ${formatDuration(getRequiredDurationMs('data-not-compared'))}`,
    ],
    cause:
      'The number of entries can be compared only between writes, and not all servers reveal the result of their own digest check.',
    remedy: 'Allow that check as the runbook section data-not-compared describes.',
  };
}

/** Builds the finding. It advises moving data only if the difference and the minority are confirmed. */
export function buildDivergenceFinding(
  { minority, compared }: Divergence,
  certainty: FindingWithoutSeverity['certainty'],
  advice: TroubleshootingAdvice,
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
  const general = fillInSteps(FINDING_STEPS['data-diverged']);
  const steps =
    certainty === 'confirmed' && minority.length > 0
      ? [
          ...addRequirement('quorum', listRepairSteps(minority, advice)),
          ...general.filter(({ requires }) => requires?.includes('no-quorum')),
        ]
      : [
          ...general,
          createStep('note', 'The runbook section data-diverged has the further steps.'),
        ];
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
    ...describeSteps('data-diverged', steps),
  };
}

function listRepairSteps(
  minority: readonly string[],
  { discardData, replacementGuide }: TroubleshootingAdvice,
): Step[] {
  const [first = '', ...others] = minority;
  const condition = 'If the majority has the data that you want to keep, then';
  const backup = createStep(
    'back-up',
    'Back up the data of all members, because each side can hold writes that the other lacks. Restart no member before that.',
  );
  if (discardData === undefined) {
    const text = `${condition} ${referToProcedure(replacementGuide)} for ${formatNameList(minority)}.`;
    return [backup, createStep('follow-guide', text)];
  }
  const repetition =
    others.length === 0 ? '' : ' Wait until it has rejoined, and run diagnose again.';
  return [
    backup,
    createStep('discard-data', `${condition} in ${first}, ${discardData}.`),
    VOLUME_REPAIR_HINT,
    createStep('restart', `Delete the pod ${first}, and restart no other member.${repetition}`),
  ];
}
