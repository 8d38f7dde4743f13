import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { type Evaluation, isReadyAndInQuorum } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { formatPeerConnectionEvidence } from '../format.ts';
import { hasSymptomLasted } from './durations.ts';
import {
  type CauseAndRemedy,
  type FindingWithoutSeverity,
  type ProblemDetector,
  SILENT_PEER_REMEDY,
} from './finding.ts';
import { hasElectionMajority } from './peer-facts.ts';

/** Detects members that are connected but do not replicate writes. */
export const REPLICATION_DETECTORS: readonly ProblemDetector[] = [
  detectStalledCommits,
  detectSyncingMembers,
];

/**
 * Remembers across scans that the local server's commits have stalled. This is needed because a
 * server with a stalled disk soon leaves the quorum and stops reporting its progress. The stall is
 * forgotten when the member recovers or restarts, or when a network fault explains it.
 */
export function haveCommitsStalled(evaluation: Evaluation): boolean {
  const { quorumStatus, history, sockets } = evaluation;
  const { fault, role, inQuorumByLinks } = quorumStatus;
  if (
    role === 'absent' ||
    isReadyAndInQuorum(evaluation) ||
    areAllPeersSilent(evaluation) ||
    sockets.links.some(({ stall }) => stall === 'retransmission')
  )
    return false;
  const isStalled = fault === 'commits-stalled' && inQuorumByLinks.kind === 'in';
  return isStalled || history.flags.has('commits-stalled');
}

/** A stalled disk does not stop the heartbeats. */
function areAllPeersSilent({ heartbeats, silences }: Evaluation): boolean {
  return silences.length > 0 && silences.length === heartbeats.size;
}

function explainBySilence({ silences }: Evaluation): CauseAndRemedy {
  return {
    cause: 'The peers that must confirm the writes have stopped sending heartbeats too.',
    remedy: SILENT_PEER_REMEDY,
    sentence: { id: 'peers-silent', peers: silences.flatMap(({ peers }) => peers) },
  };
}

const STALL_EXPLANATION: CauseAndRemedy = {
  cause:
    'A stalled or full disk blocks the transaction log, or a server thread is hung. If the other members still commit, the fault is in this member. Otherwise it is in the leader or in a majority of the voters.',
  remedy: formatFindingRemedy('commits-stalled'),
};

function detectStalledCommits(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, observation, history } = evaluation;
  const server = getFreshServerStatus(observation);
  // Do not report a stall that began after the member lost its connections to the quorum, because
  // the lost connections already explain it.
  if (quorumStatus.inQuorumByLinks.kind === 'out' && !history.flags.has('commits-stalled'))
    return null;
  if (quorumStatus.fault === 'commits-stalled' && server?.status.commits) {
    const { position, pending } = server.status.commits;
    return {
      code: 'commits-stalled',
      certainty: 'confirmed',
      summary: `Writes through this member do not commit. Requests have been waiting for ${formatDuration(server.stalledMs)} without progress.`,
      evidence: [`outstanding requests: ${pending}`, `last committed transaction: ${position}`],
      ...(areAllPeersSilent(evaluation) ? explainBySilence(evaluation) : STALL_EXPLANATION),
    };
  }
  if (!history.flags.has('commits-stalled') || !hasElectionMajority(evaluation)) return null;
  return {
    code: 'commits-stalled',
    certainty: 'suspected',
    summary:
      'Commits stalled before this member left the quorum, and it has not rejoined although its peers are connected.',
    evidence: formatPeerConnectionEvidence(evaluation),
    ...STALL_EXPLANATION,
  };
}

function detectSyncingMembers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, peers, history } = evaluation;
  const isLocal = quorumStatus.fault === 'syncing';
  // A follower normally needs a moment to catch up with the leader. Report it only if that takes
  // long, or if the local member has no quorum meanwhile.
  const syncing = peers.filter(
    ({ name, status }) =>
      status === 'syncing' &&
      (quorumStatus.inQuorum.kind === 'out' || hasSymptomLasted(history, 'peer-missing', name)),
  );
  if (!isLocal && syncing.length === 0) return null;
  return {
    code: 'member-syncing',
    certainty: 'confirmed',
    summary: isLocal
      ? 'This member is still syncing with its leader, so it does not serve clients or vote yet.'
      : `These peers are still syncing and do not vote yet: ${formatNameList(syncing.map(({ name }) => name))}.`,
    evidence: formatPeerConnectionEvidence(evaluation),
    cause:
      'A member that joins must first receive and store the missing transactions or a full snapshot. A large snapshot, a slow network or a slow disk prolongs this.',
    remedy: formatFindingRemedy('member-syncing'),
    sentence: { id: 'syncing', peers: isLocal ? [] : syncing.map(({ name }) => name) },
  };
}
