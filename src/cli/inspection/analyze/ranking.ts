/** Orders causes by what each kind of cause declares about the others. `causes.ts` has the table. */
import type { DiagnosedProblem } from './schema.ts';

/** A kind of cause. Among causes with the same role, the order of the table decides. */
export interface CauseRule<Kind extends string, Sources> {
  readonly kind: Kind;
  /**
   * A `root` is listed first, unless another cause explains it. A `symptom` is the effect of any
   * root. An `aside` does not explain the failure, and is listed last.
   */
  readonly role: 'root' | 'symptom' | 'aside';
  /** `named` has the members that the roots and symptoms of the earlier rules name. */
  readonly find: (sources: Sources, named: ReadonlySet<string>) => readonly DiagnosedProblem[];
  /** The kinds of causes that this cause turns into symptoms, if all their members are explained. */
  readonly explainsOnItsMembers?: readonly Kind[];
  /** The kinds of causes that this cause turns into symptoms, also if they concern other members. */
  readonly explains?: readonly Kind[];
  /** Returns true for a cause whose remedy would be wrong or harmful while this cause is present. */
  readonly contradicts?: (other: DiagnosedProblem, sources: Sources) => boolean;
  /** This cause is omitted if a cause of these kinds is found. */
  readonly ruledOutBy?: readonly Kind[];
  /** If true, a cause is omitted if another rule finds the same code. A note replaces only a note. */
  readonly isFallback?: boolean;
}

interface Candidate<Kind extends string, Sources = never> {
  readonly rule: Omit<CauseRule<Kind, Sources>, 'find'>;
  readonly cause: DiagnosedProblem;
}

/** Returns the root causes, followed by their symptoms and then by everything else. */
export function rankCauses<Kind extends string, Sources>(
  rules: readonly CauseRule<Kind, Sources>[],
  sources: Sources,
  verify: (cause: DiagnosedProblem, sources: Sources) => DiagnosedProblem | null,
): DiagnosedProblem[] {
  const found = findCandidates(rules, sources).flatMap(({ rule, cause }) => {
    const verified = verify(cause, sources);
    return verified === null ? [] : [{ rule, cause: verified }];
  });
  const possible = found.filter((one) => !found.some((other) => isRuledOutBy(one, other)));
  const candidates = possible.map((one) => withdrawContradictedRemedy(one, possible, sources));
  const relevant = candidates.filter(({ rule }) => rule.role !== 'aside');
  const roots = relevant.filter(
    (one) => one.rule.role === 'root' && !one.cause.follows && !isExplained(one, candidates),
  );
  const symptoms = relevant
    .filter((one) => !roots.includes(one))
    .map((one) => ({ ...one.cause, follows: roots.length > 0 || isExplained(one, candidates) }));
  const asides = candidates.filter(
    ({ rule, cause }) =>
      rule.role === 'aside' && !relevant.some((other) => other.cause.code === cause.code),
  );
  return [...roots.map(getCause), ...symptoms, ...asides.map(getCause)];
}

function isRuledOutBy<Kind extends string>(
  { rule, cause }: Candidate<Kind>,
  other: Candidate<Kind>,
): boolean {
  if (rule.ruledOutBy?.includes(other.rule.kind)) return true;
  const isRepeated =
    other.cause.code === cause.code &&
    (isWarningOrCritical(other.cause) || !isWarningOrCritical(cause));
  return rule.isFallback === true && !other.rule.isFallback && isRepeated;
}

function findCandidates<Kind extends string, Sources>(
  rules: readonly CauseRule<Kind, Sources>[],
  sources: Sources,
): Candidate<Kind, Sources>[] {
  const found: Candidate<Kind, Sources>[] = [];
  for (const rule of rules) {
    const named = collectMembers(found.filter((one) => one.rule.role !== 'aside').map(getCause));
    found.push(...rule.find(sources, named).map((cause) => ({ rule, cause })));
  }
  return found;
}

/** A contradicted cause becomes a symptom, and its remedy refers to the cause that contradicts it. */
function withdrawContradictedRemedy<Kind extends string, Sources>(
  candidate: Candidate<Kind, Sources>,
  candidates: readonly Candidate<Kind, Sources>[],
  sources: Sources,
): Candidate<Kind> {
  const { rule, cause } = candidate;
  const other = candidates.find(
    (one) => one.rule !== rule && one.rule.contradicts?.(cause, sources),
  );
  if (other === undefined) return candidate;
  const remedy = `Resolve ${other.cause.code} first. The usual remedy does not apply while that cause is present.`;
  const role = rule.role === 'aside' ? 'aside' : 'symptom';
  return { rule: { ...rule, role }, cause: { ...cause, remedy, follows: true } };
}

function isExplained<Kind extends string>(
  { rule: { kind }, cause }: Candidate<Kind>,
  candidates: readonly Candidate<Kind>[],
): boolean {
  if (candidates.some(({ rule }) => rule.explains?.includes(kind))) return true;
  const explained = collectMembers(
    candidates.filter(({ rule }) => rule.explainsOnItsMembers?.includes(kind)).map(getCause),
  );
  return cause.members.length > 0 && cause.members.every((name) => explained.has(name));
}

function getCause<Kind extends string>({ cause }: Candidate<Kind>): DiagnosedProblem {
  return cause;
}

export function collectMembers(causes: readonly DiagnosedProblem[]): Set<string> {
  return new Set(causes.flatMap(({ members }) => members));
}

export function isWarningOrCritical({ severity }: DiagnosedProblem): boolean {
  return severity !== 'info';
}
