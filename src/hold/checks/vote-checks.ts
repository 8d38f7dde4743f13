/** The checks of a stop that count the remaining members. */

import {
  listApplicableVoterLists,
  listOwnVoterLists,
  selectConnectedVoters,
} from '../../agent/quorum/ensemble/quorum-model.ts';
import { findSplitBrainRisk } from '../../agent/quorum/ensemble/split-brain.ts';
import {
  countVotes,
  getMajority,
  isQuorum,
  type VoterList,
  type Votes,
} from '../../agent/quorum/ensemble/voter-list.ts';
import { createNameShortener } from '../../common/model/member-names.ts';
import { holdsShards, needsMajority } from '../../common/model/profile.ts';
import {
  type CheckOutcome,
  failCheck,
  leaveCheckUnknown,
  NOT_NEEDED,
  type OptionalOutcome,
  passCheck,
} from '../../common/model/stop-checks.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import type { StopFacts, StopMember } from './stop-facts.ts';

/** A stop under assessment. */
export interface Stop {
  readonly facts: StopFacts;
  readonly name: string;
  readonly self: StopMember | undefined;
  readonly ahead: readonly string[];
  readonly remaining: readonly StopMember[];
  readonly canObserveOthers: boolean;
}

/** The remaining voters must reach each other, and be a quorum by each remaining member's own list. */
export function checkQuorum(stop: Stop): OptionalOutcome {
  const { facts, remaining } = stop;
  if (!needsMajority(facts.rule)) return NOT_NEEDED;
  const lists = listVoterLists(stop);
  const [first] = lists;
  if (first === undefined)
    return leaveOthersUnknown(stop, 'it is unknown how many members the quorum needs');
  const tooShort = findListThatNeedsMember(stop);
  if (tooShort !== undefined) {
    const reason =
      tooShort.weights === null
        ? `an ensemble of ${tooShort.voters.length + tooShort.unnamed} loses its quorum if any member stops`
        : 'the vote weights allow no quorum without this member';
    return failCheck(reason, 'too-few-voters');
  }
  const working = listWorking(stop);
  const votes = collectVotes(facts, working);
  const unmet = lists.find((list) => !isQuorum(list, votes));
  if (unmet === undefined) return passCheck(describeVotes(first, votes));
  const missing = remaining.filter(
    ({ name, vote }) => vote !== 'confirmed' && unmet.voters.includes(name),
  );
  const reason = [
    describeVotes(unmet, votes),
    ...describeUnconfirmedMembers(facts, missing),
    ...describePartitions(facts, working).slice(0, 1),
  ].join('; ');
  return lists.every((list) => mayKeepQuorum(stop, list))
    ? leaveOthersUnknown(stop, reason)
    : failCheck(reason);
}

export function checkOtherMembers(stop: Stop): OptionalOutcome {
  const { facts, self, remaining } = stop;
  // Only a server that serves can tell whether it holds the last copy of its shard.
  const mayBeLastCopy =
    holdsShards(facts.rule) &&
    (self?.vote === 'guessed' || (self?.vote === 'confirmed' && self.confirmation !== 'own'));
  if (!needsMajority(facts.rule) || mayBeLastCopy || findListThatNeedsMember(stop) !== undefined)
    return checkAllMembers(stop);
  if (!holdsShards(facts.rule)) return NOT_NEEDED;
  // The server notices a failing copy of its shard later than the connections and sidecars show it.
  const doubtful = remaining.filter(({ vote }) => vote === 'guessed');
  const details = describeUnconfirmedMembers(facts, doubtful);
  return doubtful.length > 0
    ? failCheck(['another copy of the data may be failing', ...details].join('; '))
    : passCheck('no other member is failing');
}

