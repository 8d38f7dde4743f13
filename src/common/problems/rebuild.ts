/**
 * A rebuild is a repair in which a member gives up its data and copies it again. Without a quorum, members without
 * data could form a majority and erase the last copy, and an undamaged copy need not have the newest writes.
 */
import { formatNameList } from '../util/pure/lists.ts';
import { type Copies, needsAnotherMember, type RepairState } from './repair-state.ts';
import {
  addRequirement,
  createStep,
  getEffect,
  hasAction,
  type Step,
  type Steps,
} from './steps.ts';

export interface Rebuild {
  /** Sentences that say what to rule out first. */
  readonly before?: string | undefined;
  /** A clause that says how to see that there is a quorum. */
  readonly quorumCheck?: string | undefined;
  /** The system's steps for one member. Without them, the whole repair is left to `recovery`. */
  readonly repair?: Steps | undefined;
  /** Sentences that name the system's own procedure. */
  readonly recovery?: string | undefined;
}

/** The only step of a repair that cannot start until another repair has restored the quorum. */
export const RESTORE_QUORUM_FIRST = createStep(
  'restore-quorum',
  'This repair needs a quorum. First bring back the other members with their volumes, and then run diagnose again. If that is impossible, back up every volume, and follow the recovery guide of the system (quorum-probe explain systems).',
  { requires: ['no-quorum'] },
);

const RETURN_EVERY_MEMBER =
  'Bring back every stopped member with its volume, because an undamaged copy need not have the newest writes.';

/** Covers all affected members, because one that starts empty can form a quorum that overrules another's volume. */
export const RETURN_VOLUMES = createStep(
  'return-members',
  'Look for the original volume of {pods} (kubectl get pv), because it may have writes that no running member has. If one still exists, give it back to its claim, skip the next steps, and run diagnose again.',
);

export function listRebuildSteps({ before, quorumCheck, repair, recovery }: Rebuild): Step[] {
  const guide = recovery === undefined ? [] : [createStep('follow-guide', recovery)];
  return [
    ...(before === undefined ? [] : [createStep('check', before)]),
    ...(quorumCheck === undefined
      ? []
      : [
          createStep('check-quorum', `Check that the other members have a quorum: ${quorumCheck}.`),
        ]),
    createStep('protect-copies', `Back up every volume. ${RETURN_EVERY_MEMBER}`),
    ...addRequirement('other-copy', repair ?? []),
    ...(repair === undefined ? guide : addRequirement('no-other-copy', guide)),
  ];
}

export function dependsOnCopies({ requires = [] }: Step): boolean {
  return requires.includes('other-copy') || requires.includes('no-other-copy');
}

/**
 * Completes the steps of a custom profile, so that they are selected like those of a rebuild. A step that discards
 * data needs another copy, unless the profile has given it a condition or a backup of its own.
 */
export function addCopyProtection(steps: Steps): Steps {
  const guarded = steps.flatMap((step, index) =>
    step.action !== 'discard-data' ||
    dependsOnCopies(step) ||
    hasAction(steps.slice(0, index), 'back-up', 'protect-copies')
      ? step
      : addRequirement('other-copy', [step]),
  );
  const needsQuorum = (step: Step) =>
    getEffect(step) === 'discards-data' && step.requires?.includes('quorum');
  const first = guarded.findIndex((step) => dependsOnCopies(step) || needsQuorum(step));
  if (first < 0) return guarded;
  const check = createStep('check-quorum', 'Check that the other members have a quorum.');
  const missing = [check, ...(guarded.some(dependsOnCopies) ? listRebuildSteps({}) : [])];
  return guarded.toSpliced(first, 0, ...missing.filter(({ action }) => !hasAction(steps, action)));
}

/** What the copies allow, and the steps that precede and follow the repair of one member. */
export interface CopyDecision {
  readonly mayEmpty: boolean;
  readonly needsRecovery: boolean;
  readonly before: Steps;
  readonly after: Steps;
}

/** Decides for a repair that is left to the system's own procedure. */
export function protectAllCopies({ quorum, intact, stopped }: Copies): CopyDecision {
  const names = formatNameList(intact);
  const decision = { mayEmpty: false, needsRecovery: true, after: [] };
  if (quorum === 'any' || (quorum === 'unknown' && intact.length === 0)) {
    const backup = createStep('back-up', 'Back up every volume.');
    return { ...decision, before: [backup, createStep('return-members', RETURN_EVERY_MEMBER)] };
  }
  const backup =
    intact.length === 0
      ? 'No running member has intact data, so empty no member, and back up every volume.'
      : `The data of ${names} shows no damage, but it need not have the newest writes. Back up every volume, and keep ${names} running.`;
  return {
    ...decision,
    before: [createStep('back-up', backup, { pods: intact }), ...returnStoppedMembers(stopped)],
  };
}

