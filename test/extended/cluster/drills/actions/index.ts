import { getEffect, type Step, type StepAction } from '../../../../../src/common/problems/steps.ts';
import type { Action } from './action.ts';
import { ETCD_ACTIONS } from './etcd.ts';
import { POD_ACTIONS } from './pods.ts';
import { REDIS_ACTIONS } from './redis.ts';
import { ACCEPT_NEW_PASSWORD } from './redis-passwords.ts';
import { compileSentences, listPodNames, PASSIVE_SENTENCES } from './sentences.ts';
import { VOLUME_ACTIONS } from './volumes.ts';
import { ZOOKEEPER_ACTIONS } from './zookeeper.ts';

const ACTIONS: readonly Action[] = [
  ...POD_ACTIONS,
  ...VOLUME_ACTIONS,
  ...ZOOKEEPER_ACTIONS,
  ...ETCD_ACTIONS,
  ...REDIS_ACTIONS,
  ACCEPT_NEW_PASSWORD,
];

const WORDINGS = [
  ...ACTIONS.flatMap((action) => action.says.map((text) => ({ action, text }))),
  ...PASSIVE_SENTENCES.map((text) => ({ action: null, text })),
].map(({ action, text }) => ({ action, pattern: compileSentences(text) }));

/** An action with the values that a printed sentence gives it. */
export interface RequestedAction {
  readonly action: Action;
  readonly pods: readonly string[];
  readonly others: readonly string[];
  readonly word: string;
}

/** Returns null unless every sentence is known. Of two wordings that start alike, the longer one applies. */
function readActions(text: string, summary: string): RequestedAction[] | null {
  if (text === '') return [];
  const [found] = WORDINGS.flatMap(({ action, pattern }) => {
    const match = pattern.exec(text);
    return match === null ? [] : { action, length: match[0].length, groups: match.groups ?? {} };
  }).sort((a, b) => b.length - a.length);
  if (found === undefined) return null;
  const { action, length, groups } = found;
  const rest = readActions(text.slice(length), summary);
  if (action === null || rest === null) return rest;
  const pods = listPodNames(groups['pods'] ?? summary);
  const others = listPodNames(groups['others'] ?? '');
  return [{ action, pods, others, word: groups['word'] ?? '' }, ...rest];
}

/** Returns the actions that a text asks for, in its order. A text that names no pod means those of the `summary`. */
export function findActions(text: string, summary = ''): RequestedAction[] {
  return readActions(text, summary) ?? [];
}

/** The commands of these steps depend on a preparation or a condition, or can lose data. */
const NEEDS_ACTION: readonly StepAction[] = ['compare', 'edit-files', 'force', 'discard-data'];

/** Decides how a step is carried out: by its commands alone, by actions, or not at all (null). */
export function planStep(step: Step, summary = ''): 'commands' | RequestedAction[] | null {
  const requested = readActions(step.text, summary);
  const runsCommands = requested?.some(({ action }) => action.runsCommands) ?? false;
  if (step.commands?.length && !runsCommands)
    return NEEDS_ACTION.includes(step.action) ? null : 'commands';
  if (requested === null) return null;
  if (requested.length === 0)
    return getEffect(step) === 'none' || step.action === 'advise' ? [] : null;
  return requested.every(({ action }) => [action.type].flat().includes(step.action))
    ? requested
    : null;
}
