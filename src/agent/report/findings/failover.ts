/** Detects what would keep the voters from replacing a primary, while that primary still works. */
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { countObservers } from '../../quorum/members/resolve-members.ts';
import { formatSentence } from '../format.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';

export const FAILOVER_DETECTORS: readonly ProblemDetector[] = [
  detectMissingCandidate,
  detectFormerVoters,
];

function detectMissingCandidate({
  observation,
  settings,
  history,
}: Evaluation): FindingWithoutSeverity | null {
  const { obstacles = [], dataRisks = [] } =
    getFreshServerStatus(observation)?.status.failover ?? {};
  const risks = [...dataRisks, ...obstacles];
  const [first] = risks;
  if (first === undefined) return null;
  const { announceReplica = '', excludeReplica = '' } = settings.profile.advice;
  const common = {
    code: 'no-failover-candidate',
    certainty: isOneShotScan(history) ? 'suspected' : 'confirmed',
    evidence: risks.map((risk) => `server status: ${risk}`),
  } as const;
  if (dataRisks.length > 0)
    return {
      ...common,
      summary: `${formatSentence(first)} The other servers would then copy its empty or old data, which erases theirs.`,
      cause:
        'The replica is still copying the data, or it cannot replicate, for example because its password is wrong. The voters skip a replica whose link has been down for long, but not one that never had a link.',
      remedy:
        `Do not restart the primary, and back up its data. Keep that replica from being promoted until it has synced, and read its log. ${excludeReplica}`.trimEnd(),
    };
  return {
    ...common,
    summary: `${formatSentence(first)} Writes would stop if the primary failed.`,
    cause:
      'The replicas are down, are not in sync or may not be promoted, or the voters know them by addresses at which they cannot be reached.',
    remedy: `${formatFindingRemedy('no-failover-candidate')} ${announceReplica}`.trimEnd(),
  };
}

/** The finding is only suspected, because the additional voters may run outside the configured members. */
export function detectFormerVoters({
  observation,
  settings,
  size,
}: Evaluation): FindingWithoutSeverity | null {
  const known = getFreshServerStatus(observation)?.status.failover?.knownVoters;
  if (known === undefined || size === null) return null;
  const members = size + countObservers(settings.ensemble);
  if (known <= members) return null;
  return {
    code: 'former-voters',
    certainty: 'suspected',
    summary: `This voter counts ${known} voters although the ensemble has ${members}, and it cannot reach all of them. A failover needs a majority of all ${known}.`,
    evidence: [`server status: ${known} known voters`, `configured members: ${members}`],
    cause:
      'The voter still counts the voters of pods that were replaced or removed, because it never forgets one by itself.',
    remedy:
      `${formatFindingRemedy('former-voters')} ${settings.profile.advice.staleAddress ?? ''}`.trimEnd(),
  };
}
