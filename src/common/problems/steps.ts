/**
 * A remedy is a list of steps until it is printed. `select-steps.ts` fits that list to the ensemble's state, and all
 * other code decides by the fields of a step, and not by its words.
 */
import { fillInRemedy, type RemedyValues } from './remedy.ts';

export const STEP_EFFECTS = ['none', 'configuration', 'restart', 'discards-data'] as const;
export type StepEffect = (typeof STEP_EFFECTS)[number];

export const STEP_ACTIONS = [
  /** Reads something, waits, or says what must not be done. */
  'check',
  /** Continues the text of the preceding step. */
  'note',
  /** Says how to see whether there is a quorum. */
  'check-quorum',
  /** Says how to see whether all other members work. If one is known to fail, the repair ends with this step. */
  'check-members',
  /** Stands for the steps that protect the copies which the evidence shows. */
  'protect-copies',
  /** Copies the data of the step's pods, which the repair then keeps running. */
  'back-up',
  /** Brings back stopped members or their original volumes. */
  'return-members',
  /** Postpones the repair until another one has restored the quorum. */
  'restore-quorum',
  /** Compares damaged data with the copy that would replace it. */
  'compare',
  /** Links to the system's own procedure. */
  'follow-guide',
  /** Confirms a pod template that has already been changed. */
  'check-template',
  /** Is text without a declared kind, which may check or change the configuration. */
  'advise',
  /** Changes something that takes effect without a restart, such as a Service. */
  'configure',
  /** Changes something that the server reads at startup, such as a Secret. */
  'change-setting',
  /** Changes the pod template. The step's pods are the running ones that a rolling update would then replace. */
  'change-template',
  /** Corrects files on a member's volume without discarding data. */
  'edit-files',
  'pause-updates',
  'resume-updates',
  'set-partition',
  /** Restarts what its own sentence names. */
  'restart',
  /** Stands for the deletion of those failing pods that may be deleted. */
  'replace-pods',
  /** Forces an election or a membership. */
  'force',
  'discard-data',
] as const;
export type StepAction = (typeof STEP_ACTIONS)[number];

const EFFECT_BY_ACTION: Readonly<Record<StepAction, StepEffect>> = {
  check: 'none',
  note: 'none',
  'check-quorum': 'none',
  'check-members': 'none',
  'protect-copies': 'none',
  'back-up': 'none',
  'return-members': 'none',
  'restore-quorum': 'none',
  compare: 'none',
  'follow-guide': 'none',
  'check-template': 'none',
  advise: 'configuration',
  configure: 'configuration',
  'change-setting': 'configuration',
  'change-template': 'configuration',
  'edit-files': 'configuration',
  'pause-updates': 'configuration',
  'resume-updates': 'configuration',
  'set-partition': 'configuration',
  restart: 'restart',
  'replace-pods': 'restart',
  force: 'discards-data',
  'discard-data': 'discards-data',
};

export const STEP_REQUIREMENTS = [
  'quorum',
  'no-quorum',
  /** The other members can give this one its data again. */
  'other-copy',
  /** No running member is known to have the data. */
  'no-other-copy',
] as const;
export type StepRequirement = (typeof STEP_REQUIREMENTS)[number];

export interface Step {
  readonly text: string;
  readonly action: StepAction;
  /** Shell commands that carry out the step. */
  readonly commands?: readonly string[] | undefined;
  /** The pods on which the step acts, if they are known. */
  readonly pods?: readonly string[] | undefined;
  readonly requires?: readonly StepRequirement[] | undefined;
  /** The kind of Kubernetes resource or the outage reason to which the step applies. */
  readonly topic?: string | undefined;
  /** True if the text itself contains a command that changes something. */
  readonly quotesCommand?: boolean | undefined;
}
export type Steps = readonly Step[];

export function createStep(
  action: StepAction,
  text: string,
  fields: Omit<Step, 'action' | 'text'> = {},
): Step {
  return { text, action, ...fields };
}

export function getEffect({ action }: Pick<Step, 'action'>): StepEffect {
  return EFFECT_BY_ACTION[action];
}

export function hasAction(steps: Steps, ...actions: readonly StepAction[]): boolean {
  return steps.some(({ action }) => actions.includes(action));
}

export function addRequirement(requirement: StepRequirement, steps: Steps): Step[] {
  return steps.map((step) => ({ ...step, requires: [...(step.requires ?? []), requirement] }));
}

/** Returns true for a step that only accompanies a change, so that the change reaches the right pods. */
export function isAccompanying({ action }: Step): boolean {
  return ['pause-updates', 'resume-updates', 'set-partition', 'replace-pods'].includes(action);
}

/** Returns true if a command carries out the repair itself, and not only what accompanies or checks it. */
export function hasOwnCommand(steps: Steps): boolean {
  return steps.some(
    (step) => !isAccompanying(step) && step.action !== 'check' && (step.commands ?? []).length > 0,
  );
}

export function removeCommands(steps: Steps): Step[] {
  return steps.map(({ commands: _, ...step }) => step);
}

/** Returns the steps of a catalogue as plain text, with the values of their placeholders. */
export function fillInSteps(steps: Steps, values?: RemedyValues): Step[] {
  return steps.map((step) => ({
    ...step,
    text: fillInRemedy(step.text, values),
    ...(step.commands && { commands: step.commands.map((one) => fillInRemedy(one, values)) }),
  }));
}

/** Joins each note to the step before it. Notes at the start join the step after them. */
export function mergeNotes(steps: Steps): Step[] {
  const merged: Step[] = [];
  for (const step of steps) {
    const last = merged.at(-1);
    if (last === undefined || (step.action !== 'note' && last.action !== 'note')) merged.push(step);
    else
      merged[merged.length - 1] = {
        ...(last.action === 'note' ? step : last),
        text: `${last.text} ${step.text}`,
        ...((last.commands ?? step.commands) && {
          commands: [...(last.commands ?? []), ...(step.commands ?? [])],
        }),
      };
  }
  return merged;
}

/** Returns the sentences of the steps as one paragraph. */
export function joinSentences(steps: Steps): string {
  return steps.map(({ text }) => text).join(' ');
}

/** Returns one paragraph that also contains the commands, for places that cannot print a list. */
export function joinStepsWithCommands(steps: Steps): string {
  return mergeNotes(steps)
    .map(({ text, commands = [] }) =>
      commands.length === 0 ? text : `${text.replace(/\.$/, '')} (${commands.join('; ')}).`,
    )
    .join(' ');
}

/** Follows every step that moves or edits a file on a member's volume. */
export const VOLUME_REPAIR_HINT = createStep(
  'note',
  'The runbook section "Repairing a volume" shows how to reach the files (quorum-probe explain repairing-a-volume).',
);
