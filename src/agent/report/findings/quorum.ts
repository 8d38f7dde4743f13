import type { Link } from '../../../common/model/link.ts';
import type { QuorumRule } from '../../../common/model/profile.ts';
import { hasHeartbeatTimedOut } from '../../quorum/connections/peer-connections.ts';
import { countConnectedPeers } from '../../quorum/connections/peer-table.ts';
import { getReceiveQueueKey, isQueueStuck } from '../../quorum/connections/queues.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { isIgnoredByPeers } from '../../quorum/local/rules/gossip.ts';
import {
  formatPeer,
  formatPeerConnectionEvidence,
  formatPortNumbersForRole,
  formatSocketEvidence,
  formatSockets,
} from '../format.ts';
import { explainByAbsentPods, includesPeer, listAbsentPods } from './absent-pods.ts';
import {
  type CauseAndRemedy,
  type FindingWithoutSeverity,
  getCertaintyThatSocketIsAbsent,
  type ProblemDetector,
} from './finding.ts';
import { hasOutageExceededGracePeriod } from './grace-period.ts';
import { diagnoseFailureToJoinLeader, findWorkingLeader } from './join.ts';
import { addElectionRace } from './mesh/ambient-elections.ts';
import {
  countPeersConnectedOnElectionPort,
  describeDisconnectedPeers,
  describeMissingPeers,
  listPeersWithoutWorkingConnection,
} from './peer-facts.ts';
import { explainMissingQuorum } from './quorum-causes/index.ts';
import {
  adviseCheckingPeers,
  explainTooFewPods,
  HUNG_SERVER_EXPLANATION,
} from './quorum-causes/members.ts';
import { listConnectionsToProxy } from './quorum-causes/mesh.ts';
import { listUnansweredDiscoveryAttempts } from './quorum-causes/network.ts';

/** Detects that this member has no quorum. */
export const QUORUM_DETECTORS: readonly ProblemDetector[] = [
  detectNoQuorum,
  detectLeaderWithoutQuorum,
];

function detectNoQuorum(evaluation: Evaluation): FindingWithoutSeverity[] {
  const { quorumStatus, settings, sockets } = evaluation;
  const rule = settings.profile.quorum;
  if (quorumStatus.inQuorumByLinks.kind !== 'out' || rule.kind === 'none') return [];
  if (quorumStatus.role === 'learner' && quorumStatus.leader !== null)
    return [describeLostLeader(evaluation, quorumStatus.leader)];
  if (quorumStatus.role === 'member' && quorumStatus.lostLeader !== undefined)
    return [describeLostLeader(evaluation, quorumStatus.lostLeader)];
  if (quorumStatus.role !== 'looking' && quorumStatus.role !== 'member') return [];
  if (isIgnoredByPeers(evaluation) && countConnectedPeers(evaluation.peerTable) > 0)
    return [describeIgnoredMember(evaluation)];
  const listeners = quorumStatus.role === 'looking' ? formatSocketEvidence(sockets.listeners) : [];
  const otherSockets = [
    ...listConnectionsToProxy(evaluation),
    ...listUnansweredDiscoveryAttempts(evaluation),
  ];
  const finding: FindingWithoutSeverity = {
    code: 'no-quorum',
    certainty: getCertaintyThatSocketIsAbsent(evaluation),
    summary: summarizeMissingQuorum(evaluation, rule),
    evidence: [
      ...listeners,
      ...formatPeerConnectionEvidence(evaluation),
      ...formatSockets(otherSockets),
    ],
    ...addElectionRace(explainMissingQuorum(evaluation), evaluation),
  };
  const isJoinFailing =
    finding.sentence?.id === 'cannot-join' && hasOutageExceededGracePeriod(evaluation);
  const joinFailure = isJoinFailing ? diagnoseFailureToJoinLeader(evaluation) : null;
  return joinFailure === null ? [finding] : [finding, joinFailure];
}

