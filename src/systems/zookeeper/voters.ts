import { createStep, type Step } from '../../common/problems/steps.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import type { RemovedVoter } from '../shared/system.ts';

/** Returns the step that removes a voter by dynamic reconfiguration. */
export function createVoterRemoval({ name, exec, clientPort }: RemovedVoter): Step {
  const client = `${exec} zkCli.sh -server localhost:${clientPort}`;
  // A server's ID need not follow from its pod's ordinal, so the command reads it from the member list.
  const script = quoteShellArgument(`s/^server\\.\\([0-9]*\\)=${name}[.:].*/\\1/p`);
  return createStep(
    'configure',
    `If the ensemble should shrink, remove ${name} from the voters, which needs no restart. Give zkCli.sh your usual options for TLS and the login.`,
    { commands: [`${client} reconfig -remove "$(${client} config | sed -n ${script})"`] },
  );
}
