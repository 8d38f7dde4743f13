import { describeRemedy } from '../../../common/problems/select-steps.ts';
import type { Steps } from '../../../common/problems/steps.ts';
import type { KubernetesResourceProblem } from '../collect/collection.ts';
import { getProblemDefinition } from '../problems/causes.ts';

/**
 * Creates the description of a problem in a Kubernetes object. The severity defaults to that of its
 * code, and `summary` defaults to `headline` written as a sentence.
 */
export function createResourceFinding(
  one: Omit<KubernetesResourceProblem, 'severity' | 'summary' | 'remedy' | 'steps'> &
    Partial<Pick<KubernetesResourceProblem, 'severity' | 'summary'>> & { readonly steps: Steps },
): KubernetesResourceProblem {
  const [first = '', ...rest] = one.headline;
  const { severity } = getProblemDefinition(one.code);
  const remedy = describeRemedy(one.steps, one.code, 'unknown');
  return { severity, summary: `${first.toUpperCase()}${rest.join('')}.`, remedy, ...one };
}
