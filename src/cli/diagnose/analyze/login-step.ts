/** Asks for the servers' status if the first cause says only that the ensemble fails, or if a Secret may be at fault. */

import { createStep } from '../../../common/problems/steps.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import type { CollectedEnsembleData } from '../collect/collection.ts';
import { hasRole } from '../problems/causes.ts';
import { listSuspectedSecrets } from './causes/secret-causes.ts';
import type { EvaluatedMember } from './evaluate-member.ts';
import { isWarningOrCritical } from './ranking.ts';
import { reportsUnavailableShard } from './reported-outages.ts';
import type { DiagnosedProblem } from './schema.ts';

export function addLoginStep(
  causes: readonly DiagnosedProblem[],
  members: readonly EvaluatedMember[],
  { target, namespace }: Pick<CollectedEnsembleData, 'target' | 'namespace'>,
): readonly DiagnosedProblem[] {
  const first = causes.find(isWarningOrCritical);
  if (first === undefined) return causes;
  const isSymptom = hasRole(first.code, 'symptom') || reportsUnavailableShard(first, members);
  const isUnread = members.some(
    ({ name, wantsLogin }) => wantsLogin && first.members.includes(name),
  );
  // Only a login to the running servers shows that they reject the Secret of a failing one.
  const isSecretUntested =
    listSuspectedSecrets(first, members).length > 0 &&
    members.some(({ name, wantsLogin }) => wantsLogin && !first.members.includes(name));
  if (!(isSymptom && isUnread) && !isSecretUntested) return causes;
  const words = target.startsWith('-l ') ? ['-l', target.slice('-l '.length)] : target.split(' ');
  const command = `quorum-probe diagnose ${words.map(quoteShellArgument).join(' ')}${formatNamespaceFlag(namespace)} --pod-login`;
  const step = createStep(
    'check',
    "Run diagnose with the pods' login, because the servers' status can show the cause. Follow the steps that it prints, and continue here only if the login fails.",
    { commands: [command] },
  );
  return causes.map((cause) =>
    cause === first ? { ...cause, steps: [step, ...cause.steps] } : cause,
  );
}
