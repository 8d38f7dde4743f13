import { FINDING_CODES } from '../../../src/common/problems/findings.ts';
import { code, renderTable } from './markdown-table.ts';

/** Lists the findings by severity, with links to the runbook. */
export function renderFindings(): string {
  const severities = [...new Set(FINDING_CODES.map(({ severity }) => severity))];
  return renderTable(
    ['Severity', 'Findings'],
    severities.map((severity) => [
      severity,
      FINDING_CODES.filter((finding) => finding.severity === severity)
        .map(({ code: name }) => `[${code(name)}](#${name})`)
        .join(', '),
    ]),
  );
}
