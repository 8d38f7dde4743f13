import { createGeneralState } from '../../common/problems/repair-state.ts';
import { selectSteps } from '../../common/problems/select-steps.ts';
import type { Steps } from '../../common/problems/steps.ts';

/**
 * Renders a remedy for any state of the ensemble: one step as a line, and several as a numbered list with each
 * command under its step. No line is empty, so that the generator of the runbook finds the end of the remedy.
 */
export function renderRemedyMarkdown(
  remedy: Steps,
  code: string,
  renderText: (text: string) => string,
): string {
  const steps = selectSteps(remedy, createGeneralState(code, 'any'));
  const items = steps.map(({ text, commands = [] }, index) => {
    const marker = steps.length > 1 ? `${index + 1}. ` : '';
    // The fence is longer than any run of backticks in a custom profile's command.
    const runs = commands.flatMap((command) => command.match(/`+/g) ?? []);
    const fence = '`'.repeat(Math.max(2, ...runs.map(({ length }) => length)) + 1);
    const block = commands.length === 0 ? [] : [fence, ...commands, fence];
    const indent = ' '.repeat(Math.max(3, marker.length));
    return [marker + renderText(text), ...block.map((line) => indent + line.replace(/\s+/g, ' '))];
  });
  return `**Do:**${steps.length > 1 ? '\n' : ' '}${items.flat().join('\n')}`;
}
