/** Detects that the members of a system with an elected coordinator have lost that coordinator. */
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import type { TrackedConditionKey } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import {
  combineCoordinatorHeartbeats,
  evaluateCoordinatorHeartbeats,
  findCoordinatorPort,
} from '../../quorum/local/coordinator-heartbeats.ts';
import { getPeerReport } from '../../quorum/local/peer-report.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { formatPortNumbersForRole } from '../format.ts';
import { hasSymptomLasted } from './durations.ts';
import type { FindingWithoutSeverity } from './finding.ts';

const AWAITING: TrackedConditionKey = 'finding coordinator-missing status';

export function listAwaitedPeerSymptoms({ observation }: Evaluation): TrackedConditionKey[] {
  return getFreshServerStatus(observation)?.status.isAwaitingPeer ? [AWAITING] : [];
}

export function detectMissingCoordinator(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, history, settings } = evaluation;
  if (quorumStatus.role === 'absent' || quorumStatus.fault === 'hung') return null;
  const isAwaiting =
    listAwaitedPeerSymptoms(evaluation).length > 0 &&
    hasSymptomLasted(history, 'coordinator-missing', 'status');
  const evidence = [
    ...describeStoppedHeartbeats(evaluation),
    ...(isAwaiting
      ? ['the status request, for which the server asks its coordinator, times out']
      : []),
  ];
  if (evidence.length === 0) return null;
  return {
    code: 'coordinator-missing',
    certainty: 'suspected',
    summary: 'The cluster seems to have no working coordinator.',
    evidence,
    cause:
      'The coordinator has failed and no other member was elected, usually because the store that holds the election is unavailable. The members stay ready, because each can still do its own work.',
    remedy: formatFindingRemedy('coordinator-missing', {
      SETTING: settings.profile.advice.memberList,
    }),
  };
}

function describeStoppedHeartbeats(evaluation: Evaluation): string[] {
  const { members, observation, settings } = evaluation;
  const spec = findCoordinatorPort(settings.profile);
  const states = members.map(({ name, self }) =>
    self
      ? evaluateCoordinatorHeartbeats(evaluation)
      : getPeerReport(observation, name)?.coordinatorHeartbeats,
  );
  return spec !== undefined && combineCoordinatorHeartbeats(states) === 'stopped'
    ? [
        `no member sends heartbeats on port ${formatPortNumbersForRole(evaluation, spec.role)} any more`,
      ]
    : [];
}
