/** Finds out which members still have their data, and fits each remedy to that state. */
import { getStopRequirements } from '../../../collectors/server/stop-requirements.ts';
import type { LogSignature } from '../../../model/log-schema.ts';
import { needsMajority } from '../../../model/profile.ts';
import { hasTrait } from '../../../problems/findings.ts';
import {
  adviseBackup,
  adviseEmptyMember,
  adviseProtectingData,
  adviseRebuild,
  adviseSuspectedRebuild,
  findRemedyWithoutQuorum,
  needsAnotherMember,
  type RepairState,
} from '../../../problems/quorum-remedies.ts';
import { referToProcedure } from '../../../problems/remedy.ts';
import { getMajority } from '../../../quorum/ensemble/voter-list.ts';
import { computeMajorityThreshold } from '../../../quorum/members/resolve-members.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import { lacksVolume } from './causes/event-causes.ts';
import { findFailedDataServer } from './containers.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findLoggedSignature,
  getDataRole,
  hasRunningPrimary,
  isInQuorum,
  isMemberDown,
} from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

export function assessRepairState(context: AnalysisContext): RepairState {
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
    orphanedReplicas: listNames(
      running.filter((one) => getDataRole(one) === 'replica' && !hasRunningPrimary(one, members)),
    ),
    candidates: listNames(undamaged.filter((member) => !waitsForEarlierPod(member, context))),
    majority: isDataInVote ? computeMajority(context) : null,
    canStartEmpty: profile.advice.discardData !== undefined,
  };
}

function computeMajority({ members, voterList }: AnalysisContext): number {
  return voterList ? getMajority(voterList) : computeMajorityThreshold(members.length);
}

/** Returns true if the server runs, but too many voters are down for it to join, whatever its revision is. */
export function isWaitingForPeers(member: EvaluatedMember, context: AnalysisContext): boolean {
  const voters = context.members.filter(
    ({ name }) => context.voterList?.voters.includes(name) ?? true,
  );
  const runningCount = voters.filter((voter) => !isMemberDown(voter)).length;
  // Missing pods do not excuse an unready one. With OrderedReady, the controller waits for it before
  // it creates the others. With any policy, a faulty template can also prevent their creation.
  const mayBlockPeers = member.ready === false && voters.some(({ phase }) => phase === 'Absent');
  const isMajorityDown = runningCount < Math.min(voters.length, computeMajority(context));
  return !isMemberDown(member) && !mayBlockPeers && isMajorityDown;
}

function hasLostData(member: EvaluatedMember): boolean {
  const hasLoggedDamage = [member.log, member.dataLog].some((log) => {
    const signature = log?.match?.signature;
    return signature?.rebuild !== undefined && !signature.suspected;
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

/** Returns the cause with a remedy that is possible and safe in the ensemble's present state. */
export function fitRemedyToState(
  cause: DiagnosedProblem,
  context: AnalysisContext,
  state: RepairState,
): DiagnosedProblem {
  const affected = context.members.filter(({ name }) => cause.members.includes(name));
  const [signature] = affected.flatMap((member) => findLoggedSignature(member, cause.code) ?? []);
  const { advice } = context.profile;
  const replacement =
    state.quorum === 'lost' ? findRemedyWithoutQuorum(cause.code, advice) : undefined;
  if (replacement !== undefined) {
    // The commands belong to the usual remedy, which needs a quorum.
    const { commands: _, ...withoutCommands } = cause;
    return { ...withoutCommands, remedy: replacement };
  }
  // The intact members can be known although the quorum is not.
  const isStateKnown =
    state.quorum !== 'unknown' ||
    (!signature?.suspected && state.intact.length > 0 && needsAnotherMember(state, cause.members));
  if (signature?.rebuild !== undefined && isStateKnown) {
    const remedy = signature.suspected
      ? adviseSuspectedRebuild(signature.rebuild, state)
      : adviseRebuild(signature.rebuild, cause.members, state);
    return { ...cause, remedy };
  }
  if (state.quorum === 'present') return cause;
  const withoutVolume = affected.find(lacksVolume);
  if (withoutVolume !== undefined && hasTrait(cause.code, 'starts-new-pods'))
    return {
      ...cause,
      remedy: adviseNewVolume(cause.remedy, withoutVolume.name, state, advice.recoveryGuide),
    };
  return state.quorum === 'lost' && !context.hasPersistentVolumes && startsNewPods(cause, signature)
    ? { ...cause, remedy: `${describeEphemeralData(state, cause.members)} ${cause.remedy}` }
    : cause;
}

/** The usual remedy gives all waiting pods a volume at once, and each new volume is empty. */
function adviseNewVolume(
  usual: string,
  member: string,
  state: RepairState,
  guide: string | undefined,
): string {
  if (state.intact.length === 0) {
    // A pod that waits for an earlier one cannot be brought back.
    const stopped = state.stopped.filter((name) => state.candidates.includes(name));
    const returned = stopped.length === 0 ? '' : `bring back ${joinWithAnd(stopped)}, and `;
    return `${usual} If the ensemble has held data before, first ${returned}give each claim its original volume or a restored one, because members with new volumes would start an empty ensemble.`;
  }
  if (!state.canStartEmpty)
    return `${adviseBackup(state)} Give the claim of ${member} its original volume if that still exists. Give no member a new volume without a quorum, because an empty member may not replace a lost voter. If the volume is gone, ${referToProcedure(guide)}.`;
  const steps =
    "give its claim the pod's original volume if that still exists. Otherwise bind one new volume to that claim, or recreate the claim under the same name with a storage class that works. Do not yet repair a class, a provisioner or a quota that would give the other pods new volumes too.";
  return adviseEmptyMember(member, steps, '', state);
}

/** Returns true if the remedy deletes pods, or lets pods start that have never run. */
function startsNewPods({ code }: DiagnosedProblem, signature: LogSignature | undefined): boolean {
  return (
    hasTrait(code, 'changes-template') ||
    hasTrait(code, 'starts-new-pods') ||
    (signature !== undefined && !signature.symptom)
  );
}

function describeEphemeralData(state: RepairState, failing: readonly string[]): string {
  const risk = 'The pods have no persistent volume, so a new pod starts without data.';
  const backup = 'If the ensemble has held data, copy it out of the pods before you delete one.';
  if (state.intact.length === 0) return `${risk} ${backup}`;
  // The remedy restarts the failing members, so it cannot also keep them running.
  const intact = state.intact.filter((name) => !failing.includes(name));
  const protection = intact.length === 0 ? backup : adviseProtectingData({ ...state, intact });
  return `${risk} ${protection} Let one new pod at a time start and rejoin, because members without data could form a majority.`;
}
