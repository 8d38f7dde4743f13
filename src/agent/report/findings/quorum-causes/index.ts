/** Chooses the explanation of a missing quorum. */

import type { Evaluation } from '../../../quorum/evaluation.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from '../finding.ts';
import { explainLoneServer } from '../lone-server.ts';
import { explainDnsOutage, explainHiddenNames, explainOnlyPod } from '../member-dns.ts';
import {
  explainClosedConnections,
  explainElection,
  explainHandshakes,
  explainJoinFailure,
} from './joining.ts';
import {
  explainFormerVoters,
  explainHungServer,
  explainMissingNames,
  explainMissingPeers,
  explainStoppedPeers,
  explainTooFewPods,
} from './members.ts';
import { addMeshHint, explainMesh, explainProxyAsPeer } from './mesh.ts';
import {
  explainDiscoveryTimeouts,
  explainIsolation,
  explainLossesInTurn,
  explainMissingRoutes,
  explainOldAddresses,
  explainOneWayLinks,
  explainRefusedSidecarRequests,
  explainTimeouts,
  listUnansweredDiscoveryAttempts,
} from './network.ts';

/**
 * The functions that each test one possible cause of a missing quorum. The first match is reported,
 * so the causes with the strongest evidence come first.
 */
const EXPLAINERS: readonly ((evaluation: Evaluation) => CauseAndRemedy | null)[] = [
  explainTooFewPods,
  explainLossesInTurn,
  explainMissingRoutes,
  explainIsolation,
  // A server that waits for its peers can look hung, and a restart does not help even a hung one without DNS.
  explainDnsOutage,
  explainMissingNames,
  explainHungServer,
  explainProxyAsPeer,
  explainFormerVoters,
  explainOldAddresses,
  explainTimeouts,
  // Unanswered attempts to reach its seeds explain why a server knows no other member.
  (evaluation) =>
    listUnansweredDiscoveryAttempts(evaluation).length > 0 ? null : explainLoneServer(evaluation),
  (evaluation) => addMeshHint(explainHandshakes(evaluation), evaluation),
  explainJoinFailure,
  (evaluation) => addMeshHint(explainElection(evaluation), evaluation),
  explainDiscoveryTimeouts,
  explainOneWayLinks,
  explainStoppedPeers,
  explainOnlyPod,
  explainRefusedSidecarRequests,
  explainMesh,
  explainClosedConnections,
];

/** Explains why this member is connected to too few peers, or to no leader. */
export function explainMissingQuorum(evaluation: Evaluation): CauseAndRemedy {
  for (const explain of EXPLAINERS) {
    const explanation = explain(evaluation);
    if (explanation !== null) return explanation;
  }
  return explainMissingPeers(evaluation);
}

/** Corrects a finding that blames the network for packets to addresses that are no longer those of members. */
export function attributeSilenceToConfiguration(
  draft: FindingWithoutSeverity,
  evaluation: Evaluation,
): FindingWithoutSeverity {
  const { unansweredPeers = [] } = draft;
  if (unansweredPeers.length === 0 || evaluation.quorumStatus.inQuorumByLinks.kind !== 'out')
    return draft;
  return {
    ...draft,
    ...(explainHiddenNames(evaluation, unansweredPeers) ?? explainFormerVoters(evaluation)),
  };
}
