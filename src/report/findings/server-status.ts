import type { ServerMode } from '../../model/evidence.ts';
import type { MemberRole } from '../../model/vocabulary.ts';
import { type Condition, hasLasted } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { doesLeaderServeClients } from '../../quorum/members.ts';
import { toInQuorumFlag } from '../../quorum/membership.ts';
import { isOutByFaultOnly } from '../../quorum/quorum-status.ts';
import { formatEvidence } from '../format.ts';
import type { Detector, FindingDraft } from './finding.ts';

/** Detects problems that the local server reports about itself. */
export const SERVER_STATUS_DETECTORS: readonly Detector[] = [detectSrvrDisagreement];

export function listServerStatusConditions(evaluation: Evaluation): Condition[] {
  return findContradiction(evaluation) === null ? [] : ['finding srvr-disagrees role'];
}

/** The server's status and its sockets can disagree for this long during an election or a sync. */
const DISAGREEMENT_MS = 15_000;

function detectSrvrDisagreement(evaluation: Evaluation): FindingDraft | null {
  const claim = findContradiction(evaluation);
  if (
    claim === null ||
    !hasLasted(evaluation.history, 'finding srvr-disagrees role', DISAGREEMENT_MS)
  )
    return null;
  const { role, inQuorumByLinks: inQuorum } = evaluation.quorumStatus;
  return {
    code: 'srvr-disagrees',
    certainty: 'confirmed',
    summary: `The sockets show a ${role} that is ${inQuorum.kind === 'in' ? '' : 'not '}in a quorum, but the server ${claim}.`,
    evidence: [`srvr: the server ${claim}`, ...formatEvidence(evaluation.sockets.links)],
    cause:
      'The server is still syncing with its leader, is hung, or serves on ports that the probe does not watch.',
    remedy:
      "Check the server's log, latency and outstanding requests: a long sync shows there. If its ports differ, set --ports.",
  };
}

/** Returns a clause that describes how the `srvr` response contradicts the sockets, or `null`. */
function findContradiction({ observation, quorumStatus, settings }: Evaluation): string | null {
  const answer = observation.asked.srvr?.answer;
  const { role } = quorumStatus;
  const inQuorum = isOutByFaultOnly(quorumStatus) || toInQuorumFlag(quorumStatus.inQuorum);
  if (answer === undefined || inQuorum === null) return null;
  if (answer.kind === 'serving') {
    return matchesRole(answer.mode, role, inQuorum) ? null : `reports itself as ${answer.mode}`;
  }
  if (!inQuorum) return null;
  if (answer.kind === 'failed') {
    return answer.reason === 'timeout' ? 'accepts connections without answering' : null;
  }
  const mayRefuse = role === 'leader' && !doesLeaderServeClients(settings);
  return answer.kind === 'not-serving' && !mayRefuse ? 'says that it serves no requests' : null;
}

function matchesRole(mode: ServerMode, role: MemberRole, inQuorum: boolean): boolean {
  // With `readonlymode.enabled`, a server without a quorum keeps serving reads.
  if (mode === 'read-only') return !inQuorum;
  return mode === 'follower' || mode === 'observer' ? role === 'learner' : mode === role;
}
