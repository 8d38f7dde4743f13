/**
 * Selects the steps of a remedy for the ensemble's state. The result keeps three rules, which
 * `test/common/problems/repair-rules.test.ts` checks for the whole catalogue:
 * 1. The steps that preserve data precede those that discard it.
 * 2. No step restarts a member that the repair keeps, and only one member starts without data.
 * 3. A restart of named pods follows each change that the server reads at startup.
 */
import { joinWithAnd } from '../util/pure/lists.ts';
import {
  backUpIntactMembers,
  type CopyDecision,
  decideWithoutQuorum,
  decideWithQuorum,
  dependsOnCopies,
  protectAllCopies,
} from './rebuild.ts';
import { createGeneralState, type RepairState } from './repair-state.ts';
import { addMissingRestart, guardTemplateChange, namePodsToRestart } from './restart-steps.ts';
import {
  addRequirement,
  createStep,
  getEffect,
  hasAction,
  joinStepsWithCommands,
  mergeNotes,
  removeCommands,
  type Step,
  type Steps,
} from './steps.ts';

/** The cases that the printed steps cover. An unknown quorum is assumed to exist, unless both cases allow a repair. */
type Branch = 'quorum' | 'no-quorum' | 'both';

const NO_STEP_APPLIES = createStep(
  'check',
  "The profile has no step for the ensemble's present state. Read the system's own documentation.",
);

export function selectSteps(steps: Steps, state: RepairState): Step[] {
  if (state.confirmation !== undefined)
    return withholdChanges(steps, state.confirmation, state.code);
  const branch = chooseBranch(steps, state);
  const possible = selectBranch(selectByCopies(steps, state, branch), branch);
  if (possible.length === 0 && steps.length > 0) return [NO_STEP_APPLIES];
  const complete = addMissingRestart(
    protectEphemeralData(endAtFailingMembers(possible, state), state),
  );
  const guarded = guardTemplateChange(namePodsToRestart(complete, state), state);
  return mergeNotes(guarded).map((step) => fillInNames(step, state));
}

/** Describes the remedy of a problem in one paragraph, for a reader whose cluster is unknown. */
export function describeRemedy(steps: Steps, code: string, quorum: RepairState['quorum']): string {
  return joinStepsWithCommands(selectSteps(steps, createGeneralState(code, quorum)));
}

/** A wrong restart can end the quorum, and a wrong change to files can lose data. */
function withholdChanges(steps: Steps, confirmation: string, code: string): Step[] {
  const firstChange = steps.findIndex(
    (step) => getEffect(step) !== 'none' || hasAction([step], 'check-quorum', 'protect-copies'),
  );
  return mergeNotes([
    createStep(
      'check',
      `This cause is not confirmed, so restart no member and change no file because of it. ${confirmation}`,
    ),
    ...steps.slice(0, Math.max(0, firstChange)).filter(({ requires }) => requires === undefined),
    createStep(
      'note',
      `If that confirms the cause, quorum-probe explain ${code} shows the repair.`,
    ),
  ]);
}

function chooseBranch(steps: Steps, state: RepairState): Branch {
  if (state.quorum === 'present') return 'quorum';
  if (state.quorum === 'lost') return 'no-quorum';
  // The steps for a lost quorum can fail beside a leader, so an unknown state needs both cases.
  const isUndecided = hasAction(steps, 'check-quorum') && decideWithoutQuorum(state).mayEmpty;
  return state.quorum === 'any' || isUndecided ? 'both' : 'quorum';
}

function selectBranch(steps: Steps, branch: Branch): Step[] {
  return steps.flatMap((step) => {
    const [only, ...more] = new Set(
      step.requires?.filter((one) => one === 'quorum' || one === 'no-quorum'),
    );
    if (more.length > 0) return [];
    if (only === undefined || only === branch) return step;
    if (branch !== 'both') return [];
    return { ...step, text: `${only === 'quorum' ? 'With' : 'Without'} a quorum: ${step.text}` };
  });
}

/** Keeps the steps of a rebuild that the copies allow, and puts the protection of those copies first. */
function selectByCopies(steps: Steps, state: RepairState, branch: Branch): Steps {
  if (!hasAction(steps, 'protect-copies')) return steps;
  const isRepair = ({ requires = [] }: Step): boolean => requires.includes('other-copy');
  const { mayEmpty, needsRecovery, before, after } = steps.some(dependsOnCopies)
    ? decideRebuild(steps, state, branch)
    : protectAllCopies(state);
  const lastRepair = steps.findLast(isRepair);
  return steps.flatMap((step) => {
    if (step.action === 'protect-copies') return before;
    if (step.action === 'check-quorum') return mayEmpty ? describeQuorum(step, state, branch) : [];
    if (step.requires?.includes('no-other-copy')) {
      if (!needsRecovery || isRepair(step)) return [];
      return mayEmpty ? { ...step, text: `Only if no member has intact data: ${step.text}` } : step;
    }
    if (!isRepair(step)) return step;
    if (!mayEmpty) return [];
    return [applyToFirstMember(step, state), ...(step === lastRepair ? after : [])];
  });
}