function summarizeMissingQuorum(
  evaluation: Evaluation,
  rule: Exclude<QuorumRule, { kind: 'none' }>,
): string {
  const { quorumStatus, peers, size, majority } = evaluation;
  const port = formatPortNumbersForRole(evaluation, rule.port);
  if (quorumStatus.role === 'looking') {
    const others = peers.length || (size ?? 1) - 1;
    const leader = findWorkingLeader(evaluation);
    const state =
      leader === undefined
        ? `This member is looking for a leader and has no connection to one on port ${port}.`
        : `This member cannot join the leader, ${leader.name}, on port ${port}.`;
    return `${state} Peers connected for the election: ${countPeersConnectedOnElectionPort(evaluation)}${others === 0 ? '' : ` of ${others}`}.`;
  }
  return rule.kind === 'gossip'
    ? `No other member responds to this member on port ${port}.`
    : `This member is connected to too few working voters for a quorum: ${evaluation.votes ?? 0} of ${size ?? '?'} votes, ${majority ?? '?'} needed.`;
}

function describeIgnoredMember(evaluation: Evaluation): FindingWithoutSeverity {
  return {
    code: 'no-quorum',
    certainty: 'confirmed',
    summary:
      'This member is connected to other members, but its server has not joined their cluster.',
    evidence: ['server status: no live peer', ...formatPeerConnectionEvidence(evaluation)],
    cause:
      "The other members ignore this member's messages, most often because its cluster name differs from theirs.",
    remedy:
      "Compare the cluster name in this member's configuration with that of the others, and read their logs for the reason why they ignore it.",
  };
}

/** Builds the finding for a follower whose connection to its leader has stopped working. */
function describeLostLeader(evaluation: Evaluation, link: Link): FindingWithoutSeverity {
  const { history } = evaluation;
  const leader = link.peer === null ? 'its leader' : formatPeer(evaluation, link.peer);
  const problem = hasHeartbeatTimedOut(link, history)
    ? `receives no heartbeats from it on port ${link.port}`
    : `the connection on port ${link.port} is ${link.state === 'up' ? 'not working' : link.state}`;
  const isClosed = link.state === 'closing';
  const isHung =
    history.isServerHung ||
    isQueueStuck(history, getReceiveQueueKey(link)) ||
    (isClosed && link.unreadBytes > 0);
  const lostConnection: CauseAndRemedy = {
    cause: isClosed
      ? 'The leader closed the connection because it stepped down, was stopped, or dropped this member.'
      : `The leader does not respond on this connection. It is hung${findWorkingLeader(evaluation) === undefined ? ' or has failed' : ''}, or the network drops packets to or from it.`,
    remedy: `Check that ${leader} is running and reachable from this pod (network policy, node, proxy). If it has failed, the remaining members elect a new leader automatically.`,
    sentence: { id: 'peers-disconnected', peers: link.peer === null ? [] : [link.peer] },
  };
  const absent = listAbsentPods(evaluation);
  const explanation = includesPeer(absent, link.peer ?? '')
    ? explainByAbsentPods(absent)
    : isClosed
      ? addElectionRace(lostConnection, evaluation)
      : lostConnection;
  return {
    code: 'no-quorum',
    certainty: 'confirmed',
    summary: `This member follows ${leader}, but ${problem}.`,
    evidence: formatSockets(link.rows),
    ...(isHung ? HUNG_SERVER_EXPLANATION : explanation),
  };
}

function detectLeaderWithoutQuorum(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { quorumStatus, majority, size, history } = evaluation;
  if (quorumStatus.role !== 'leader' || quorumStatus.inQuorum.kind !== 'out') return null;
  const { votes } = evaluation;
  const hasTooFewVotes =
    majority === null
      ? quorumStatus.inQuorumByLinks.kind === 'out'
      : votes !== null && votes < majority;
  if (!hasTooFewVotes) return null;
  const lostFollowers: CauseAndRemedy = {
    cause: describeMissingPeers(evaluation, listPeersWithoutWorkingConnection(evaluation)),
    remedy: adviseCheckingPeers(evaluation),
    sentence: describeDisconnectedPeers(evaluation),
  };
  return {
    code: 'leader-without-quorum',
    certainty: getCertaintyThatSocketIsAbsent(evaluation),
    summary: `This member is the leader but has no quorum. It has ${votes} of ${size ?? '?'} votes, including its own, and ${majority === null ? 'their weights and groups do not form a quorum' : `${majority} are needed`}.`,
    evidence: formatPeerConnectionEvidence(evaluation),
    ...(history.isServerHung
      ? HUNG_SERVER_EXPLANATION
      : (explainTooFewPods(evaluation) ?? addElectionRace(lostFollowers, evaluation))),
  };
}
