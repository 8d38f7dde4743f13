/** Detects faults of the data servers that replicate outside the quorum, which the votes do not show. */

import { createNameShortener } from '../../../common/model/member-names.ts';
import { holdsShards } from '../../../common/model/profile.ts';
import { isReadable } from '../../../common/model/server-status.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { OUTAGE_REMEDIES } from '../../../common/problems/outage-reasons.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { listLostPrimaries } from '../../quorum/local/watched-primaries.ts';
import { isOnlyWriter } from '../../quorum/local/writer.ts';
import type { FindingWithoutSeverity, ProblemDetector } from './finding.ts';

export const PRIMARY_DETECTORS: readonly ProblemDetector[] = [
  detectLostPrimary,
  detectShardWithoutPrimary,
];

function detectLostPrimary(evaluation: Evaluation): FindingWithoutSeverity | null {
  const lost = listLostPrimaries(evaluation);
  const [first] = lost;
  if (first === undefined) return null;
  const { group, address, state, betterPeers } = first;
  const { rejoinPrimary = '' } = evaluation.settings.profile.advice;
  const remedy = formatFindingRemedy('primary-lost', { REJOIN_PRIMARY: rejoinPrimary });
  const found = {
    code: 'primary-lost',
    certainty: 'confirmed',
    evidence: lost.map((one) => `server status: ${one.group} at ${one.address} is ${one.state}`),
  } as const;
  if (betterPeers.length === 0)
    return {
      ...found,
      summary: `This voter names ${address} as the primary of ${group}, which is down, and no failover has replaced it.`,
      cause:
        'The voters watch different servers and cannot agree that the primary is down, no replica qualifies, or only this voter cannot reach the primary.',
      remedy: `${remedy} If they all name this one, the failover has failed. ${OUTAGE_REMEDIES['no-primary']}`,
    };
  const peers = formatNameList(betterPeers.map(createNameShortener(evaluation.members)));
  return {
    ...found,
    hasReducedSeverity: evaluation.quorumStatus.fault === null,
    summary: `This voter sends clients to ${address} as the primary of ${group}, ${state === 'lost' ? 'which it cannot reach' : 'which most voters do not name'}. These voters name a working primary: ${peers}.`,
    cause:
      'The pod started with the address of a former primary, or it cannot reach the current one or log in to it. It would not help to fail the real primary over.',
    remedy: `${remedy} If they name the same one, check this pod's network path and password for it.`,
  };
}

/**
 * Detects a primary that keeps its shard although it serves no clients, for example because a script
 * blocks it. Its peers still hear from it, so no failover follows. The servers themselves report a
 * primary that has stopped or hangs.
 */
function detectShardWithoutPrimary(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { settings, observation, quorumStatus, voterSource, model, view } = evaluation;
  const status = getFreshServerStatus(observation)?.status;
  if (!holdsShards(settings.profile.quorum) || !isReadable(status)) return null;
  const isLocal = quorumStatus.fault === 'not-serving' && isOnlyWriter(evaluation, quorumStatus);
  // Only the list of a serving member shows the failovers, after which the failed primary no longer votes.
  const knowsVoters = quorumStatus.fault === null && voterSource === 'server';
  const names = model.members
    .filter(({ name, isVoter }) =>
      name === settings.podName
        ? isLocal
        : knowsVoters && isVoter && view.reports.get(name)?.fault === 'not-serving',
    )
    .map(({ name }) => name);
  if (names.length === 0 || quorumStatus.inQuorumByLinks.kind === 'out') return null;
  return {
    code: 'shard-without-primary',
    certainty: 'confirmed',
    summary: `These primaries serve no clients, and no replica has taken over their shards: ${formatNameList(names.map(createNameShortener(model.members)))}.`,
    evidence: names.map((name) => `${name}: its server reports that it is not serving`),
    cause:
      'A script blocks the primary, it is loading its data, or it rejects all queries because another shard is down.',
    remedy: formatFindingRemedy('shard-without-primary'),
  };
}