function checkAllMembers(stop: Stop): CheckOutcome {
  const { facts, self, remaining } = stop;
  const unconfirmed = remaining.filter(({ vote }) => vote !== 'confirmed');
  if (unconfirmed.some(({ vote }) => vote !== 'unknown')) {
    const details = describeUnconfirmedMembers(facts, unconfirmed);
    return failCheck(['all other members must work', ...details].join('; '));
  }
  // A member that does not serve, such as a hung one, seems partitioned from all others.
  const isServing = self !== undefined && self.serving !== false;
  const [partition] = describePartitions(facts, isServing ? facts.members : remaining);
  if (partition !== undefined) return failCheck(partition);
  const { voterList, unnamedVotes } = facts;
  return unconfirmed.length > 0 || voterList === null || voterList.unnamed > unnamedVotes
    ? leaveOthersUnknown(stop, 'it is unknown whether all other members work')
    : passCheck('all other members work');
}

export function checkVoterList({ facts, remaining }: Stop): OptionalOutcome {
  if (!needsMajority(facts.rule)) return NOT_NEEDED;
  if (findSplitBrainRisk(listOwnVoterLists(remaining)) !== null)
    return failCheck("the members' voter lists allow two separate quorums", 'split-brain-risk');
  if (facts.members.some(({ status }) => status?.areVotesUnread))
    return leaveCheckUnknown(
      'not-covered',
      'the server has not shown which members vote, and a restarted one serves before it votes again',
      'status-unreadable',
    );
  if (facts.isVoterListStated) return passCheck('the voter list is the one that a server uses');
  // Only systems with the quorum rule `hub` have vote weights, which a list of names does not show.
  if (facts.rule.kind === 'hub')
    return leaveCheckUnknown('not-covered', 'no server has stated the voters and their weights');
  return facts.members.every(({ confirmation }) => confirmation !== 'own')
    ? leaveCheckUnknown('not-covered', 'no server has stated which members vote')
    : passCheck('the voter list comes from the configuration, because no server has stated one');
}

export function checkElection(stop: Stop): OptionalOutcome {
  const { facts, remaining } = stop;
  if (!needsMajority(facts.rule)) return NOT_NEEDED;
  const lists = listVoterLists(stop);
  const isQuorumOf = (voters: readonly StopMember[]): boolean =>
    lists.every((list) => isQuorum(list, collectVotes(facts, voters)));
  // While too few voters work, the election fails for good only if it would fail with all of them.
  const voters = isQuorumOf(listWorking(stop)) ? listWorking(stop) : remaining;
  const listUnableIfNeeded = (isUnable: (voter: StopMember) => boolean): StopMember[] => {
    const unable = voters.filter((voter) => voter.vote !== 'none' && isUnable(voter));
    const able = voters.filter((voter) => !unable.includes(voter));
    // A restarted member joins through an election too, in which it must hear from the leader.
    return isQuorumOf(able) && !unable.some(({ isLeader }) => isLeader) ? [] : unable;
  };
  const unable = listUnableIfNeeded(({ canElect }) => canElect === false);
  if (unable.length > 0) {
    const names = formatMemberNames(facts, unable);
    const policyAdvice = facts.mesh === null ? '; check the NetworkPolicies' : '';
    const advice = unable.some(({ hasNoRoute }) => hasNoRoute)
      ? '; check the nodes and the pod network, which has no route there'
      : policyAdvice;
    const reason =
      facts.testsElectionPorts && unable.every(({ electionPort }) => electionPort === 'failed')
        ? `the election port of ${names} does not respond, so the remaining voters may be unable to elect a new leader${advice}`
        : `${names} cannot take part in an election, so the quorum would not survive the next one`;
    return failCheck(reason, 'quorum-at-risk');
  }
  // Only systems with the quorum rule `hub` use a separate port for elections. In the others, the
  // connections that carry a member's vote also carry its part in an election.
  const untested = listUnableIfNeeded(
    ({ canElect, electionPort }) =>
      facts.rule.kind === 'hub' && (canElect === false || electionPort !== 'passed'),
  );
  if (untested.length === 0) return passCheck('nothing keeps the other voters from an election');
  const isTested = facts.testsElectionPorts;
  const reason = `the election port of ${formatMemberNames(facts, untested)} ${isTested ? 'has not been tested yet' : 'was not tested'}`;
  return leaveCheckUnknown(isTested ? 'pending' : 'not-covered', reason, 'quorum-at-risk');
}

