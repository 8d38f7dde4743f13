/**
 * Some systems replicate their membership, but only the leader reports it. The leader's sidecar
 * shares that list, and every sidecar keeps the latest one until a leader reports another.
 */

import type { MemberReport, QueryResults } from '../../../common/model/evidence.ts';
import type { SharedQuorumFields } from '../../../common/model/member-report.ts';
import type { ServerMember, ServerStatus } from '../../../common/model/server-status.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';

type SharedMembers = NonNullable<MemberReport['serverMembers']>;

/** Returns the list that the local server reports as the leader. A remembered list is never shared. */
export function describeMembersForPeers(
  queryResults: QueryResults,
): Pick<SharedQuorumFields, 'serverMembers'> {
  const members = getOwnLeaderMembers(queryResults);
  return members ? { serverMembers: members.map(({ hosts, voter }) => ({ hosts, voter })) } : {};
}

/** Returns the current leader's member list, or else the last known one. Null if none was ever known. */
export function findLeaderMembers(queryResults: QueryResults): readonly ServerMember[] | null {
  return (
    getOwnLeaderMembers(queryResults) ??
    findPeerLeaderMembers(queryResults) ??
    queryResults.leaderMembers ??
    null
  );
}

/** Stores the leader's member list in the results, so that it outlives the leader that reported it. */
export function rememberLeaderMembers(queryResults: QueryResults): QueryResults {
  const leaderMembers = findLeaderMembers(queryResults);
  return leaderMembers === null ? queryResults : { ...queryResults, leaderMembers };
}

function getOwnLeaderMembers({ server }: QueryResults): readonly ServerMember[] | null {
  return server?.status.isMemberListLeaderOnly === true ? server.status.members : null;
}

/** Returns null if several peers lead, because nothing shows which of their lists is newer. */
function findPeerLeaderMembers({ server, peers }: QueryResults): readonly ServerMember[] | null {
  const [list, ...others] = [...(peers?.answer.answers.values() ?? [])]
    .map((response) => (response.kind === 'answered' ? response.report.serverMembers : undefined))
    .filter((members) => members !== undefined)
    .filter((members) => server === null || mayBelongToQuorum(server.status, members));
  return list === undefined || others.length > 0 ? null : toServerMembers(list);
}

/**
 * Returns false if the local server has no leader, or has one that is not among these voters. The peer
 * may then lead a separate quorum, whose list would make the local voter look like an observer.
 */
function mayBelongToQuorum({ state, role, leader }: ServerStatus, members: SharedMembers): boolean {
  if (state === 'not-serving' || role === 'leader') return false;
  return leader === null || members.some(({ hosts, voter }) => voter && hosts.includes(leader));
}

const toServerMembers = memoizeByObject((members: SharedMembers): readonly ServerMember[] =>
  members.map((member) => ({ ...member, self: false })),
);
