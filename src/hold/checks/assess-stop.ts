/**
 * Answers whether a member may stop, as a list of named checks. The profile decides which checks the
 * list has, and missing evidence only ever makes one of them unknown. The preStop hook and `rollout`
 * both use this list, and differ only in what they do if a check has not passed.
 */
import { doFollowersFetch, holdsShards, needsMajority } from '../../common/model/profile.ts';
import {
  type CheckOutcome,
  failCheck,
  isStopSafe,
  leaveCheckUnknown,
  NOT_NEEDED,
  type OptionalOutcome,
  passCheck,
  type StopCheck,
  type StopCheckName,
} from '../../common/model/stop-checks.ts';
import { checkDataCopy, checkHandover, checkServerStatus } from './data-checks.ts';
import { checkMesh } from './mesh-check.ts';
import type { StopFacts, StopMember } from './stop-facts.ts';
import {
  checkElection,
  checkOtherMembers,
  checkQuorum,
  checkVoterList,
  formatMemberNames,
  listWorking,
  type Stop,
} from './vote-checks.ts';

type Checks = readonly (readonly [StopCheckName, (stop: Stop) => OptionalOutcome])[];

/** These checks count every member that is connected and shows no fault. */
const VOTE_CHECKS: Checks = [
  ['quorum', checkQuorum],
  ['other-members', checkOtherMembers],
];

const CHECKS: Checks = [
  ['server-status', checkServerStatus],
  ['same-data', checkSameData],
  ['transaction-logs', checkTransactionLogs],
  ['data-copy', checkDataCopy],
  ['handover', checkHandover],
  ['turn', checkTurn],
  ...VOTE_CHECKS,
  ['voter-list', checkVoterList],
  ['election', checkElection],
  ['dns', checkDns],
  ['mesh', checkMesh],
  ['confirmed-votes', (stop) => checkFollowersByLeader(stop, checkConfirmedVotes(stop))],
];

interface StopCircumstances {
  /** The other members that stop first or at the same time. */
  readonly ahead?: readonly string[];
  /** False if no evidence can be expected about the members whose state is unknown. */
  readonly canObserveOthers?: boolean;
}

export function assessStop(
  facts: StopFacts,
  name: string,
  { ahead = [], canObserveOthers = true }: StopCircumstances = {},
): StopCheck[] {
  const self = facts.members.find((member) => member.name === name);
  const remaining = facts.members.filter((one) => one !== self && !ahead.includes(one.name));
  return runChecks(CHECKS, { facts, name, self, ahead, remaining, canObserveOthers });
}

function runChecks(checks: Checks, stop: Stop): StopCheck[] {
  return checks.flatMap(([name, check]) => {
    const outcome = check(stop);
    return outcome.kind === 'not-needed' ? [] : { name, ...outcome };
  });
}

function checkSameData({ facts: { data, requirements }, name }: Stop): OptionalOutcome {
  if (data.kind === 'diverged') {
    return data.minority.includes(name)
      ? passCheck("only this member's data differs from that of a majority")
      : failCheck(
          "the members' data differs, and a restart could spread the wrong data",
          'data-diverged',
        );
  }
  if (!requirements.needsSameData) return NOT_NEEDED;
  const risk = 'data-diverged';
  const cause = 'cause' in data ? ` (${data.cause})` : '';
  switch (data.kind) {
    case 'equal':
      return passCheck("the members' data shows no difference");
    case 'forbidden':
      return leaveCheckUnknown(
        'waived',
        "the servers' settings allow no complete comparison of their data while clients write",
        risk,
      );
    case 'pending':
      return leaveCheckUnknown(
        'pending',
        `the members' data is still being compared${cause}`,
        risk,
      );
    case 'unread':
      return leaveCheckUnknown(
        'pending',
        "the members' data cannot be compared without the status of every working member",
        'status-unreadable',
      );
    case 'not-comparable':
      return leaveCheckUnknown('not-covered', `the members' data was not compared${cause}`, risk);
  }
}

/**
 * A voter with a stalled log loses its vote, so this check only names the voters on which that would go unnoticed.
 * It holds no stop, because a healthy server may reveal nothing about its log.
 */
