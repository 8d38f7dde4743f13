/** Loads `--members-file` for the sidecar, which can start before the server has written that file. */
import { setTimeout as sleep } from 'node:timers/promises';
import { applyMembersFile } from '../agent/config/apply-members-file.ts';
import type { ServeCommandSettings } from '../agent/config/settings.ts';
import { getErrorMessage } from '../common/util/pure/errors.ts';
import { waitUntilFileStopsChanging } from '../systems/zookeeper/members/members-file.ts';

const RETRY_INTERVAL_MS = 1_000;

/**
 * Waits until the file has stopped changing, and then returns the settings updated with the members and
 * ports from that file. Rejects if it is unreadable or invalid.
 */
export async function loadMembersFile(
  command: ServeCommandSettings,
): Promise<ServeCommandSettings> {
  if (command.membersFile === null) return command;
  await waitUntilFileStopsChanging(command.membersFile, {
    wallMs: () => Date.now(),
    pause: (ms) => sleep(ms),
  });
  return await applyMembersFile(command);
}

/**
 * Loads the file as soon as that succeeds. An invalid file is no error here, because a server's start script
 * writes it in several steps. `onProblem` receives the reason after each failed attempt.
 */
export async function awaitMembersFile(
  command: ServeCommandSettings,
  onProblem: (reason: string) => Promise<void>,
): Promise<ServeCommandSettings> {
  for (;;) {
    await sleep(RETRY_INTERVAL_MS);
    try {
      return await loadMembersFile(command);
    } catch (error) {
      await onProblem(getErrorMessage(error));
    }
  }
}
