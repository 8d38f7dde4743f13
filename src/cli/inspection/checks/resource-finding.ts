import { getProblemDefinition } from '../../../problems/findings.ts';
import type { KubernetesResourceProblem } from '../collect/collection.ts';

/**
 * Creates the description of a problem in a Kubernetes object. The severity defaults to that of its
 * code, and `summary` defaults to `headline` written as a sentence.
 */
export function createResourceFinding(
  one: Omit<KubernetesResourceProblem, 'severity' | 'summary'> & Partial<KubernetesResourceProblem>,
): KubernetesResourceProblem {
  const [first = '', ...rest] = one.headline;
  const { severity } = getProblemDefinition(one.code);
  return { severity, summary: `${first.toUpperCase()}${rest.join('')}.`, ...one };
}