function checkTransactionLogs(stop: Stop): OptionalOutcome {
  if (!stop.facts.requirements.needsLogProgress) return NOT_NEEDED;
  const unwatched = listWorking(stop).filter(
    ({ isVoter, isLogWatched }) => isVoter && !isLogWatched,
  );
  return unwatched.length === 0
    ? passCheck('no voter that counts has a stalled transaction log')
    : leaveCheckUnknown(
        'waived',
        `a stalled disk of ${formatMemberNames(stop.facts, unwatched)} would go unnoticed without the server's metrics`,
      );
}

/**
 * Where the votes move with a failover, the members hold shards. Two members may then be the only
 * copies of one shard, and neither server's status shows the other stop in time.
 */
function checkTurn({ facts: { rule }, ahead }: Stop): OptionalOutcome {
  if (needsMajority(rule) && !holdsShards(rule)) return NOT_NEEDED;
  return ahead.length === 0
    ? passCheck('no other member is stopping')
    : failCheck('the members of this system must stop one at a time');
}

/** The existing connections outlast an outage of DNS, but a restarted server must look up its peers. */
function checkDns({ facts: { dns }, self }: Stop): OptionalOutcome {
  if (dns === undefined) return NOT_NEEDED;
  if (dns === 'passed') return passCheck("DNS answers the lookups of the other members' names");
  const risk = 'quorum-at-risk';
  const reason =
    dns === 'failed'
      ? 'the DNS lookups of all other members fail, so a restarted server could not rejoin'
      : 'DNS has not given a current address for any other member';
  // A member without a vote has nothing to lose, and a new pod on another node may be its repair.
  if (self?.vote === 'none') return leaveCheckUnknown('not-covered', reason, risk);
  return dns === 'failed' ? failCheck(reason, risk) : leaveCheckUnknown('pending', reason, risk);
}

/** A connection does not show whether a member is hung or still syncing, so the votes are counted again without it. */
function checkConfirmedVotes(stop: Stop): CheckOutcome {
  const { facts, remaining } = stop;
  const onlyConnected = listWorking(stop).filter(({ confirmation }) => confirmation !== 'own');
  const unanswered = onlyConnected.filter(({ confirmation }) => confirmation === 'unanswered');
  const passesWithout = (members: readonly StopMember[], changes: Partial<StopFacts> = {}) => {
    const counted = remaining.map(
      (one): StopMember => (members.includes(one) ? { ...one, vote: 'guessed' } : one),
    );
    const strict = { ...stop, facts: { ...facts, ...changes }, remaining: counted };
    return isStopSafe(runChecks(VOTE_CHECKS, strict)) && checkElection(strict).kind !== 'failed';
  };
  const hasUnnamedVotes = facts.unnamedVotes > 0 || facts.unlistedVoters.length > 0;
  if (
    (onlyConnected.length === 0 && !hasUnnamedVotes) ||
    passesWithout(onlyConnected, { unnamedVotes: 0, unlistedVoters: [] })
  )
    return passCheck('the members that count have themselves shown that they work');
  if (unanswered.length > 0 && !passesWithout(unanswered)) {
    const reason = `the status of ${formatMemberNames(facts, unanswered)} cannot be read`;
    return leaveCheckUnknown('pending', reason, 'status-unreadable');
  }
  const names = onlyConnected.length > 0 ? formatMemberNames(facts, onlyConnected) : 'some voters';
  return leaveCheckUnknown('not-covered', `only connections show the state of ${names}`);
}

/**
 * Requires a readable status of the leader if the followers pull the log from it. Such a follower reports itself
 * as healthy even while it is too far behind to acknowledge writes, and only the leader's status shows that lag.
 * `ownEvidence` is the outcome that the followers' own reports give.
 */
function checkFollowersByLeader({ facts }: Stop, ownEvidence: CheckOutcome): CheckOutcome {
  if (!doFollowersFetch(facts.rule) || ownEvidence.kind === 'pending') return ownEvidence;
  const leaders = facts.members.filter(({ isLeader }) => isLeader);
  if (leaders.some(({ confirmation }) => confirmation === 'own')) return ownEvidence;
  const subject = "only the leader's status shows whether the other voters have caught up";
  if (leaders.some(({ confirmation }) => confirmation !== 'not-asked')) {
    const reason = `${subject}, and the status of ${formatMemberNames(facts, leaders)} cannot be read`;
    return leaveCheckUnknown('pending', reason, 'status-unreadable');
  }
  return ownEvidence.kind === 'passed' ? leaveCheckUnknown('not-covered', subject) : ownEvidence;
}
