import type { TroubleshootingAdvice } from '../../../common/model/profile.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { NetworkIsolationStatus } from '../../quorum/local/isolation.ts';
import type { FindingWithoutSeverity } from './finding.ts';

/**
 * Detects a network partition from timeouts of requests to the other members' sidecars, before the
 * server's own TCP connections show it.
 */
export function detectIsolatedMember(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { observation, settings, quorumStatus } = evaluation;
  return buildIsolationFinding(quorumStatus.isolation, observation.nowMs, settings.profile.advice);
}

export function buildIsolationFinding(
  isolation: NetworkIsolationStatus,
  nowMs: number,
  { givesUp }: TroubleshootingAdvice,
): FindingWithoutSeverity | null {
  if (isolation.kind !== 'isolated') return null;
  return {
    code: 'isolated',
    certainty: 'suspected',
    summary: `A network partition isolates this member: no packets arrive from ${formatNameList(isolation.silent)}.`,
    unansweredPeers: isolation.silent,
    evidence: truncateList(
      isolation.silent.map(
        (name) =>
          `${name}: its quorum-probe sidecar responded within the last 30 s, and now every request times out`,
      ),
    ),
    cause: `The network between this pod and a majority of its peers has dropped packets for ${((nowMs - isolation.sinceMs) / 1000).toFixed(1)} s. A reachable peer would have refused the connection or returned an error.`,
    remedy: `${formatFindingRemedy('isolated')}${givesUp === null ? '' : ` The server itself detects the partition only ${givesUp}.`}`,
  };
}
