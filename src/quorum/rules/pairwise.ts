import type { Link } from '../../model/link.ts';
import { getPortSpec, type QuorumRule } from '../../model/profile.ts';
import { countObservers, countVoters, isLocalMemberObserver } from '../members.ts';
import { OUT_OF_QUORUM, type RoleAndQuorumMembership } from '../membership.ts';
import { countConnectedPeers, type QuorumRuleInput } from '../peers.ts';
import { listReportedLeaderAddresses } from '../server-status.ts';
import { countVotesAndCheckQuorum, recheckQuorumWithVoteCount } from '../votes.ts';

/**
 * Decides whether the local member is in a quorum in a system where every voter connects to every
 * other voter. The member must reach a majority of the voters, and also the leader if the local
 * server names one.
 */
export function evaluateAllToAllQuorum(
  input: QuorumRuleInput,
  rule: Extract<QuorumRule, { kind: 'pairwise' }>,
): RoleAndQuorumMembership {
  const { members, quorumPeers, settings, majority } = input;
  const ownVote = isLocalMemberObserver(members) ? 0 : 1;
  const count = countVotesAndCheckQuorum(
    input,
    quorumPeers.members,
    getPortSpec(settings.profile, rule.port),
    ownVote,
  );
  const votes =
    rule.voters === 'fixed' || input.voterSource === 'server'
      ? count.votes
      : estimateVotesAfterFailovers(input, count.votes);
  const result = recheckQuorumWithVoteCount(count, votes, majority);
  const leader = result.inQuorum.kind === 'in' ? findStalledLeaderConnection(input) : undefined;
  return leader === undefined
    ? { role: 'member', basis: 'member', ...result }
    : { role: 'learner', basis: 'member', inQuorum: OUT_OF_QUORUM, leader };
}

/**
 * Returns a stalled connection to the leader that the local server names. After a network partition
 * from the leader alone, the member still reaches a majority, and its server can keep reporting
 * that leader for half a minute, but no write through the member commits.
 */
function findStalledLeaderConnection({
  observation,
  quorumPeers,
}: QuorumRuleInput): Link | undefined {
  const addresses = listReportedLeaderAddresses(observation);
  return quorumPeers.members
    .find(({ address, status }) => status === 'stalled' && addresses.includes(address ?? ''))
    ?.links.find(({ state }) => state === 'stalled');
}

/**
 * Estimates the number of connected voters in a system where a failover can promote a non-voting
 * replica, so that the configured list of voters may be outdated. The count based on that list is
 * clamped to the range that is possible for the number of connected members.
 */
function estimateVotesAfterFailovers(
  { settings: { ensemble }, quorumPeers }: QuorumRuleInput,
  configured: number | null,
): number | null {
  const voters = countVoters(ensemble);
  const observers = countObservers(ensemble);
  if (configured === null || voters === null || observers === 0) return configured;
  const connected = 1 + countConnectedPeers(quorumPeers.members);
  return Math.min(Math.max(configured, connected - observers), voters, connected);
}
