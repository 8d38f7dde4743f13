import { createStep, type Step } from '../../common/problems/steps.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';

interface RemovedVoter {
  /** The name of the pod that no longer exists. */
  readonly name: string;
  /** The start of a command that runs a program in the container of a working member. */
  readonly exec: string;
  readonly clientPort: number;
}

/** Returns the step that removes a voter by dynamic reconfiguration, or null if the system has no such command. */
export function createVoterRemoval(
  profile: string,
  { name, exec, clientPort }: RemovedVoter,
): Step | null {
  if (profile !== 'zookeeper') return null;
  const client = `${exec} zkCli.sh -server localhost:${clientPort}`;
  // A server's ID need not follow from its pod's ordinal, so the command reads it from the member list.
  const script = quoteShellArgument(`s/^server\\.\\([0-9]*\\)=${name}[.:].*/\\1/p`);
  return createStep(
    'configure',
    `If the ensemble should shrink, remove ${name} from the voters, which needs no restart. Give zkCli.sh your usual options for TLS and the login.`,
    { commands: [`${client} reconfig -remove "$(${client} config | sed -n ${script})"`] },
  );
}
