import type { Finding } from '../../model/report.ts';
import { applyStyle, type Style, type TerminalFormat } from '../../util/terminal.ts';
import { wrapTextToWidth, wrapWithIndent } from '../../util/text-layout.ts';

const SEVERITY_STYLE: Readonly<Record<Finding['severity'], Style>> = {
  critical: 'red',
  warning: 'yellow',
  info: 'dim',
};

/**
 * The terminal width below which the cause and the fix of a problem are printed as `label: text`
 * instead of in two aligned columns.
 */
const NARROW_COLUMNS = 70;

type PrintedFinding = Omit<Finding, 'code' | 'evidence'> & { readonly code: string };

/** Formats the summary, cause and remedy of a finding. */
export function formatFinding(finding: PrintedFinding, form: TerminalFormat): readonly string[] {
  const { heading, explanation, remedy } = formatFindingParts(finding, form);
  return [...heading, ...explanation, ...remedy];
}

export function formatFindingParts(
  finding: PrintedFinding,
  form: TerminalFormat,
): Readonly<Record<'heading' | 'explanation' | 'remedy', readonly string[]>> {
  const style = SEVERITY_STYLE[finding.severity];
  const certainty = finding.certainty === 'suspected' ? ', suspected' : '';
  const text = (label: string, body: string): readonly string[] =>
    form.width < NARROW_COLUMNS
      ? wrapWithIndent(`  ${label}: `, '    ', body, form.width)
      : wrapWithIndent(`  ${label.padEnd(8)}`, ' '.repeat(10), body, form.width);
  return {
    heading: [
      applyStyle(`${finding.code} (${finding.severity}${certainty})`, form, 'bold', style),
      ...wrapTextToWidth(finding.summary, form.width - 2).map((line) => `  ${line}`),
    ],
    explanation: finding.severity === 'info' ? [] : text('cause', finding.cause),
    remedy: text('do', finding.remedy),
  };
}
