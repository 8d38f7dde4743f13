/** Finds a server that a script blocks. */

import { formatNamespaceFlag, quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import {
  listBlockingScriptSteps,
  reportsBlockingScript,
} from '../../../../systems/shared/redis/blocking-scripts.ts';
import { type AnalysisContext, createDiagnosedProblem } from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** Only one server is restarted for each diagnosis. */
export function findBlockingScript({ members, namespace }: AnalysisContext): DiagnosedProblem[] {
  const [blocked] = members.flatMap((member) =>
    [...(member.report?.findings ?? []), ...(member.sidecarFindings ?? [])]
      .filter(reportsBlockingScript)
      .map(({ evidence }) => ({ member, evidence })),
  );
  if (blocked === undefined) return [];
  const { name, details } = blocked.member;
  const container =
    details.containers.find(({ isDataServer }) => isDataServer) ??
    details.containers.find(({ role }) => role === 'server');
  const flag = container ? ` -c ${quoteShellArgument(container.name)}` : '';
  const exec = `kubectl exec ${quoteShellArgument(name)}${formatNamespaceFlag(namespace)}${flag} --`;
  return [
    createDiagnosedProblem({
      code: 'blocked-by-script',
      members: [name],
      headline: `a long-running script blocks ${name}`,
      summary: `A script or a module command blocks ${name}.`,
      cause:
        'The server rejects its clients until the script ends. It still answers its peers, so no replica may take over.',
      steps: listBlockingScriptSteps(name, exec),
      evidence: blocked.evidence.map((row) => `${name}: ${row}`),
    }),
  ];
}
