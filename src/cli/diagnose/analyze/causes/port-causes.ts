/** Finds members that use the peer ports in other roles than the working quorum does. */

import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { findSwappablePorts } from '../../collect/ports-in-use.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { type CauseContext, createDiagnosedProblem, isInQuorum } from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

export function findMembersWithSwappedPorts({
  members,
  profile,
  hasQuorum,
  resources,
}: CauseContext): DiagnosedProblem[] {
  const roles = findSwappablePorts(profile);
  if (roles === null || !hasQuorum) return [];
  const { quorum, election } = roles;
  const names = members
    .filter((member) => isInQuorum(member) === false && member.unread === null)
    .filter(({ server }) => server === null || server.state === 'not-serving')
    .filter(({ reads }) =>
      reads.every(({ table }) => roles.seemSwapped(table.listeners.map(({ local }) => local.port))),
    )
    .map(({ name }) => name);
  const [first] = names;
  if (first === undefined) return [];
  const isConfigured = resources.some(({ code }) => code === 'peer-ports-changed');
  return [
    createDiagnosedProblem({
      code: 'peer-ports-swapped',
      certainty: isConfigured ? 'confirmed' : 'suspected',
      members: names,
      headline: `the peer ports of ${joinWithAnd(names)} ${isConfigured ? 'are' : 'seem to be'} swapped`,
      summary: `The server in ${joinWithAnd(names)} listens on port ${quorum.ports[0]} instead of ${election.ports[0]}, which the working members use as their ${election.title}.`,
      cause: isConfigured
        ? 'The configuration has swapped the two ports since the working members started.'
        : `The server's configuration has the two ports in the opposite order, or the server is a former leader that could not bind its ${election.title}.`,
      steps: isConfigured
        ? listCauseSteps('peer-ports-swapped', {
            MEMBER_LIST: profile.advice.memberList,
          })
        : [
            createStep(
              'check',
              `Check with kubectl logs ${quoteShellArgument(first)} which port the server binds, and compare ${profile.advice.memberList} in that pod with a working pod.`,
            ),
          ],
      evidence: [],
    }),
  ];
}
