import { existsSync, renameSync } from 'node:fs';
import type { StepAction } from '../../../../../src/common/problems/steps.ts';
import type { Shell } from '../../harness/shell.ts';

/**
 * `diagnose-again` skips the remaining steps, because their condition does not hold. `stop` ends the response,
 * because the step forbids the rest of the repair.
 */
export type Outcome = 'continue' | 'diagnose-again' | 'stop';

export interface ActionInput {
  readonly shell: Shell;
  /** The pods at `{pods}` in the action's sentences, or else those of the cause's summary. */
  readonly pods: readonly string[];
  /** The pods at `{others}`. */
  readonly others: readonly string[];
  /** The word at `{word}`, such as the mode of a command. */
  readonly word: string;
  /** The first line of the screen, and the summary of the cause. */
  readonly headline: string;
  readonly summary: string;
  /** The commands that the step prints. */
  readonly commands: readonly string[];
}

/** Carries out a step that needs a person. It knows only the screen and what it looks up. */
export interface Action {
  readonly name: string;
  /** The type that the step must have. */
  readonly type: StepAction | readonly StepAction[];
  /** Each entry is one wording of the step, in whole sentences. `sentences.ts` defines the placeholders. */
  readonly says: readonly string[];
  /** True if the action prepares the step's commands and runs them. Otherwise printed commands replace it. */
  readonly runsCommands?: true;
  /** True if the action leaves its pods without their data. */
  readonly empties?: true;
  /** An action without an outcome lets the responder continue. */
  readonly run: (input: ActionInput) => Promise<Outcome | undefined>;
}

/** A folder can be missing, because the server may have been unable to create it. */
export function moveToBackup(path: string): void {
  if (existsSync(path)) renameSync(path, `${path}.backup-${Date.now()}`);
}
