import { type Action, listPodNames } from './action.ts';
import { ETCD_ACTIONS } from './etcd.ts';
import { POD_ACTIONS } from './pods.ts';
import { REDIS_ACTIONS } from './redis.ts';
import { VOLUME_ACTIONS } from './volumes.ts';
import { ZOOKEEPER_ACTIONS } from './zookeeper.ts';

const ACTIONS: readonly Action[] = [
  ...POD_ACTIONS,
  ...VOLUME_ACTIONS,
  ...ZOOKEEPER_ACTIONS,
  ...ETCD_ACTIONS,
  ...REDIS_ACTIONS,
];

/** An action with the values that a printed sentence gives it. */
export interface RequestedAction {
  readonly action: Action;
  readonly pods: readonly string[];
  readonly others: readonly string[];
  readonly word: string;
}

/** Returns the actions that a step asks for, in its order. A step that names no pod means those of the `summary`. */
export function findActions(text: string, summary = ''): RequestedAction[] {
  return ACTIONS.flatMap((action) => {
    const match = action.says.exec(text);
    return match === null ? [] : { action, match };
  })
    .sort((a, b) => a.match.index - b.match.index)
    .map(({ action, match: { groups = {} } }) => ({
      action,
      pods: listPodNames(groups['pods'] ?? summary),
      others: listPodNames(groups['others'] ?? ''),
      word: groups['word'] ?? '',
    }));
}

const CHECK =
  /^(?:Check|Compare|Read|Wait|Let|Keep|Do not|\w+ no |No action|The runbook|(?:If [^,]+, )?(?:read|run diagnose)|Run (?:diagnose|kubectl logs))/;
const CHANGE =
  /(?:^|[.,:] |\b(?:and|then|or|otherwise) )(?:add|allow|change|correct|create|delete|empty|fix|follow|give|move|promote|raise|remove|repair|replace|restart|restore|scale|set|start)\b(?! no\b)/i;
const SERVER_COMMAND = /\brun [A-Z]{3,}/;

/** Returns true if a step only asks the reader to look, to wait or to leave something alone. */
export function isCheck(text: string): boolean {
  return CHECK.test(text) && !CHANGE.test(text) && !SERVER_COMMAND.test(text);
}
