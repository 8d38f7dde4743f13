import type { QuorumRule } from '../../../../common/model/profile.ts';
import type { QuorumVerifier } from '../../../../common/model/settings.ts';
import {
  countSpareWeightedVoters,
  hasWeightedQuorum,
  listWeightedVoters,
  type VoteWeights,
} from '../../../../common/model/vote-weights.ts';
import {
  isConnectionSeenInTwoScans,
  isPeerConnectionUsable,
} from '../../connections/peer-connections.ts';
import {
  findHiddenPeer,
  listLinkedPeers,
  listQuorumLinks,
  type QuorumRuleInput,
} from '../../connections/peer-table.ts';
import { getCustomQuorumDefinition } from '../../members/resolve-members.ts';
import { countVotesAndCheckQuorum } from '../count-votes.ts';
import {
  createUnknownMembership,
  IN_QUORUM,
  isListening,
  LOOKING_FOR_LEADER_RESULT,
  OUT_OF_QUORUM,
  type QuorumMembership,
  type RoleAndQuorumMembership,
  SERVER_NOT_RUNNING_RESULT,
} from '../in-quorum.ts';
import { getFreshServerStatus, isLeaderByServerStatus } from '../server-faults.ts';

/**
 * Determines the local member's role and quorum membership in a system where only the leader
 * listens on the quorum port and the other members connect to it (quorum rule `hub`). Every running
 * member listens on the election port and the client port.
 */
export function evaluateQuorumByLeaderPort(
  input: QuorumRuleInput,
  rule: Extract<QuorumRule, { kind: 'hub' }>,
): RoleAndQuorumMembership {
  const { sockets, size, history, settings, peerTable } = input;
  const isLeader =
    sockets.provenRoles.has(rule.port) ||
    sockets.listeners.some(({ role, port }) => role === rule.port && port !== rule.relayPort);
  if (isLeader) {
    const count = countVotesAndCheckQuorum(input, peerTable.rows, rule.port, 1);
    const verifier = getCustomQuorumDefinition(settings.ensemble);
    const inQuorum =
      verifier === null ? count.inQuorum : evaluateCustomQuorum(input, verifier, count.votes ?? 1);
    return { role: 'leader', basis: 'leader', ...count, inQuorum };
  }
  const outbound = listQuorumLinks(peerTable).filter((link) => link.direction === 'outbound');
  const usable = outbound.find((link) => isPeerConnectionUsable(link, history));
  const leader = usable ?? outbound.find((link) => isConnectionSeenInTwoScans(link, history));
  if (leader !== undefined) {
    const inQuorum = usable === undefined ? OUT_OF_QUORUM : IN_QUORUM;
    return { role: 'learner', inQuorum, basis: `learner ${leader.key}`, leader };
  }
  if (isListening(sockets, rule.election)) {
    // If the server reports that it is an observer but has no connection to the leader, it must be
    // replicating from a follower, on a port that the sidecar is not configured to monitor.
    const isRelayed =
      rule.relayPort === undefined &&
      outbound.length === 0 &&
      getFreshServerStatus(input.observation)?.status.role === 'observer';
    return isRelayed
      ? { role: 'learner', inQuorum: IN_QUORUM, basis: 'relayed', leader: null }
      : LOOKING_FOR_LEADER_RESULT;
  }
  if (sockets.listeners.length === 0) return SERVER_NOT_RUNNING_RESULT;
  if (size === 1) return { role: 'standalone', inQuorum: IN_QUORUM, basis: 'standalone' };
  const inQuorum = size === null ? createUnknownMembership('ensemble-size') : OUT_OF_QUORUM;
  return { role: 'unknown', inQuorum, basis: 'none' };
}

/**
 * Decides whether the local leader has a quorum if the cluster uses weighted votes or an external
 * tiebreaker (an oracle) instead of a simple majority.
 */
function evaluateCustomQuorum(
  input: QuorumRuleInput,
  verifier: QuorumVerifier,
  votes: number,
): QuorumMembership {
  if (verifier.kind !== 'weights')
    return votes >= 2 ? IN_QUORUM : createUnknownMembership('oracle');
  // If the quorum survives the loss of any such number of voters, it does not matter which are missing.
  const spare = countSpareWeightedVoters(verifier, new Set(listWeightedVoters(verifier)));
  if (input.size !== null && input.size - votes <= Math.max(0, spare)) return IN_QUORUM;
  const inQuorum = evaluateWeightedQuorum(input, verifier);
  // The server knows which followers are behind the connections that the sidecar cannot identify.
  return inQuorum.kind === 'unknown' && isLeaderByServerStatus(input) ? IN_QUORUM : inQuorum;
}

/**
 * Decides whether the weighted votes of the leader and its connected followers form a quorum. The
 * result can be unknown if a connection matches no member, because its weight is then unknown.
 */
function evaluateWeightedQuorum(
  { members, peerTable }: QuorumRuleInput,
  weights: VoteWeights,
): QuorumMembership {
  const self = members.find((member) => member.self);
  const linked = listLinkedPeers(peerTable.rows).map(({ member }) => member);
  const names = [self, ...linked].flatMap((member) => member?.name ?? []);
  if (hasWeightedQuorum(weights, new Set(names))) return IN_QUORUM;
  if (self === undefined) return createUnknownMembership('whose-votes');
  const hasUnknownPeer =
    linked.includes(undefined) || (findHiddenPeer(peerTable.rows)?.usable ?? 0) > 0;
  return hasUnknownPeer && hasWeightedQuorum(weights, new Set(listWeightedVoters(weights)))
    ? createUnknownMembership('whose-votes')
    : OUT_OF_QUORUM;
}
