import { existsSync, renameSync } from 'node:fs';
import type { Shell } from '../../harness/shell.ts';
import { listMembers } from '../lookups.ts';

/**
 * `diagnose-again` skips the remaining steps, because their condition does not hold. `stop` ends the response,
 * because the step forbids the rest of the repair.
 */
export type Outcome = 'continue' | 'diagnose-again' | 'stop';

export interface ActionInput {
  readonly shell: Shell;
  /** The pods that the group `pods` of the action's pattern names, or else those of the cause's summary. */
  readonly pods: readonly string[];
  /** The pods that the group `others` names. */
  readonly others: readonly string[];
  /** The group `word`, such as the mode of a command. */
  readonly word: string;
  /** The first line of the screen, and the summary of the cause. */
  readonly headline: string;
  readonly summary: string;
}

/** The one way to carry out a kind of step that has no command. It knows only the screen and what it looks up. */
export interface Action {
  readonly name: string;
  readonly says: RegExp;
  /** True if the action leaves its pods without their data. */
  readonly empties?: true;
  /** An action without an outcome lets the responder continue. */
  readonly run: (input: ActionInput) => Promise<Outcome | undefined>;
}

const POD = /\b[a-z][a-z-]*-\d+\b/;
const POD_LIST = `${POD.source}(?:(?:, | and | or )${POD.source})*`;

/** Builds the pattern of a sentence, in which PODS and OTHERS each stand for a list of pods. */
export function matchSentence({ source, flags }: RegExp): RegExp {
  return new RegExp(
    source.replace('PODS', `(?<pods>${POD_LIST})`).replace('OTHERS', `(?<others>${POD_LIST})`),
    flags,
  );
}

export function listPodNames(text: string): string[] {
  return [...new Set(text.match(new RegExp(POD, 'g')))];
}

/** A folder can be missing, because the server may have been unable to create it. */
export function moveToBackup(path: string): void {
  if (existsSync(path)) renameSync(path, `${path}.backup-${Date.now()}`);
}

/** Stops the repair if one of the damaged members has a later position than all intact ones. */
export async function comparePositions(
  { shell, pods }: ActionInput,
  readPosition: (pod: string) => Promise<bigint>,
): Promise<Outcome> {
  const readAll = async (names: readonly string[]) => {
    const positions = await Promise.all(names.map(readPosition));
    console.log(names.map((name, index) => `${name} is at ${positions[index]}`).join(', '));
    return positions;
  };
  const members = (await listMembers(shell)).map(({ metadata }) => metadata.name);
  const others = members.filter((name) => !pods.includes(name));
  const [damaged, intact] = [await readAll(pods), await readAll(others)];
  return damaged.some((position) => intact.every((other) => position > other))
    ? 'stop'
    : 'continue';
}