function returnStoppedMembers(stopped: readonly string[]): Step[] {
  const text = `Bring back ${formatNameList(stopped)} before any repair if you can, because a stopped member may have newer writes. Then run diagnose again.`;
  return stopped.length === 0 ? [] : [createStep('return-members', text, { pods: stopped })];
}

/** Decides beside a quorum. If no vote decides which data wins, a stopped member can still be ahead of the others. */
export function decideWithQuorum({ majority, stopped, affected }: RepairState): CopyDecision {
  const wait = 'Wait until {pod} has rejoined, and then run diagnose again.';
  return {
    mayEmpty: true,
    needsRecovery: false,
    before: majority === null ? returnStoppedMembers(stopped) : [],
    after: affected.length > 1 ? [createStep('check', wait)] : [],
  };
}

/** The manual's steps, which cannot name the members. */
const GENERAL_DECISION: CopyDecision = {
  mayEmpty: true,
  needsRecovery: true,
  before: addRequirement('no-quorum', [
    createStep(
      'return-members',
      `${RETURN_EVERY_MEMBER} Continue only if that is impossible or not enough.`,
    ),
    createStep(
      'back-up',
      'Back up a member whose data is intact, and keep it running. If no member has intact data, empty none of them.',
    ),
  ]),
  after: [
    createStep(
      'check',
      'Wait until the member has rejoined before you repair the next one, because members without data must never form a majority. Without a quorum, a write that only the failed members had is lost.',
    ),
  ],
};

/** Decides whether one member may start without data although there may be no quorum. */
export function decideWithoutQuorum(state: RepairState): CopyDecision {
  if (state.quorum === 'any') return GENERAL_DECISION;
  const { intact, stopped, candidates, affected, isSideUnknown } = state;
  const refuse = (needsRecovery: boolean, ...before: Step[]): CopyDecision => ({
    mayEmpty: false,
    needsRecovery,
    before,
    after: [],
  });
  if (isSideUnknown) {
    const text =
      'There is no quorum, and nothing shows which members have your data, so empty none of them. Back up every volume, and check that each pod mounts its original one. If the members still cannot agree, recover from the copy that has your data.';
    return refuse(true, createStep('back-up', text));
  }
  if (intact.length === 0 && stopped.length === 0) {
    const text = 'No member has intact data, so empty none of them. Back up every volume.';
    return refuse(true, createStep('back-up', text));
  }
  if (intact.length === 0) {
    const text = `No running member has intact data, so empty no member. First bring back ${formatNameList(stopped)}, which may have the only intact copy, and then run diagnose again.`;
    return refuse(
      true,
      createStep('return-members', text, { pods: stopped }),
      createStep('back-up', 'If that is impossible, back up every volume.'),
    );
  }
  const names = formatNameList(intact);
  if (!needsAnotherMember(state, affected.slice(0, 1))) {
    const backup = `Back up the data of ${names}, and empty no member yet. The undamaged members are enough for a quorum, and one of them may be without data already.`;
    const missing = candidates.filter((name) => stopped.includes(name));
    return refuse(
      false,
      createStep('back-up', backup, { pods: intact }),
      awaitMembers(missing, state),
    );
  }
  const wait = `Run diagnose again before you repair another member, because members without data could outvote ${names}. A write that only the failed members had is lost.`;
  return {
    mayEmpty: true,
    needsRecovery: false,
    before: [backUpIntactMembers(state), ...returnStoppedMembers(stopped)],
    after: [createStep('check', wait)],
  };
}

function awaitMembers(missing: readonly string[], { code }: RepairState): Step {
  const names = formatNameList(missing);
  return missing.length === 0
    ? createStep(
        'check',
        'Run diagnose again after a minute, and if they still have no quorum, repair what keeps them apart.',
      )
    : createStep(
        'return-members',
        `Wait for ${names} to start, or repair what prevents that, and run diagnose again. Only if that is impossible, keep ${names} stopped, and repair one member as quorum-probe explain ${code} describes.`,
        { pods: missing },
      );
}

/** Returns the step that must precede the start of a member without data. */
export function backUpIntactMembers({ intact, isDataConfirmed, orphanedReplicas }: Copies): Step {
  const names = formatNameList(intact);
  const backup = isDataConfirmed
    ? `The data of ${names} is intact, so back it up first, and keep ${names} running.`
    : `The data of ${names} seems intact. Back it up first, keep ${names} running, and continue only if that data is not empty.`;
  const takeover =
    orphanedReplicas.length > 0
      ? ` No primary runs for ${formatNameList(orphanedReplicas)}, so a replica must take over before its primary returns without data.`
      : '';
  return createStep('back-up', backup + takeover, { pods: intact });
}
