/** The checks of a stop for what the votes do not show: the data that replicates outside the quorum. */
import type { Redundancy, Replication } from '../../common/model/server-status.ts';
import {
  type CheckOutcome,
  failCheck,
  leaveCheckUnknown,
  NOT_NEEDED,
  type OptionalOutcome,
  passCheck,
} from '../../common/model/stop-checks.ts';
import type { StopMember } from './stop-facts.ts';
import { formatMemberNames, type Stop } from './vote-checks.ts';

const COPY_RISK = 'data-copy-missing';
const HANDOVER_RISK = 'primary-not-moved';

const UNSEEN_COPY = "nothing shows whether another complete copy of the pod's data exists";

export const REDUNDANCY_DESCRIPTIONS: Readonly<Record<Redundancy, string>> = {
  replicated: 'another server has a complete copy of the data',
  unreplicated: 'some data is configured to have no second copy',
  degraded: 'some copies of the data are missing',
  unavailable: 'some data has no working copy',
};

export function checkServerStatus({ facts, self }: Stop): OptionalOutcome {
  const { status = null, confirmation = 'unanswered', serving = null } = self ?? {};
  if (status?.isMarkedDown)
    return leaveCheckUnknown('not-covered', 'its server no longer watches the other members');
  if (status?.stopRisk) return failCheck(status.stopRisk);
  if (!facts.requirements.needsOwnStatus) return NOT_NEEDED;
  const hasAnswered = confirmation === 'own' || status?.isVoteSuspended;
  if (hasAnswered && status !== null && status.unreadStopRisk === undefined)
    return passCheck('its server sees no risk in the stop');
  const subject = 'only its own server knows whether the stop is safe';
  if (confirmation === 'not-asked')
    return leaveCheckUnknown(
      'not-covered',
      `${subject}, and that server is not asked or has no status request`,
    );
  // The stop of a failed server is its repair, so the stop does not wait for that server to answer.
  if (confirmation === 'none' && serving === false && status?.unreadStopRisk === undefined)
    return leaveCheckUnknown('not-covered', `${subject}, and that server does not work`);
  const reason = status?.unreadStopRisk ?? `${subject}, and that server has not answered`;
  return leaveCheckUnknown('pending', reason, 'status-unreadable');
}

export function checkDataCopy(stop: Stop): OptionalOutcome {
  const {
    requirements: { dataCheck },
    clientData,
  } = stop.facts;
  if (dataCheck === 'vote' || clientData === 'absent') return NOT_NEEDED;
  if (dataCheck === 'none') return leaveCheckUnknown('not-covered', UNSEEN_COPY);
  const { writeRisk, isLastCandidate } = stop.self?.status?.replication ?? {};
  if (writeRisk !== undefined) return failCheck(writeRisk, COPY_RISK);
  const copy = dataCheck === 'data-server' ? checkDataServerCopy(stop) : checkRedundancy(stop);
  return copy.kind === 'passed' && isLastCandidate
    ? leaveCheckUnknown('not-covered', 'no other replica may take over from the primary', COPY_RISK)
    : copy;
}

/** A stop does not wait for a missing copy that nothing is restoring, because that state can last for ever. */
function checkRedundancy(stop: Stop): CheckOutcome {
  const status = checkServerStatus(stop);
  if (status.kind === 'not-needed') return leaveCheckUnknown('not-covered', UNSEEN_COPY);
  if (status.kind !== 'passed' || !stop.facts.requirements.needsRedundancy) return status;
  const redundancy = stop.self?.status?.redundancy;
  const reason = redundancy === undefined ? UNSEEN_COPY : REDUNDANCY_DESCRIPTIONS[redundancy];
  return redundancy === 'replicated'
    ? passCheck(reason)
    : leaveCheckUnknown('not-covered', reason, COPY_RISK);
}

function checkDataServerCopy(stop: Stop): CheckOutcome {
  const { facts, self, remaining, ahead } = stop;
  const own = self?.status?.replication;
  if (own === undefined && facts.clientData === 'unknown')
    return leaveCheckUnknown(
      'not-covered',
      'it is unknown whether the pod runs a data server',
      COPY_RISK,
    );
  // A voter outside the quorum may regard the primary as down only because of its own partition.
  const voting = facts.members.filter(({ vote }) => vote !== 'none');
  const [activity] = voting.flatMap(({ status }) => status?.failover?.activity ?? []);
  if (activity !== undefined) return failCheck(activity, COPY_RISK);
  if (ahead.length > 0) return failCheck('another pod with a copy of the data is stopping');
  if (self === undefined || own === undefined) {
    return self?.confirmation === 'not-asked'
      ? leaveCheckUnknown('not-covered', 'its data server has not been asked', COPY_RISK)
      : leaveCheckUnknown(
          'pending',
          'its data server has stopped, or listens on a port that --ports does not name',
          COPY_RISK,
        );
  }
  // The stop of a broken replica is its repair, so the other servers may show the copy instead.
  const isRepair = own.role !== 'primary' && hasOtherPrimary(stop);
  const awaited = [...(isRepair ? [] : [self]), ...remaining.filter((one) => voting.includes(one))];
  const [problem] = awaited.flatMap((member) => checkReplication(stop, member) ?? []);
  return problem ?? passCheck(REDUNDANCY_DESCRIPTIONS.replicated);
}

function checkReplication({ facts }: Stop, member: StopMember): CheckOutcome | null {
  const { role, problem = null } = member.status?.replication ?? {};
  if (problem === null) return null;
  const reason = `the data server of ${formatMemberNames(facts, [member])} ${problem}`;
  return role === 'unknown'
    ? leaveCheckUnknown('pending', reason, COPY_RISK)
    : failCheck(reason, COPY_RISK);
}

/** A primary without persistence can return empty before a failover begins, and its replicas then copy that state. */
export function checkHandover(stop: Stop): OptionalOutcome {
  const { facts, self } = stop;
  const { handover, dataCheck } = facts.requirements;
  if (handover === 'never' || facts.clientData === 'absent') return NOT_NEEDED;
  const replication = self?.status?.replication;
  if (replication?.role === 'replica') return passCheck('its data server is a replica');
  if (replication?.role === 'unassigned')
    return passCheck('its data server is responsible for no data');
  if (replication?.role === 'primary')
    return handover === 'always'
      ? failCheck('it runs the primary data server', HANDOVER_RISK)
      : checkRestartAsPrimary(replication);
  if (dataCheck === 'data-server' && hasOtherPrimary(stop))
    return passCheck('another pod runs the primary data server');
  const shouldAnswer = replication !== undefined || self?.confirmation === 'unanswered';
  return leaveCheckUnknown(
    shouldAnswer ? 'pending' : 'not-covered',
    'it is unknown whether it runs a primary data server',
    HANDOVER_RISK,
  );
}

function checkRestartAsPrimary({ isPersistent, needsManualFailover }: Replication): CheckOutcome {
  const subject = 'it runs a primary data server';
  if (needsManualFailover)
    return failCheck(`${subject} whose replicas are configured not to take over`, HANDOVER_RISK);
  if (isPersistent === undefined)
    return leaveCheckUnknown(
      'pending',
      `${subject} that is not known to save its data`,
      HANDOVER_RISK,
    );
  return isPersistent
    ? passCheck(`${subject} that saves its data`)
    : failCheck(`${subject} that does not save its data to a persistent volume`, HANDOVER_RISK);
}

function hasOtherPrimary({ remaining }: Stop): boolean {
  return remaining.some(
    ({ status }) => status?.replication?.role === 'primary' && status.replication.problem === null,
  );
}