/** The stop is safe only if members work about which nothing is known. */
function leaveOthersUnknown({ canObserveOthers }: Stop, reason: string): CheckOutcome {
  return leaveCheckUnknown(canObserveOthers ? 'pending' : 'not-covered', reason, 'unseen-voters');
}

export function listWorking({ remaining }: Stop): StopMember[] {
  return remaining.filter(({ vote }) => vote === 'confirmed');
}

function listVoterLists(stop: Stop): VoterList[] {
  const { voterList } = stop.facts;
  return voterList === null ? [] : listApplicableVoterLists(listWorking(stop), voterList);
}

function findListThatNeedsMember(stop: Stop): VoterList | undefined {
  return listVoterLists(stop).find((list) => isIndispensable(list, stop.name));
}

/** Returns true if the list allows no quorum without the member, even if all other voters work. */
export function isIndispensable(list: VoterList, name: string): boolean {
  const names = new Set(list.voters.filter((voter) => voter !== name));
  return !isQuorum(list, { names, unnamed: list.unnamed });
}

function collectVotes(facts: StopFacts, members: readonly StopMember[]): Votes {
  return { names: selectConnectedVoters(facts, members), unnamed: facts.unnamedVotes };
}

/** Returns true if a quorum remains on the assumption that every voter without any evidence works. */
function mayKeepQuorum({ facts, remaining }: Stop, list: VoterList): boolean {
  const { members, countedVotes, voterList } = facts;
  const possible = remaining.filter(({ vote }) => vote === 'confirmed' || vote === 'unknown');
  const unnamed = countedVotes === null ? list.unnamed : facts.unnamedVotes;
  if (!isQuorum(list, { names: selectConnectedVoters(facts, possible), unnamed })) return false;
  if (countedVotes === null || voterList === null || voterList.weights !== null) return true;
  // A mesh proxy can hide which follower is missing, but the leader still counts the others.
  const counted = members.filter(
    (member) => member.isVoter && member.vote !== 'none' && !possible.includes(member),
  );
  return countedVotes - counted.length >= getMajority(voterList);
}

function describeVotes(list: VoterList, votes: Votes): string {
  const count = countVotes(list, votes);
  const isKept = isQuorum(list, votes);
  const subject = `${count} working ${count === 1 ? 'voter' : 'voters'} ${isKept ? 'remain' : 'would remain'}`;
  if (list.weights === null) return `${subject}, and a majority needs ${getMajority(list)}`;
  return `${subject}, with ${isKept ? 'enough' : 'too little'} weight for a quorum`;
}

export function describePartitions(facts: StopFacts, members: readonly StopMember[]): string[] {
  const shorten = createNameShortener(facts.members);
  return facts.unreachablePairs
    .filter((pair) => pair.every((name) => members.some((member) => member.name === name)))
    .map((pair) => `${pair.map(shorten).join(' and ')} cannot reach each other`);
}

/** Names the members that the stop cannot rely on, grouped by what is known about them. */
export function describeUnconfirmedMembers(
  facts: StopFacts,
  members: readonly StopMember[],
): string[] {
  const shorten = createNameShortener(facts.members);
  const labels = [
    ['none', 'not working'],
    ['guessed', 'not confirmed'],
    ['unknown', 'state unknown'],
  ] as const;
  return labels.flatMap(([vote, label]) => {
    const names = members
      .filter((member) => member.vote === vote)
      .map(({ name, missingEvidence: why }) =>
        why === null ? shorten(name) : `${shorten(name)} (${why})`,
      );
    return names.length === 0 ? [] : [`${label}: ${formatNameList(names)}`];
  });
}

export function formatMemberNames(facts: StopFacts, members: readonly StopMember[]): string {
  const shorten = createNameShortener(facts.members);
  return formatNameList(members.map(({ name }) => shorten(name)));
}
