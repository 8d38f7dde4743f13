/** Groups the findings of a report for display. */
import { type FindingCode, hasFindingRole } from './findings.ts';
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
  const [first] = problems;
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

/** Returns true if a report has put a warning ahead of `server-not-serving`, because it explains that state. */
export function isNotServingExplained(findings: readonly ClassifiedFinding[]): boolean {
  return (
    findings[0]?.severity === 'warning' &&
    findings.some(({ code, severity }) => code === 'server-not-serving' && severity !== 'info')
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
