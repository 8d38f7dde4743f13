/** Finds out why the members cannot resolve each other's names. */
import { joinWithAnd } from '../../util/terminal.ts';
import { type AnalysisContext, type EvaluatedMember, isInQuorum } from './evaluate-member.ts';
import { collectMembers } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

export interface DnsSources extends AnalysisContext {
  /** The problems in the Kubernetes objects. */
  readonly resources: readonly DiagnosedProblem[];
  /** The problems in container states, events and logs. */
  readonly podCauses: readonly DiagnosedProblem[];
}

export function isDnsError({ code }: Pick<DiagnosedProblem, 'code'>): boolean {
  return code === 'own-name-unresolved' || code === 'peer-name-unresolved';
}

/**
 * Selects the mistakes in Kubernetes objects that keep names from resolving. They count as a cause if
 * a log shows DNS errors, or if there is no quorum.
 */
export function findNamingMistakes({
  resources,
  podCauses,
  hasQuorum,
}: DnsSources): DiagnosedProblem[] {
  const errors = podCauses.filter(isDnsError);
  const mistakes = resources.filter(
    ({ code }) =>
      code === 'service-missing' ||
      code === 'names-of-no-pod' ||
      // Any unready pod can be missing from the endpoints, so this one needs the log's confirmation.
      (code === 'service-without-member' && errors.length > 0),
  );
  if (errors.length === 0) return hasQuorum ? [] : mistakes;
  return mistakes.map((cause) => ({
    ...cause,
    severity: 'critical',
    members: [...collectMembers(errors)],
    evidence: [...cause.evidence, ...errors.flatMap(({ evidence }) => evidence)],
  }));
}

/** Reports members that log DNS errors while the headless Service hides them because they are unready. */
export function findHiddenMembers(sources: DnsSources): DiagnosedProblem[] {
  const withErrors = collectMembers(sources.podCauses.filter(isDnsError));
  return describeHiddenMembers(sources, ({ name }) => withErrors.has(name));
}

/** Suspects the same fault in an ensemble without a quorum whose logs show no DNS error. */
export function suspectHiddenMembers(sources: DnsSources): DiagnosedProblem[] {
  return sources.hasQuorum ? [] : describeHiddenMembers(sources, ({ report }) => report !== null);
}

function describeHiddenMembers(
  { members, resources, podCauses }: DnsSources,
  isAffected: (member: EvaluatedMember) => boolean,
): DiagnosedProblem[] {
  const note = resources.find(({ code }) => code === 'service-hides-unready');
  const failing = collectMembers(podCauses.filter((cause) => !cause.follows && !isDnsError(cause)));
  const errors = podCauses.filter(isDnsError);
  const hidden = members
    .filter((member) => member.ready === false && isInQuorum(member) !== true)
    .filter((member) => !failing.has(member.name) && isAffected(member))
    .map(({ name }) => name);
  if (note === undefined || hidden.length === 0) return [];
  return [
    {
      ...note,
      severity: 'critical',
      certainty: errors.length > 0 ? 'confirmed' : 'suspected',
      members: hidden,
      headline: `the headless Service lacks publishNotReadyAddresses, so DNS hides ${joinWithAnd(hidden)}`,
      evidence: [...note.evidence, ...errors.flatMap(({ evidence }) => evidence)],
    },
  ];
}
