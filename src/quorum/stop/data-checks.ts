/** The checks of a stop for a data server that shares its pod with a voter, but replicates outside the quorum. */
import {
  type CheckOutcome,
  failCheck,
  leaveCheckUnknown,
  NOT_NEEDED,
  type OptionalOutcome,
  passCheck,
} from '../../model/stop-checks.ts';
import type { StopMember } from './stop-facts.ts';
import { formatMemberNames, type Stop } from './vote-checks.ts';

const RISK = 'data-copy-missing';

export function checkDataServerCopy(stop: Stop): CheckOutcome {
  const { facts, self, remaining, ahead } = stop;
  // A voter outside the quorum may regard the primary as down only because of its own partition.
  const voting = facts.members.filter(({ vote }) => vote !== 'none');
  const [activity] = voting.flatMap(({ status }) => status?.failover?.activity ?? []);
  if (activity !== undefined) return failCheck(activity, RISK);
  if (ahead.length > 0) return failCheck('another pod with a copy of the data is stopping');
  const own = self?.status?.replication;
  if (self === undefined || own === undefined) {
    const isCovered = self?.confirmation !== 'not-asked';
    return leaveCheckUnknown(
      isCovered ? 'pending' : 'not-covered',
      'its data server has not been asked',
      RISK,
    );
  }
  // The stop of a broken replica is its repair, so the other servers may show the copy instead.
  const isRepair = own.role !== 'primary' && hasOtherPrimary(stop);
  const awaited = [...(isRepair ? [] : [self]), ...remaining.filter((one) => voting.includes(one))];
  const [problem] = awaited.flatMap((member) => checkReplication(stop, member) ?? []);
  return problem ?? passCheck('another server has a complete copy of the data');
}

function checkReplication({ facts }: Stop, member: StopMember): CheckOutcome | null {
  const { role, problem = null } = member.status?.replication ?? {};
  if (problem === null) return null;
  const reason = `the data server of ${formatMemberNames(facts, [member])} ${problem}`;
  return role === 'unknown' ? leaveCheckUnknown('pending', reason, RISK) : failCheck(reason, RISK);
}

/** A primary without persistence can return empty before a failover begins, and its replicas then copy that state. */
export function checkHandover(stop: Stop): OptionalOutcome {
  const { facts, self } = stop;
  if (facts.requirements.dataCheck !== 'data-server' || !facts.holdsData) return NOT_NEEDED;
  const { replication, failover } = self?.status ?? {};
  if (replication?.role === 'replica') return passCheck('its data server is a replica');
  // The check of the copy already waits for an unread server, unless another pod runs the primary.
  if (replication?.role !== 'primary')
    return leaveCheckUnknown('not-covered', 'the role of its data server is unknown');
  // A failover must not be advised while it could promote a replica that lacks data.
  const isDue = failover !== undefined && checkDataServerCopy(stop).kind === 'passed';
  const advice = isDue
    ? `, so move that role first by sending ${failover.command} to one of the voters`
    : '';
  return failCheck(`it runs the primary data server${advice}`, 'primary-not-moved');
}

function hasOtherPrimary({ remaining }: Stop): boolean {
  return remaining.some(
    ({ status }) => status?.replication?.role === 'primary' && status.replication.problem === null,
  );
}
