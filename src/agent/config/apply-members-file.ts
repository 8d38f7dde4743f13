import { overridePorts } from '../../common/model/profile.ts';
import { getErrorMessage } from '../../common/util/pure/errors.ts';
import { readConfigFileOrPipe } from '../../common/util/regular-file.ts';
import { readMembersFile } from '../../systems/zookeeper/members/members-file.ts';
import { resolveConfigFilePorts } from '../../systems/zookeeper/members/parse-members-file.ts';
import type { Settings } from './settings.ts';

/**
 * Applies the members and ports of `--members-file` to the command. `--ports` takes precedence.
 * Rejects if the file is unreadable or invalid.
 */
export async function applyMembersFile<Command extends Settings>(
  command: Command,
): Promise<Command> {
  const { membersFile, evaluation, givenPorts } = command;
  if (membersFile === null) return command;
  const { ensemble, ports } = await readMembersFile(
    membersFile,
    evaluation.podName,
    readConfigFileOrPipe,
  );
  const { profile } = evaluation;
  try {
    const override = resolveConfigFilePorts(profile, ports, givenPorts);
    return {
      ...command,
      evaluation: { ...evaluation, ensemble, profile: overridePorts(profile, override) },
    };
  } catch (error) {
    const reason = getErrorMessage(error);
    throw new Error(`members file ${membersFile}: ${reason}`);
  }
}
