import { listLinkedPeers, type QuorumRuleInput } from '../connections/peer-table.ts';
import { computeMajorityThreshold, isLocalMemberObserver } from '../members/resolve-members.ts';
import { countVotesAndCheckQuorum } from './count-votes.ts';
import { getFreshServerStatus, listReportedLeaderAddresses } from './server-faults.ts';

/** A server that reports fewer voters may have formed a cluster of its own, which is a split brain. */
const MIN_ACTIVE_VOTERS = 3;

/**
 * Returns the number of votes that the local member needs. Some servers give a vote to only some of
 * the eligible members, so they can work without a majority of the member list. Their smaller majority
 * applies only if the member has working connections to the leader and to enough of those voters.
 *
 * The checks of a stop do not use this number. They still need a majority of the member list.
 */
export function findRequiredVotes(input: QuorumRuleInput): number | null {
  const { majority, observation, settings, sockets, members, peerTable } = input;
  const { profile } = settings;
  const status = getFreshServerStatus(observation)?.status;
  const voters = status?.state === 'serving' ? (status.activeVoters ?? []) : [];
  if (majority === null || profile.quorum.kind !== 'pairwise' || voters.length < MIN_ACTIVE_VOTERS)
    return majority;
  const { inQuorum } = countVotesAndCheckQuorum(
    input,
    peerTable.rows,
    profile.quorum.port,
    isLocalMemberObserver(members) ? 0 : 1,
  );
  if (inQuorum.kind !== 'out') return majority;
  const reached = new Set([
    ...sockets.podAddresses,
    ...listLinkedPeers(peerTable.rows).flatMap(({ address }) => address ?? []),
  ]);
  const votes = [...reached].filter((address) => voters.includes(address)).length;
  const needed = computeMajorityThreshold(voters.length);
  const reachesLeader = listReportedLeaderAddresses(observation).some((one) => reached.has(one));
  return reachesLeader && votes >= needed ? Math.min(needed, majority) : majority;
}
