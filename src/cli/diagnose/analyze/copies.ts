/** Finds out which members still have their data. */

import { getStopRequirements } from '../../../agent/evidence/server/stop-requirements.ts';
import { getMajority } from '../../../agent/quorum/ensemble/voter-list.ts';
import { computeMajorityThreshold } from '../../../agent/quorum/members/resolve-members.ts';
import { needsMajority } from '../../../common/model/profile.ts';
import type { Copies } from '../../../common/problems/repair-state.ts';
import { needsRebuild } from '../problems/problem-steps.ts';
import { lacksVolume } from './causes/event-causes.ts';
import { findFailedDataServer } from './containers.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  getDataRole,
  hasRunningPrimary,
  isInQuorum,
  isMemberDown,
} from './evaluate-member.ts';

export function assessCopies(context: AnalysisContext): Copies {
  const { members, profile, voterList, hasQuorum, isQuorumLost } = context;
  // Otherwise the data is replicated outside the quorum, and a majority of the voters does not decide which copy wins.
  const isDataInVote =
    needsMajority(profile.quorum) && getStopRequirements(profile).handover === 'never';
  // A member without a vote cannot lead, so the others would not copy its data.
  const undamaged = members
    .filter(({ name }) => !isDataInVote || (voterList?.voters.includes(name) ?? true))
    .filter((member) => !hasLostData(member));
  const running = undamaged.filter(isRunning);
  const confirmed = running.filter(hasShownData);
  return {
    quorum: hasQuorum ? 'present' : isQuorumLost ? 'lost' : 'unknown',
    intact: listNames(isDataInVote && confirmed.length > 0 ? confirmed : running),
    isDataConfirmed: isDataInVote ? confirmed.length > 0 : confirmed.length === running.length,
    stopped: listNames(undamaged.filter((one) => !isRunning(one) && mayHaveData(one, context))),
    withoutData: listNames(members.filter(hasLostData)),
    orphanedReplicas: listNames(
      running.filter((one) => getDataRole(one) === 'replica' && !hasRunningPrimary(one, members)),
    ),
    candidates: listNames(undamaged.filter((member) => !waitsForEarlierPod(member, context))),
    majority: isDataInVote ? computeMajority(context) : null,
    canStartEmpty: profile.advice.discardData !== undefined,
    hasPersistentVolumes: context.hasPersistentVolumes,
  };
}

function computeMajority({ members, voterList }: AnalysisContext): number {
  return voterList ? getMajority(voterList) : computeMajorityThreshold(members.length);
}

function hasLostData(member: EvaluatedMember): boolean {
  const hasLoggedDamage = [member.log, member.dataLog].some((log) => {
    const signature = log?.match?.signature;
    return signature !== undefined && needsRebuild(signature) && !signature.suspected;
  });
  // The volume of a terminating pod may have been emptied since its server logged the damage.
  const isDamaged =
    hasLoggedDamage &&
    !member.details.isTerminating &&
    (isInQuorum(member) !== true || !isRunning(member));
  return isDamaged || lacksVolume(member) || getDataRole(member) === 'unassigned';
}

function mayHaveData({ node }: EvaluatedMember, context: AnalysisContext): boolean {
  return context.hasPersistentVolumes || node !== null;
}

function waitsForEarlierPod(member: EvaluatedMember, context: AnalysisContext): boolean {
  const isBlocked = context.members
    .slice(0, context.members.indexOf(member))
    .some((earlier) => earlier.phase !== 'Absent' && earlier.ready !== true);
  return member.phase === 'Absent' && !context.isParallel && isBlocked;
}

function isRunning(member: EvaluatedMember): boolean {
  return (
    (member.report ?? member.probe) !== null &&
    !isMemberDown(member) &&
    findFailedDataServer(member.details.containers) === undefined
  );
}

/** A server that has restarted since it last worked may have started on an emptied volume. */
function hasShownData(member: EvaluatedMember): boolean {
  const hasWorked = typeof member.sidecarState?.lastHealthyFrom === 'string';
  return isInQuorum(member) === true || (hasWorked && member.restarts === 0);
}

function listNames(members: readonly EvaluatedMember[]): string[] {
  return members.map(({ name }) => name);
}
