/** Groups the findings of a report for display. */
import { type FindingCode, findFindingDefinition, hasFindingRole } from './findings.ts';
import type { Severity } from './severity.ts';

/** The heading of the problems that are probably symptoms of the root cause shown above them. */
export const SYMPTOMS_HEADING = 'Also seen, most likely for the same reason';

interface ClassifiedFinding {
  readonly code: FindingCode;
  readonly severity: Severity;
}

/**
 * Splits findings into the primary finding (`first`), its likely symptoms (`following`), unrelated
 * problems (`others`) and informational findings (`notes`).
 */
export function groupFindingsByCause<Finding extends ClassifiedFinding>(
  findings: readonly Finding[],
) {
  const problems = findings.filter(({ severity }) => severity !== 'info');
  const critical = problems.find(({ severity }) => severity === 'critical');
  // Prefer the first critical problem, unless it is only a symptom. In that case, take the first
  // problem in the list, because causes are sorted before their symptoms.
  const isExplained =
    critical === undefined ||
    hasFindingRole(critical.code, 'symptom') ||
    isNotServingExplained(problems);
  const first = isExplained ? problems[0] : critical;
  const isLost = critical?.code === 'no-quorum';
  const isSymptom = (finding: Finding): boolean =>
    finding !== first &&
    critical !== undefined &&
    // A closed client port is also a symptom of a lost quorum, because some servers open that port
    // only while they are in a quorum.
    (hasFindingRole(finding.code, 'symptom') || (isLost && finding.code === 'client-port-closed'));
  return {
    first: first ?? null,
    following: problems.filter(isSymptom),
    others: problems.filter((finding) => finding !== first && !isSymptom(finding)),
    notes: findings.filter(({ severity }) => severity === 'info'),
  };
}

/** Returns true if a report has moved a warning ahead of `server-not-serving`, because it explains that state. */
export function isNotServingExplained([first, second]: readonly ClassifiedFinding[]): boolean {
  return (
    first?.severity === 'warning' &&
    findFindingDefinition(first.code)?.severity === 'warning' &&
    second?.code === 'server-not-serving'
  );
}

/**
 * Formats the primary finding and its remedy as one line. Returns `null` if all findings are
 * `info`.
 */
export function formatPrimaryFinding(
  findings: readonly {
    readonly code: FindingCode;
    readonly severity: Severity;
    readonly summary: string;
    readonly remedy: string;
  }[],
): string | null {
  const { first } = groupFindingsByCause(findings);
  return first === null ? null : `${first.code}: ${first.summary} Remedy: ${first.remedy}`;
}
