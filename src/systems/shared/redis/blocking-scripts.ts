import { BLOCKED_BY_SCRIPT } from '../../../common/model/server-status.ts';
import { createStep, type Step } from '../../../common/problems/steps.ts';
import { REDIS_GUIDES } from './guides.ts';

/** A sidecar's finding has the reason only as text. */
export function reportsBlockingScript({
  code,
  summary,
}: {
  code: string;
  summary: string;
}): boolean {
  return code === 'server-not-serving' && summary.includes(BLOCKED_BY_SCRIPT);
}

/**
 * A master that restarts without its writes makes its replicas discard theirs. The append-only file has every
 * acknowledged write, and none of the unfinished script. `exec` starts a command in the server's container.
 */
export function listBlockingScriptSteps(pod: string, exec: string): Step[] {
  return [
    createStep(
      'configure',
      'Stop the client that runs the script, and end it. Use FUNCTION KILL for a function, and give redis-cli your login. Continue only if the reply is UNKILLABLE, which means that the script has written.',
      { commands: [`${exec} redis-cli SCRIPT KILL`] },
    ),
    createStep(
      'check',
      `Continue only if the configuration of ${pod} has appendonly yes, and its data directory is on a volume. Otherwise stop here, because a restart would erase the replicas too: back them up, and follow Redis' guide to persistence (${REDIS_GUIDES.persistence}).`,
    ),
    createStep(
      'discard-data',
      `Run SHUTDOWN NOSAVE on ${pod}. It restarts from its append-only file, and loses only the writes of the unfinished script.`,
      { commands: [`${exec} redis-cli SHUTDOWN NOSAVE`], pods: [pod] },
    ),
  ];
}
