import type { Link } from '../../../../common/model/link.ts';
import type { QuorumRule } from '../../../../common/model/profile.ts';
import { countConnectedPeers, type QuorumRuleInput } from '../../connections/peer-table.ts';
import {
  countObservers,
  countVoters,
  isLocalMemberObserver,
} from '../../members/resolve-members.ts';
import { areVotersAssumed, MIN_SHARDS } from '../assumed-voters.ts';
import { countVotesAndCheckQuorum, recheckQuorumWithVoteCount } from '../count-votes.ts';
import {
  createUnknownMembership,
  IN_QUORUM,
  OUT_OF_QUORUM,
  type RoleAndQuorumMembership,
} from '../in-quorum.ts';
import { getFreshServerStatus, listReportedLeaderAddresses } from '../server-faults.ts';

/**
 * Decides whether the local member is in a quorum in a system where every voter connects to every
 * other voter. The member must reach a majority of the voters, and also the leader if the local
 * server names one.
 */
export function evaluateAllToAllQuorum(
  input: QuorumRuleInput,
  rule: Extract<QuorumRule, { kind: 'pairwise' }>,
): RoleAndQuorumMembership {
  const { members, peerTable, majority } = input;
  const ownVote = isLocalMemberObserver(members) ? 0 : 1;
  const count = countVotesAndCheckQuorum(input, peerTable.rows, rule.port, ownVote);
  const votes =
    rule.voters === 'fixed' || input.voterSource === 'server'
      ? count.votes
      : estimateVotesAfterFailovers(input, count.votes);
  const result = recheckQuorumWithVoteCount(count, votes, majority);
  if (result.inQuorum.kind === 'out' && areVotersAssumed(input) && (votes ?? 0) >= MIN_SHARDS)
    return {
      role: 'member',
      basis: 'member',
      ...result,
      // A server may report its state although it withholds its list of voters.
      inQuorum:
        getFreshServerStatus(input.observation)?.status.state === 'serving'
          ? IN_QUORUM
          : createUnknownMembership('assumed-voters'),
    };
  if (majority === null && isServingObserver(input))
    return { role: 'member', basis: 'member', ...result, inQuorum: IN_QUORUM };
  const leader = result.inQuorum.kind === 'in' ? findStalledLeaderConnection(input) : undefined;
  return leader === undefined
    ? { role: 'member', basis: 'member', ...result }
    : {
        role: 'member',
        basis: 'member',
        inQuorum: OUT_OF_QUORUM,
        votes: null,
        unmatched: 0,
        lostLeader: leader,
      };
}

/**
 * A member without a vote may withhold the member list, so that the size stays unknown and no majority can be
 * counted. Its server's status then decides, because such a server reports that it serves only after a quorum read.
 * A stalled connection still outranks that status.
 */
function isServingObserver({ observation, peerTable }: QuorumRuleInput): boolean {
  const status = getFreshServerStatus(observation)?.status;
  return (
    status?.state === 'serving' &&
    status.role === 'observer' &&
    countConnectedPeers(peerTable) > 0 &&
    peerTable.rows.every((peer) => peer.status !== 'stalled')
  );
}

/**
 * Returns a stalled connection to the current leader. A member that cannot reach the leader commits
 * no writes, even if it reaches a majority. The server's own status can take half a minute to show
 * this failure.
 */
function findStalledLeaderConnection({
  observation,
  peerTable,
}: QuorumRuleInput): Link | undefined {
  const addresses = listReportedLeaderAddresses(observation);
  return peerTable.rows
    .find(({ address, status }) => status === 'stalled' && addresses.includes(address ?? ''))
    ?.links.find(({ state }) => state === 'stalled');
}

/**
 * Estimates the number of connected voters if failovers can promote non-voting replicas. The
 * configured voter list may then be outdated, so the number of connected members bounds the
 * estimate.
 */
function estimateVotesAfterFailovers(
  { settings: { ensemble }, peerTable }: QuorumRuleInput,
  configured: number | null,
): number | null {
  const voters = countVoters(ensemble);
  const observers = countObservers(ensemble);
  if (configured === null || voters === null || observers === 0) return configured;
  const connected = 1 + countConnectedPeers(peerTable);
  return Math.min(Math.max(configured, connected - observers), voters, connected);
}
