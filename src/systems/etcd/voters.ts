import { createStep, type Step } from '../../common/problems/steps.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import type { UnstartedVoter } from '../shared/system.ts';

/** Returns the steps for a voter that was registered but never started. */
export function listUnstartedVoterSteps({ name, exec, scaling }: UnstartedVoter): Step[] {
  // A member that has run is listed as started. The command then gets no ID, and removes nothing.
  const entry = quoteShellArgument(`, unstarted, .*//${name}[.:]`);
  const id = `"$(${exec} etcdctl member list | grep ${entry} | cut -d, -f1)"`;
  return [
    createStep(
      'configure',
      `Unless you still want to add ${name}, remove it from the voters. Give etcdctl your usual options for TLS and the login. The command fails if that member has ever started, and deploy/OPERATIONS.md#removing-a-voter then applies.`,
      { commands: [`${exec} etcdctl member remove ${id}`], requires: ['quorum'] },
    ),
    createStep(
      'change-template',
      `No voter can be removed without a quorum, so let ${name} join. Add it to the initial cluster with the peer URL that it was registered with, and set the initial cluster state to existing.`,
      { requires: ['no-quorum'] },
    ),
    ...scaling.map((step): Step => ({ ...step, requires: ['no-quorum'] })),
  ];
}
