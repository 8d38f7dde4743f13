import type { Finding } from '../../common/model/report.ts';
import type { Step } from '../../common/problems/steps.ts';
import { applyStyle, type Style, type TerminalFormat } from '../../common/util/terminal.ts';
import { wrapTextToWidth, wrapWithIndent } from '../../common/util/text-layout.ts';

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

type PrintedFinding = Pick<Finding, 'severity' | 'certainty' | 'summary' | 'cause'> & {
  readonly code: string;
};

/** Formats the summary, cause and remedy of a finding. */
export function formatFinding(finding: Finding, form: TerminalFormat): readonly string[] {
  const { heading, explanation } = formatFindingParts(finding, form);
  return [...heading, ...explanation, ...formatSteps([{ text: finding.remedy }], form)];
}

export function formatFindingParts(
  finding: PrintedFinding,
  form: TerminalFormat,
): Readonly<Record<'heading' | 'explanation', readonly string[]>> {
  const style = SEVERITY_STYLE[finding.severity];
  const certainty = finding.certainty === 'suspected' ? ', suspected' : '';
  const { label, indent } = getColumns('cause', form);
  return {
    heading: [
      applyStyle(`${finding.code} (${finding.severity}${certainty})`, form, 'bold', style),
      ...wrapTextToWidth(finding.summary, form.width - 2).map((line) => `  ${line}`),
    ],
    explanation:
      finding.severity === 'info' ? [] : wrapWithIndent(label, indent, finding.cause, form.width),
  };
}

/** Formats a remedy. Several steps are numbered, and a command is never wrapped, so that it can be pasted. */
export function formatSteps(
  steps: readonly Pick<Step, 'text' | 'commands'>[],
  form: TerminalFormat,
): string[] {
  const { label, indent } = getColumns('do', form);
  return steps.flatMap(({ text, commands = [] }, index) => {
    const number = steps.length > 1 ? `${index + 1}. ` : '';
    const margin = indent + ' '.repeat(number.length);
    return [
      ...wrapWithIndent((index === 0 ? label : indent) + number, margin, text, form.width),
      ...commands.map((command) => `${margin}  ${command}`),
    ];
  });
}

function getColumns(name: string, { width }: TerminalFormat): Record<'label' | 'indent', string> {
  return width < NARROW_COLUMNS
    ? { label: `  ${name}: `, indent: '    ' }
    : { label: `  ${name.padEnd(8)}`, indent: ' '.repeat(10) };
}