function decideRebuild(steps: Steps, state: RepairState, branch: Branch): CopyDecision {
  // Without a way to check it, an unknown quorum is not assumed.
  const hasQuorum =
    state.quorum === 'present'
      ? state.intact.length > 0 || state.isSideUnknown
      : branch === 'quorum' && hasAction(steps, 'check-quorum');
  if (hasQuorum) return decideWithQuorum(state);
  const decision = decideWithoutQuorum(state);
  return state.quorum === 'unknown' && branch === 'both'
    ? { ...decision, after: addRequirement('no-quorum', decision.after) }
    : decision;
}

function describeQuorum(check: Step, { quorum, code }: RepairState, branch: Branch): Step[] {
  if (quorum === 'present') return [createStep('note', 'The other members have a quorum.')];
  if (quorum === 'lost') return [];
  const alternative = `Without a quorum, follow quorum-probe explain ${code} instead.`;
  return [check, ...(branch === 'both' ? [] : [createStep('note', alternative)])];
}

/** Leaves out the steps that need all other members, if some of those are known to fail. */
function endAtFailingMembers(steps: Steps, state: RepairState): Steps {
  const index = steps.findIndex(({ action }) => action === 'check-members');
  const { quorum, affected, withoutData, stopped, isSideUnknown } = state;
  if (index < 0 || quorum !== 'present' || isSideUnknown) return steps;
  const others = [...new Set([...affected, ...withoutData, ...stopped])].slice(1);
  if (others.length === 0) return steps;
  const note = `At present, ${joinWithAnd(others)} ${others.length === 1 ? 'does' : 'do'} not work.`;
  return [...steps.slice(0, index + 1), createStep('note', note)];
}

/** Only one member is rebuilt for each diagnosis. A comparison covers all damaged members. */
function applyToFirstMember(step: Step, { affected, isSideUnknown }: RepairState): Step {
  if (isSideUnknown || affected.length === 0) return step;
  if (step.action === 'compare') return { ...step, pods: affected };
  const actsOnMember = getEffect(step) === 'restart' || getEffect(step) === 'discards-data';
  return actsOnMember ? { ...step, pods: affected.slice(0, 1) } : step;
}

/** Without volumes, every restart of a pod discards its data. */
function protectEphemeralData(steps: Steps, state: RepairState): Steps {
  const startsNewPods =
    state.startsNewPods || hasAction(steps, 'restart', 'change-setting', 'change-template');
  const isProtected = hasAction(steps, 'back-up', 'return-members');
  if (state.quorum !== 'lost' || state.hasPersistentVolumes || !startsNewPods || isProtected)
    return steps;
  const risk = createStep(
    'note',
    'The pods have no persistent volume, so a new pod starts without data.',
  );
  // The remedy restarts the failing members, so it cannot also keep them running.
  const restarted = steps.flatMap((step) =>
    getEffect(step) === 'restart' ? (step.pods ?? []) : [],
  );
  const intact = state.intact.filter((name) => ![...state.affected, ...restarted].includes(name));
  const backup =
    intact.length === 0
      ? createStep(
          'back-up',
          'If the ensemble has held data, copy it out of the pods before you delete one.',
        )
      : backUpIntactMembers({ ...state, intact });
  const limit =
    'Let one new pod at a time start and rejoin, because members without data could form a majority.';
  return [
    risk,
    backup,
    ...(state.intact.length === 0 ? [] : [createStep('note', limit)]),
    ...steps,
  ];
}

/** Replaces the names in braces that the steps of a profile can contain. */
function fillInNames(step: Step, { affected, isSideUnknown, template }: RepairState): Step {
  const [first] = isSideUnknown ? [] : affected;
  const text = step.text
    .replaceAll('{pod}', () => first ?? (isSideUnknown ? 'the faulty member' : 'this member'))
    .replaceAll('{pods}', () =>
      first === undefined ? 'the affected members' : joinWithAnd(affected),
    );
  const commands = (step.commands ?? []).flatMap((command) => {
    if (template === null) return /\{(?:target|container)\}/.test(command) ? [] : command;
    return command
      .replaceAll('{target}', () => template.target)
      .replaceAll('{container}', () => template.container)
      .replaceAll('{number}', 'LOGGED_NUMBER');
  });
  const [withoutCommands = step] = removeCommands([step]);
  return { ...withoutCommands, text, ...(commands.length > 0 && { commands }) };
}
